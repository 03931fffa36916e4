# Three nodes, and what looks at them: `docker compose up -d`, then Grafana at http://127.0.0.1:3000
# and Jaeger at http://127.0.0.1:16686. docs/reference-cluster/containers.md says what is to be seen there, and how to
# change ports. Everything listens on loopback of this machine only.

x-node: &node
  image: windtunnel:${WINDTUNNEL_TAG:-local}
  # No registry has it: n1 builds it, for all.
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  stop_grace_period: 10s
  healthcheck:
    # It is ready when it knows a leader: the image has Node, and no curl.
    test: [CMD, node, /app/bin/healthcheck.js, /readyz]
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 15s

# Each node is reached by its name in here, and by a port of this machine's loopback from outside: so it advertises both, and tells every
# client the addresses of the network that it called in.
x-advertise:
  - &n1 --advertise=n1=n1:7401,127.0.0.1:${WINDTUNNEL_N1_PORT:-7401},localhost:${WINDTUNNEL_N1_PORT:-7401}
  - &n2 --advertise=n2=n2:7401,127.0.0.1:${WINDTUNNEL_N2_PORT:-7402},localhost:${WINDTUNNEL_N2_PORT:-7402}
  - &n3 --advertise=n3=n3:7401,127.0.0.1:${WINDTUNNEL_N3_PORT:-7403},localhost:${WINDTUNNEL_N3_PORT:-7403}

# The nodes trust everybody in their network (--insecure): it is closed, and its ports are published
# on loopback only.
services:
  n1:
    <<: *node
    # Only here: Compose builds services at the same time, and the second build of one tag fails.
    build:
      context: .
      args:
        BASE_IMAGE: ${WINDTUNNEL_BASE_IMAGE:-node:26-bookworm-slim}
    command:
      - node
      - --id=n1
      - --cluster=compose
      - --listen=0.0.0.0:7401
      - --http=0.0.0.0:7404
      - --data=/data
      - --insecure
      - --peer=n2=n2:7401
      - --peer=n3=n3:7401
      - *n1
      - *n2
      - *n3
      - --traces=otlp=http://jaeger:4318
    ports:
      - 127.0.0.1:${WINDTUNNEL_N1_PORT:-7401}:7401
      - 127.0.0.1:${WINDTUNNEL_N1_HTTP_PORT:-7404}:7404
    volumes: ['n1:/data']

  n2:
    <<: *node
    command:
      - node
      - --id=n2
      - --cluster=compose
      - --listen=0.0.0.0:7401
      - --http=0.0.0.0:7404
      - --data=/data
      - --insecure
      - --peer=n1=n1:7401
      - --peer=n3=n3:7401
      - *n1
      - *n2
      - *n3
      - --traces=otlp=http://jaeger:4318
    ports:
      - 127.0.0.1:${WINDTUNNEL_N2_PORT:-7402}:7401
      - 127.0.0.1:${WINDTUNNEL_N2_HTTP_PORT:-7405}:7404
    volumes: ['n2:/data']

  n3:
    <<: *node
    command:
      - node
      - --id=n3
      - --cluster=compose
      - --listen=0.0.0.0:7401
      - --http=0.0.0.0:7404
      - --data=/data
      - --insecure
      - --peer=n1=n1:7401
      - --peer=n2=n2:7401
      - *n1
      - *n2
      - *n3
      - --traces=otlp=http://jaeger:4318
    ports:
      - 127.0.0.1:${WINDTUNNEL_N3_PORT:-7403}:7401
      - 127.0.0.1:${WINDTUNNEL_N3_HTTP_PORT:-7406}:7404
    volumes: ['n3:/data']

  # Runs a scenario from inside the network: `docker compose --profile load up harness`.
  harness:
    <<: *node
    profiles: [load]
    command:
      - run
      - ${WINDTUNNEL_SCENARIO:-steady}
      - --target=external
      - --protocol=windtunnel
      - --endpoint=n1:7401
      - --endpoint=n2:7401
      - --endpoint=n3:7401
      - --http-endpoint=n1:7404
      - --http-endpoint=n2:7404
      - --http-endpoint=n3:7404
      - --traces=otlp=http://jaeger:4318
      - --sample=${WINDTUNNEL_SAMPLE:-0.05}
      - --trace-page=http://127.0.0.1:${WINDTUNNEL_JAEGER_PORT:-16686}/trace/{traceId}
      - --push-metrics=http://prometheus:9090
      - --results=/results
    healthcheck:
      disable: true
    depends_on:
      n1: { condition: service_healthy }
      n2: { condition: service_healthy }
      n3: { condition: service_healthy }
      jaeger: { condition: service_started }
      prometheus: { condition: service_started }
    volumes: ['results:/results']

  # `windtunnel stack up` takes the following three services from this file.
  prometheus:
    image: prom/prometheus:v3.13.5
    command:
      - --config.file=/etc/windtunnel/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=30d
      - --enable-feature=exemplar-storage
      - --web.enable-otlp-receiver
    read_only: true
    cap_drop: [ALL]
    # A harness that runs on this machine, beside the containers.
    extra_hosts: ['host.docker.internal:host-gateway']
    ports: ['127.0.0.1:${WINDTUNNEL_PROMETHEUS_PORT:-9090}:9090']
    volumes:
      - ./dashboards/prometheus:/etc/windtunnel:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.4.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_BASIC_ENABLED: 'false'
      GF_AUTH_DISABLE_LOGIN_FORM: 'true'
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_ANALYTICS_CHECK_FOR_UPDATES: 'false'
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: 'false'
      # Where browsers find it: the provisioned data source links to its page.
      JAEGER_PAGE: http://127.0.0.1:${WINDTUNNEL_JAEGER_PORT:-16686}
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/runs.json
    cap_drop: [ALL]
    ports: ['127.0.0.1:${WINDTUNNEL_GRAFANA_PORT:-3000}:3000']
    volumes:
      - ./dashboards/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./dashboards/grafana/dashboards:/var/lib/grafana/dashboards:ro

  # All in one, in memory: its traces end with it.
  jaeger:
    # 2.21 no longer has the search API that Grafana 12.4 asks.
    image: jaegertracing/jaeger:2.20.0
    environment:
      JAEGER_LISTEN_HOST: 0.0.0.0
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    # The page, and OTLP over gRPC and HTTP.
    ports:
      - 127.0.0.1:${WINDTUNNEL_JAEGER_PORT:-16686}:16686
      - 127.0.0.1:${WINDTUNNEL_OTLP_GRPC_PORT:-4317}:4317
      - 127.0.0.1:${WINDTUNNEL_OTLP_HTTP_PORT:-4318}:4318

volumes:
  n1:
  n2:
  n3:
  results:
  prometheus:
