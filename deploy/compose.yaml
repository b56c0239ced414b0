# Three servers and a worker node on one machine. Run this in the repository's root:
#
#   make build && docker compose -f deploy/compose.yaml up -d
#   flowcli --api 127.0.0.1:7460 status
#
# The network has no authentication, so every user of this machine can run code in it.
# The commands are tested as plain processes. This file has not been run under Docker.

x-node: &node
  build: {context: .., dockerfile: deploy/Containerfile}
  restart: unless-stopped
  stop_grace_period: 30s

services:
  server1:
    <<: *node
    command: --name server1 --role server --insecure --expect 3 --join server1:7462,server2:7462,server3:7462
    ports: ["127.0.0.1:7460:7460"]
    volumes: ["server1:/var/lib/flow"]
  server2:
    <<: *node
    command: --name server2 --role server --insecure --expect 3 --join server1:7462,server2:7462,server3:7462
    ports: ["127.0.0.1:7470:7460"]
    volumes: ["server2:/var/lib/flow"]
  server3:
    <<: *node
    command: --name server3 --role server --insecure --expect 3 --join server1:7462,server2:7462,server3:7462
    ports: ["127.0.0.1:7480:7460"]
    volumes: ["server3:/var/lib/flow"]
  # Add more with --scale worker=3.
  worker:
    <<: *node
    command: --role worker --insecure --join server1:7462,server2:7462,server3:7462

volumes: {server1: {}, server2: {}, server3: {}}
