# A cluster on one host: 3 coordinators, 2 edges, 2 render nodes, S3 and Redis. See docs/deploy.md.
# CLUSTER_SECRET and S3_SECRET come from .env in this directory.
name: framelane

x-node: &node
  image: framelane
  pull_policy: never
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  # Graceful shutdown: render.drain_timeout to finish tasks, plus 20 s to requeue the rest.
  stop_grace_period: 30s
  depends_on:
    certificates: { condition: service_completed_successfully }
    s3: { condition: service_started }

x-settings: &settings
  FRAMELANE__AUTH__REQUIRED: "true"
  FRAMELANE__CLUSTER__CERTIFICATES: /etc/framelane/certificates
  FRAMELANE__CLUSTER__PEERS: '["coordinator-1:7900", "coordinator-2:7900", "coordinator-3:7900"]'
  FRAMELANE__LIMITS__REQUESTS_PER_MINUTE: "600"
  FRAMELANE__STORAGE__URL: s3://framelane
  # Presigned URLs point here. The name works in the containers and on the host, where browsers and
  # curl resolve *.localhost to loopback.
  FRAMELANE__STORAGE__ENDPOINT: ${S3_ENDPOINT:-http://s3.localhost:8333}
  AWS_ACCESS_KEY_ID: framelane
  AWS_SECRET_ACCESS_KEY: ${S3_SECRET:?}

x-coordinator: &coordinator
  <<: *node
  environment:
    <<: *settings
    FRAMELANE__ROLES: '["coordinator"]'
    FRAMELANE__ADMIN__LISTEN: 0.0.0.0:8081
    # The advertised address defaults to the hostname.
    FRAMELANE__CLUSTER__LISTEN: 0.0.0.0:7900
    FRAMELANE__CLUSTER__SECRET: ${CLUSTER_SECRET:?}

x-edge: &edge
  <<: *node
  # Edges and render nodes keep nothing, so their data directory is in the container, and is removed with it.
  read_only: false
  environment:
    <<: *settings
    FRAMELANE__ROLES: '["edge"]'
    FRAMELANE__CLUSTER__SECRET: ${CLUSTER_SECRET:?}
    FRAMELANE__REDIS__URL: redis://redis:6379
  volumes:
    - edge-certificates:/etc/framelane/certificates:ro

services:
  coordinator-1:
    <<: *coordinator
    hostname: coordinator-1
    volumes:
      - coordinator-1:/var/lib/framelane
      - coordinator-certificates:/etc/framelane/certificates:ro
  coordinator-2:
    <<: *coordinator
    hostname: coordinator-2
    volumes:
      - coordinator-2:/var/lib/framelane
      - coordinator-certificates:/etc/framelane/certificates:ro
  coordinator-3:
    <<: *coordinator
    hostname: coordinator-3
    volumes:
      - coordinator-3:/var/lib/framelane
      - coordinator-certificates:/etc/framelane/certificates:ro

  edge-1:
    <<: *edge
    ports: ["127.0.0.1:8080:8080"]
  edge-2:
    <<: *edge
    ports: ["127.0.0.1:8082:8080"]

  render:
    <<: *node
    read_only: false
    # Healthy once the cluster has accepted it.
    healthcheck:
      test: [CMD, curl, -fsS, -m, "4", -o, /dev/null, "http://127.0.0.1:8081/readyz"]
    # For NVIDIA GPUs, enable `runtime`, which mounts the Vulkan ICD, and `resources`. See docs/operations/gpu.md.
    # runtime: nvidia
    deploy:
      replicas: 2
      # resources: { reservations: { devices: [{ driver: nvidia, count: all, capabilities: [gpu] }] } }
    environment:
      <<: *settings
      FRAMELANE__ROLES: '["render"]'
      FRAMELANE__ADMIN__LISTEN: 0.0.0.0:8081
    volumes:
      - render-certificates:/etc/framelane/certificates:ro

  # Creates the CA once, and renews the one-year mTLS certificates on every `docker compose up`.
  certificates:
    image: framelane
    pull_policy: never
    user: "0"
    working_dir: /certificates
    entrypoint: [sh, -euc]
    command:
      - |
        [ -e ca/ca.key ] || framelane cluster init-ca --dir ca
        for role in coordinator edge render; do
          framelane cluster cert $$role --role $$role --dir ca --out $$role --force
          chown framelane: $$role/*
        done
    volumes:
      - authority:/certificates/ca
      - coordinator-certificates:/certificates/coordinator
      - edge-certificates:/certificates/edge
      - render-certificates:/certificates/render

  s3:
    image: docker.io/chrislusf/seaweedfs:4.47
    restart: unless-stopped
    command: mini -dir=/data -bucket=framelane
    environment:
      AWS_ACCESS_KEY_ID: framelane
      AWS_SECRET_ACCESS_KEY: ${S3_SECRET:?}
    ports: ["127.0.0.1:8333:8333"]
    networks:
      default: { aliases: [s3.localhost] }
    volumes: [s3:/data]

  redis:
    image: docker.io/library/redis:8-alpine
    restart: unless-stopped
    # Rate limit counters need no persistence.
    command: redis-server --save ""
    tmpfs: [/data]

volumes:
  authority:
  coordinator-1:
  coordinator-2:
  coordinator-3:
  coordinator-certificates:
  edge-certificates:
  render-certificates:
  s3:
