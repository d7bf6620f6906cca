name: GPU report
description: Share the result of `framelane doctor --qualify`, whether your card passed or failed.
title: "GPU report: "
labels: [gpu]
body:
  - type: input
    id: card
    attributes:
      label: Card
      description: Its model, and the instance type if the machine is rented.
      placeholder: NVIDIA L4, g6.xlarge
    validations:
      required: true
  - type: dropdown
    id: deployment
    attributes:
      label: Deployment
      options: [Debian package, Docker or Compose, Kubernetes, WSL 2, Built from source]
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: >-
        Run `framelane doctor --qualify report.json` on an idle machine, and drop the file here.
        It holds no host name, no secret and none of your media.
    validations:
      required: true
  - type: textarea
    id: remarks
    attributes:
      label: Remarks
      description: What did you have to install or change, and how do your own renders behave?
