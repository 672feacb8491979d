# A small city of containers on one machine: a relay node that the others know by name,
# three drivers around Times Square (one keeps its journal in Postgres), a rider whose
# API is published on loopback, and Prometheus. Beside it, on a network of its own, a
# co-op with three approved drivers, which a browser on this machine rides with.
#
#   docker compose up --detach --wait
#   docker compose exec rider hailmesh ride request --from 40.7580,-73.9855 --to 40.7484,-73.9857
#   docker compose logs coop         the links for riders and staff
#   docker compose down --volumes
#
# docs/run-a-relay.md says more.

x-logging: &logging
  driver: json-file
  options: { max-size: 10m, max-file: "3" }

x-node: &node
  # The relay's build makes the image, and no registry has it.
  image: ${CITY_IMAGE:-hailmesh:local}
  pull_policy: never
  logging: *logging
  init: true
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/tmp:mode=1777,size=16m"]
  stop_grace_period: 10s
  restart: unless-stopped
  healthcheck:
    test: ["CMD", "hailmesh", "status", "--json"]
    interval: 5s
    timeout: 5s
    start_period: 30s
    retries: 6

x-peer: &peer
  <<: *node
  depends_on:
    relay: { condition: service_healthy }

# Any key of the configuration is a variable: HAILMESH_<SECTION>__<KEY>.
x-network: &network
  HAILMESH_NETWORK__NAME: compose
  HAILMESH_NETWORK__LISTEN: /ip4/0.0.0.0/udp/4001/quic-v1,/ip4/0.0.0.0/tcp/4001
  HAILMESH_LOG__FORMAT: json
  SHARE_API: "1"

x-bootstrap: &bootstrap
  <<: *network
  HAILMESH_NETWORK__BOOTSTRAP: /dns4/relay/udp/4001/quic-v1

