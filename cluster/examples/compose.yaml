# Three nodes on one machine. docs/operate/containers.md creates ./prod and ./.env.
name: verdict

x-node: &node
  image: localhost/verdict:0.12.0
  pull_policy: never
  # The node reads its secrets through the group that owns ./prod.
  group_add: ["${VERDICT_GROUP:?set it to the number of the group that owns ./prod}"]
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # A core dump would contain secrets.
  ulimits: {core: 0, nofile: 65536}
  # What the default settings need; see "Memory" in docs/operate/deploy.md.
  mem_reservation: 2g
  restart: unless-stopped
  # Above timers.drain_ms plus timers.shutdown_ms.
  stop_grace_period: 30s

# Each test is a search at the container's own node, which answers only with a majority and once it has caught up.
# No node may wait for another: none is healthy until all three run and `verdict bootstrap` has founded the cluster.
x-health: &health
  interval: 10s
  timeout: 5s
  start_period: 60s

services:
  verdict-1:
    <<: *node
    ports: ["127.0.0.1:8441:8443"]
    volumes: ["./prod/node-1:/etc/verdict:ro", "data-1:/var/lib/verdict"]
    healthcheck:
      <<: *health
      test: [CMD, verdict, attempt, find, --call, health, --cluster, cluster.json, --node, "1"]
  verdict-2:
    <<: *node
    ports: ["127.0.0.1:8442:8443"]
    volumes: ["./prod/node-2:/etc/verdict:ro", "data-2:/var/lib/verdict"]
    healthcheck:
      <<: *health
      test: [CMD, verdict, attempt, find, --call, health, --cluster, cluster.json, --node, "2"]
  verdict-3:
    <<: *node
    ports: ["127.0.0.1:8443:8443"]
    volumes: ["./prod/node-3:/etc/verdict:ro", "data-3:/var/lib/verdict"]
    healthcheck:
      <<: *health
      test: [CMD, verdict, attempt, find, --call, health, --cluster, cluster.json, --node, "3"]

volumes: {data-1: {}, data-2: {}, data-3: {}}
