# Three servers and a worker node on one machine, with authentication. Run this in the repository's root:
#
#   make programs && docker compose -f deploy/compose.yaml up -d --build --wait
#   export FLOW_API=127.0.0.1:7460,127.0.0.1:7470,127.0.0.1:7480
#   docker compose -f deploy/compose.yaml exec -T server1 flow-node token --user admin | flowcli login --with-token
#   flowcli ui
#
# See docs/operations/containers.md.
#
# Each service mounts a named volume at /var/lib/flow. Otherwise the engine would create an anonymous one.

x-image: &image
  image: flow
  pull_policy: never # the service "secrets" builds it

x-node: &node
  <<: *image
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:7460/readyz"]
    interval: 3s
    timeout: 5s
    retries: 10
    start_period: 2m

# With --access closed, --insecure only allows plain HTTP. So publish the ports only on 127.0.0.1.
x-server: &server
  <<: *node
  depends_on:
    secrets: {condition: service_completed_successfully}
  command: >-
    --role server --access closed --insecure --network-secret /etc/flow/network-secret
    --expect 3 --join server1:7462,server2:7462,server3:7462

services:
  # Creates the secret that the servers share.
  secrets:
    <<: *image
    build: {context: .., dockerfile: deploy/Containerfile}
    network_mode: none
    volumes: ["network-secret:/var/lib/flow"]
    entrypoint:
      - sh
      - -ec
      - |
        [ ! -s network-secret ] || exit 0
        umask 077
        head -c 32 /dev/urandom | od -An -v -tx1 | tr -d ' \n' >new
        sync new && mv new network-secret

  server1:
    <<: *server
    hostname: server1
    environment: {FLOW_NAME: server1}
    ports: ["127.0.0.1:7460:7460"]
    volumes: ["server1:/var/lib/flow", "network-secret:/etc/flow:ro"]
  server2:
    <<: *server
    hostname: server2
    environment: {FLOW_NAME: server2}
    ports: ["127.0.0.1:7470:7460"]
    volumes: ["server2:/var/lib/flow", "network-secret:/etc/flow:ro"]
  server3:
    <<: *server
    hostname: server3
    environment: {FLOW_NAME: server3}
    ports: ["127.0.0.1:7480:7460"]
    volumes: ["server3:/var/lib/flow", "network-secret:/etc/flow:ro"]

  # Creates the token with which worker nodes join. They must not get the servers' secret.
  setup:
    <<: *image
    depends_on: [server1, server2, server3]
    volumes: ["join-token:/var/lib/flow", "network-secret:/etc/flow:ro"]
    environment: {FLOW_API: "server1:7460"}
    entrypoint:
      - sh
      - -ec
      - |
        [ ! -s join-token ] || exit 0
        umask 077
        for _ in $$(seq 60); do
          if FLOW_TOKEN=$$(flow-node token --data /etc/flow --user compose) && export FLOW_TOKEN &&
            flowcli add join-token "compose-$$(date +%s)" >new; then
            sync new && mv new join-token
            flowcli token revoke --all -u compose
            exit
          fi
          sleep 1
        done
        exit 1

  # Add more with --scale worker=3. A worker node's own files are removed with its container.
  worker:
    <<: *node
    depends_on:
      setup: {condition: service_completed_successfully}
      # Compose stops the worker nodes first, so that they can report their last results.
      server1: &stopped-later {condition: service_started, restart: true}
      server2: *stopped-later
      server3: *stopped-later
    volumes: ["join-token:/var/lib/flow:ro"]
    environment: {FLOW_DATA: /var/tmp/flow, HOME: /var/tmp}
    command: --role worker --join-token /var/lib/flow/join-token --join server1:7462,server2:7462,server3:7462

volumes: {server1: {}, server2: {}, server3: {}, network-secret: {}, join-token: {}}
