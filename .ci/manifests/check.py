"""Checks config/deploy: schemas, names that refer to one another, settings, paths and packages.

Called by .ci/deploy, which installs what it imports.
"""

import json
import re
import sys
import tomllib
from pathlib import Path

import yaml
from jsonschema import Draft202012Validator

ROOT = Path(__file__).resolve().parents[2]
DEPLOY = ROOT / "config/deploy"
KUBERNETES = DEPLOY / "kubernetes"
GUIDE = ROOT / "docs/deploy.md"
SCHEMAS = Path(__file__).parent
# The API's groups in kubernetes.json.
GROUPS = {"v1": "core.v1", "networking.k8s.io/v1": "networking.v1"}

problems = []


def expect(holds, where, problem):
    if not holds:
        problems.append(f"{Path(where).relative_to(ROOT)}: {problem}")


def walk(value):
    """Every mapping in `value`, itself included."""
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for entry in value:
            yield from walk(entry)


def conform(where, document, schema):
    for error in Draft202012Validator(schema).iter_errors(document):
        place = ".".join(str(step) for step in error.absolute_path)
        expect(False, where, f"{place or 'the document'}: {error.message[:200]}")


# Kubernetes


def schema_of(document):
    """The schema of a manifest; None: there is none."""
    version, kind = document.get("apiVersion", ""), document.get("kind", "")
    group = GROUPS.get(version, version.replace("/", "."))
    kubernetes = f"io.k8s.api.{group}.{kind}"
    for file, name in [("kubernetes.json", kubernetes), ("kustomize.json", kind), ("keda.json", kind)]:
        schema = json.loads((SCHEMAS / file).read_text())
        if name in schema["$defs"]:
            return {"$ref": f"#/$defs/{name}", **schema}
    return None


def selects(selector, labels):
    """Whether a selector of pods selects those with `labels`."""
    wanted = selector.get("matchLabels", {})
    lists = selector.get("matchExpressions", [])
    return wanted.items() <= labels.items() and all(
        one["operator"] == "In" and labels.get(one["key"]) in one["values"] for one in lists
    )


class Workload:
    """What a Deployment, StatefulSet or CronJob makes pods of."""

    def __init__(self, where, document):
        self.where, self.name = where, document["metadata"]["name"]
        self.is_job = document["kind"] == "CronJob"
        self.spec = document["spec"]["jobTemplate"]["spec"] if self.is_job else document["spec"]
        self.pod = self.spec["template"]["spec"]
        self.labels = self.spec["template"]["metadata"]["labels"]
        named = [port for one in self.pod["containers"] for port in one.get("ports", [])]
        self.ports = {port["name"]: port["containerPort"] for port in named}

    def check(self, config_maps, secrets, services, claims):
        if not self.is_job:
            expect(selects(self.spec["selector"], self.labels), self.where, "its selector misses its pods")
        service = self.spec.get("serviceName")
        expect(service is None or service in services, self.where, f"no Service {service}")
        volumes = {one["name"] for one in self.pod.get("volumes", [])}
        volumes |= {one["metadata"]["name"] for one in self.spec.get("volumeClaimTemplates", [])}
        for part in walk(self.pod):
            for key, known in [("configMap", config_maps), ("secret", secrets)]:
                for field in (f"{key}Ref", f"{key}KeyRef", key):
                    if field in part:
                        name = part[field].get("name", part[field].get("secretName"))
                        expect(name in known, self.where, f"{field}: there is no {name}")
            claim = part.get("claimName")
            expect(claim is None or claim in claims, self.where, f"no PersistentVolumeClaim {claim}")
            for mount in part.get("volumeMounts", []):
                expect(mount["name"] in volumes, self.where, f"no volume {mount['name']}")
            for probe in ("httpGet", "tcpSocket"):
                port = part.get(probe, {}).get("port")
                expect(port is None or port in self.ports, self.where, f"{probe}: no port {port}")


def check_kubernetes():
    documents = []
    for where in sorted(KUBERNETES.glob("*.yaml")):
        for document in yaml.safe_load_all(where.read_text()):
            schema = schema_of(document)
            expect(schema, where, f"no schema of {document.get('apiVersion')} {document.get('kind')}")
            conform(where, document, schema or {})
            documents.append((where, document))
    if problems:
        return  # What follows relies on the shape.

    def all_of(*kinds):
        return [(where, one) for where, one in documents if one["kind"] in kinds]

    def names(kind):
        return {one["metadata"]["name"]: one for _, one in all_of(kind)}

    [(where, customization)] = all_of("Kustomization")
    config_maps = {one["name"]: one["envs"] for one in customization["configMapGenerator"]}
    for path in customization["resources"] + sum(config_maps.values(), []):
        expect((KUBERNETES / path).is_file(), where, f"{path} is not there")
    for path in KUBERNETES.glob("*.yaml"):
        is_used = path.name in customization["resources"] or path.name in GUIDE.read_text()
        expect(is_used or path == where, path, "is neither a resource nor in docs/deploy.md")

    workloads = [Workload(*one) for one in all_of("Deployment", "StatefulSet", "CronJob")]
    services = names("Service")
    for workload in workloads:
        workload.check(config_maps, names("Secret"), services, names("PersistentVolumeClaim"))

    def selected(where, selector):
        found = [one for one in workloads if selects(selector, one.labels)]
        expect(found, where, f"{selector} selects no pods")
        return found

    for where, service in all_of("Service"):
        for workload in selected(where, {"matchLabels": service["spec"]["selector"]}):
            for port in service["spec"]["ports"]:
                expect(port["targetPort"] in workload.ports, where, f"no port {port['targetPort']}")
    for where, budget in all_of("PodDisruptionBudget"):
        selected(where, budget["spec"]["selector"])
    for where, policy in all_of("NetworkPolicy"):
        pods = selected(where, policy["spec"]["podSelector"])
        for rule in policy["spec"].get("ingress", []):
            for port in rule["ports"]:
                has_port = all(port["port"] in workload.ports for workload in pods)
                expect(has_port, where, f"{policy['metadata']['name']}: no port {port['port']}")
            for peer in rule.get("from", []):
                selected(where, peer.get("podSelector", {}))
    # Every pod with a certificate connects to the coordinators.
    [rule] = names("NetworkPolicy")["framelane-coordinator"]["spec"]["ingress"]
    for workload in workloads:
        if any(volume["name"] == "certificates" for volume in workload.pod.get("volumes", [])):
            is_admitted = any(selects(peer["podSelector"], workload.labels) for peer in rule["from"])
            expect(is_admitted, workload.where, "network.yaml blocks its connections to the coordinators")
    metrics = "".join(file.read_text() for file in (ROOT / "src/telemetry").rglob("*.rs"))
    for where, scaled in all_of("ScaledObject"):
        target = scaled["spec"]["scaleTargetRef"]["name"]
        expect(target in names("Deployment"), where, f"no Deployment {target}")
        for trigger in scaled["spec"]["triggers"]:
            for metric in re.findall(r"framelane_\w+", trigger["metadata"]["query"]):
                expect(f'"{metric}"' in metrics, where, f"no metric {metric}")

    # Addresses: SERVICE:PORT, or POD.SERVICE:PORT of a StatefulSet.
    address = r"(?:([\w$()-]+)\.)?\b(framelane[\w-]*):(\d+)\b"
    pods = {"$(POD)"}
    for name, one in names("StatefulSet").items():
        pods |= {f"{name}-{number}" for number in range(one["spec"]["replicas"])}
    for where in [*KUBERNETES.glob("*.yaml"), *KUBERNETES.glob("*.env")]:
        for pod, name, port in re.findall(address, where.read_text()):
            expect(not pod or pod in pods, where, f"{pod}.{name}: no such pod")
            ports = [one["port"] for one in services[name]["spec"]["ports"]] if name in services else []
            expect(int(port) in ports, where, f"{name}:{port}: no such Service")


# Compose


def check_compose():
    where = DEPLOY / "compose.yaml"
    document = yaml.safe_load(where.read_text())
    conform(where, document, json.loads((SCHEMAS / "compose.json").read_text()))
    services, volumes = document["services"], document["volumes"]
    hosts = set(services)
    for part in walk(services):
        hosts |= set(part.get("aliases", []))
    for name, service in services.items():
        for needed in service.get("depends_on", {}):
            expect(needed in services, where, f"{name} needs {needed}, which is not there")
        for volume in service.get("volumes", []):
            source = volume.split(":")[0]
            expect(source.startswith("/") or source in volumes, where, f"{name}: no volume {source}")
        for value in service.get("environment", {}).values():
            for host in re.findall(r"([a-z][\w.-]*):\d", value):
                expect(host in hosts, where, f"{name}: no host {host}")


# Settings, paths, packages


def settings():
    """The names of all settings, as section.key; those that are unset by default are in comments."""
    text = (ROOT / "config/default.toml").read_text()
    known, section = set(), ""
    for line in text.splitlines():
        if heading := re.match(r"\[(.*)\]", line):
            section = heading[1] + "."
        known |= {section + key for key in re.findall(r"(?:^|\b)([a-z_]+) = ", line)}
    return known


def dotted(table, prefix=""):
    """The names of all values in a table, as section.key."""
    for key, value in table.items():
        if isinstance(value, dict):
            yield from dotted(value, f"{prefix}{key}.")
        else:
            yield prefix + key


def check_names():
    known = settings()
    files = [path for path in DEPLOY.rglob("*") if path.is_file()] + [GUIDE]
    for where in files:
        text = where.read_text()
        for name in re.findall(r"\bFRAMELANE__(\w+)", text):
            key = name.lower().replace("__", ".")
            expect(key in known, where, f"FRAMELANE__{name} is no setting")
        for path in re.findall(r"\bconfig/deploy/[\w./-]*\w", text):
            expect((ROOT / path).exists(), where, f"{path} is not there")
        if where.suffix == ".toml":
            for key in dotted(tomllib.loads(text)):
                expect(key in known, where, f"{key} is no setting")

    where = DEPLOY / "Containerfile.dockerignore"
    for path in re.findall(r"^!(.*)", where.read_text(), re.MULTILINE):
        expect((ROOT / path).exists(), where, f"{path} is not there")
    version = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]["rust-version"]
    where = DEPLOY / "Containerfile"
    expect(f"/rust:{version}-" in where.read_text(), where, f"does not build with Rust {version}")
    where = DEPLOY / "build.sh"
    needed = re.search(r"packages=\((.*?)\)", (ROOT / ".ci/setup").read_text(), re.DOTALL)[1].split()
    for package in set(needed) - {"gstreamer1.0-tools"}:
        expect(package in where.read_text().split(), where, f"does not install {package}, as .ci/setup does")


check_kubernetes()
check_compose()
check_names()
for problem in problems:
    print(f"deploy: {problem}", file=sys.stderr)
if problems:
    sys.exit(1)
print("deploy: manifests are valid, and what they name is there")
