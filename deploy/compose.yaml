# Three members on one machine, without TLS. The ports are published on loopback only.
# Before the first start: for n in n1 n2 n3; do docker compose run --rm $n init --name $n; done
name: synod

x-member: &member
  build:
    context: ..
    dockerfile: deploy/Containerfile
  restart: unless-stopped
  mem_limit: 1g
  cap_drop: [ALL]
  environment:
    SYNOD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    SYNOD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    SYNOD_INITIAL_CLUSTER: n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
    SYNOD_INITIAL_CLUSTER_STATE: existing
  healthcheck:
    test: [CMD, curl, --fail, --silent, "http://127.0.0.1:2379/readyz"]
    interval: 5s
    start_period: 60s

services:
  n1:
    <<: *member
    command: serve --name n1 --advertise-client-urls http://n1:2379
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["n1:/var/lib/synod"]
  n2:
    <<: *member
    command: serve --name n2 --advertise-client-urls http://n2:2379
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["n2:/var/lib/synod"]
  n3:
    <<: *member
    command: serve --name n3 --advertise-client-urls http://n3:2379
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["n3:/var/lib/synod"]

volumes:
  n1:
  n2:
  n3:
