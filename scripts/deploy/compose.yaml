# Three peers of one run.
#
#   docker compose -f scripts/deploy/compose.yaml up --build
#
# The joiners try again until the founder listens. `docker compose stop founder` shows that the others go on.
# After a crash or a restart of the machine each of them starts by itself, with `up --detach` too, and goes on with the run.
# They trust each other because they share a swarm key, which the service `key` writes once, with mode 0600, into a volume.
services:
  key:
    build: { context: ../.., dockerfile: scripts/deploy/Dockerfile }
    entrypoint: [/bin/sh, -c, 'test -f /key/swarm.key || node lib/cli/grapevine.cjs keygen /key/swarm.key']
    network_mode: none
    volumes: [key:/key]
  founder:
    build: { context: ../.., dockerfile: scripts/deploy/Dockerfile }
    command: start --continue --env CartPole-v1 --listen 0.0.0.0:4001 --swarm-key /key/swarm.key --data-dir /data --no-http
    depends_on: { key: { condition: service_completed_successfully } }
    restart: unless-stopped
    networks: { swarm: { ipv4_address: 172.30.0.10 } }
    volumes: [founder:/data, key:/key:ro]
  second: &joiner
    build: { context: ../.., dockerfile: scripts/deploy/Dockerfile }
    command: join 172.30.0.10:4001 --continue --listen 0.0.0.0:4001 --swarm-key /key/swarm.key --data-dir /data --no-http
    depends_on: [founder]
    restart: unless-stopped
    networks: [swarm]
    volumes: [second:/data, key:/key:ro]
  third:
    <<: *joiner
    volumes: [third:/data, key:/key:ro]
networks:
  # The joiners' addresses come from ip_range, so that none of them is ever given the founder's.
  swarm: { ipam: { config: [{ subnet: 172.30.0.0/24, ip_range: 172.30.0.128/25 }] } }
volumes: { key: {}, founder: {}, second: {}, third: {} }