services:
  relay:
    <<: *node
    build: { context: ., target: "${CITY_BUILD:-compiled}", args: { PROFILE: quick } }
    command: [relay]
    environment:
      <<: *network
      HAILMESH_API__ADDR: 127.0.0.1:7780
      HAILMESH_API__ALLOW_HOSTS: relay:7780
      TOKEN_NAME: relay
    volumes: ["relay-home:/data", "tokens:/tokens"]
    networks: [city]

  # A relay for phones: CITY_WEB=https://NAME CITY_REDIRECT_PORT=80 docker compose --profile phones up --detach
  site:
    <<: *peer
    profiles: [phones]
    # Real users get a release build. Beside a trial city with a CITY_IMAGE, CITY_SITE_IMAGE keeps the two tags apart.
    image: ${CITY_SITE_IMAGE:-${CITY_IMAGE:-hailmesh:release}}
    build: { context: ., target: "${CITY_BUILD:-compiled}" }
    command: [relay]
    environment:
      <<: *bootstrap
      HAILMESH_WEB: ${CITY_WEB-}
      HAILMESH_API__ADDR: 127.0.0.1:7785
    sysctls: { net.ipv4.ip_unprivileged_port_start: 80 }
    volumes: ["site-home:/data"]
    networks: [city]
    # IPv4 only: Docker's proxy would give all IPv6 visitors one address, and so one share of the site's limits.
    ports: ["0.0.0.0:443:443", "${CITY_REDIRECT_PORT:-127.0.0.1:}:80"]

  # Browsers trust http only at localhost, so the port is the same inside and outside.
  coop:
    <<: *node
    # The relay's build makes the image.
    depends_on:
      relay: { condition: service_started }
    entrypoint: [/demo/coop]
    command: [/data, "${CITY_COOP_PORT:-7786}"]
    environment:
      SHARE_SITE: "1"
      OFFICE_API: coop:7770
    volumes: ["coop-home:/data", "tokens:/tokens", "./deploy/demo:/demo:ro"]
    networks: [coop]
    ports: ["127.0.0.1:${CITY_COOP_PORT:-7786}:${CITY_COOP_PORT:-7786}"]
    healthcheck:
      test: ["CMD", "test", "-s", "/data/${CITY_COOP_PORT:-7786}/links"]
      interval: 5s
      timeout: 5s
      start_period: 60s
      retries: 6

  driver-1:
    <<: *peer
    command: [driver, --tariff, example]
    environment:
      <<: *bootstrap
      SHOW_START: "1"
      HAILMESH_DRIVER__AT: 40.7580,-73.9855
      HAILMESH_DRIVER__VEHICLE__PLATE: HM-1
      HAILMESH_API__ADDR: 127.0.0.1:7781
      HAILMESH_API__ALLOW_HOSTS: driver-1:7781
      TOKEN_NAME: driver-1
    volumes: ["driver-1-home:/data", "tokens:/tokens"]
    networks: [city]

  driver-2:
    <<: *peer
    command: [driver, --tariff, example]
    environment:
      <<: *bootstrap
      SHOW_START: "1"
      HAILMESH_DRIVER__AT: 40.7614,-73.9776
      HAILMESH_DRIVER__CLASS: large
      HAILMESH_DRIVER__SEATS: "6"
      HAILMESH_DRIVER__VEHICLE__PLATE: HM-2
      HAILMESH_API__ADDR: 127.0.0.1:7782
      HAILMESH_API__ALLOW_HOSTS: driver-2:7782
      TOKEN_NAME: driver-2
    volumes: ["driver-2-home:/data", "tokens:/tokens"]
    networks: [city]

  driver-3:
    <<: *peer
    command: [driver, --tariff, example]
    environment:
      <<: *bootstrap
      SHOW_START: "1"
      HAILMESH_DRIVER__AT: 40.7527,-73.9772
      HAILMESH_DRIVER__VEHICLE__PLATE: HM-3
      HAILMESH_STORE__URL: postgres://hailmesh:${POSTGRES_PASSWORD:-only-inside-this-compose-network}@postgres:5432/hailmesh?sslmode=disable
      HAILMESH_API__ADDR: 127.0.0.1:7783
      HAILMESH_API__ALLOW_HOSTS: driver-3:7783
      TOKEN_NAME: driver-3
    volumes: ["driver-3-home:/data", "tokens:/tokens"]
    networks: [city, database]
    depends_on:
      relay: { condition: service_healthy }
      postgres: { condition: service_healthy }

  rider:
    <<: *peer
    command: [rider]
    environment:
      <<: *bootstrap
      HAILMESH_RIDER__AT: 40.7580,-73.9855
      HAILMESH_API__ADDR: 127.0.0.1:7784
      HAILMESH_API__ALLOW_HOSTS: rider:7784,127.0.0.1:${CITY_RIDER_PORT:-7784},localhost:${CITY_RIDER_PORT:-7784}
      TOKEN_NAME: rider
    volumes: ["rider-home:/data", "tokens:/tokens"]
    networks: [city]
    ports: ["127.0.0.1:${CITY_RIDER_PORT-7784}:7784"]

  postgres:
    image: postgres:18-trixie
    logging: *logging
    environment:
      POSTGRES_USER: hailmesh
      POSTGRES_DB: hailmesh
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-only-inside-this-compose-network}
    volumes: ["postgres-18:/var/lib/postgresql"]
    networks: [database]
    restart: unless-stopped
    healthcheck:
      # At its first start, the image answers on its Unix socket before it listens on TCP.
      test: ["CMD-SHELL", "pg_isready --host 127.0.0.1 --username hailmesh --dbname hailmesh"]
      interval: 5s
      timeout: 5s
      start_period: 20s
      retries: 6

  prometheus:
    image: prom/prometheus:v3.5.0
    logging: *logging
    # The user of the nodes, who alone may read their tokens.
    user: "10001:10001"
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=6h
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: ["/prometheus:uid=10001,gid=10001,mode=0700,size=256m"]
    volumes:
      - ./deploy/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/alerts.yml:/etc/prometheus/alerts.yml:ro
      - tokens:/tokens:ro
    networks: [city, coop]
    ports: ["127.0.0.1:${CITY_PROMETHEUS_PORT-9090}:9090"]
    restart: unless-stopped
    depends_on:
      relay: { condition: service_healthy }
    healthcheck:
      test: ["CMD", "wget", "-q", "--spider", "http://127.0.0.1:9090/-/healthy"]
      interval: 10s
      timeout: 5s
      start_period: 10s
      retries: 3

networks:
  city:
  coop:
  database:
    internal: true

volumes:
  relay-home:
  site-home:
  coop-home:
  driver-1-home:
  driver-2-home:
  driver-3-home:
  rider-home:
  tokens:
  # A major version of Postgres cannot open the files of another.
  postgres-18:
