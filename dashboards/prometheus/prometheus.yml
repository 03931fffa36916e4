# Scrapes the nodes of docker-compose.yml and the harness. Prometheus must be started with --enable-feature=exemplar-storage, or the
# traces of single requests are dropped.
global:
  # As often as the harness itself records: faults last for seconds.
  scrape_interval: 1s
  scrape_timeout: 900ms
  evaluation_interval: 1s
  # Runs recognise the stack by this label, and push their metrics to it.
  external_labels:
    windtunnel_stack: 'true'

storage:
  tsdb:
    # A scenario's first scrape is pushed after the warm-up, and several runs may push at once.
    out_of_order_time_window: 10m
  exemplars:
    max_exemplars: 100000

rule_files:
  - rules/*.yml

scrape_configs:
  - job_name: windtunnel-node
    static_configs:
      - targets: ['n1:7404', 'n2:7404', 'n3:7404']
    relabel_configs: &instance # 'n1', as in recorded runs, and not 'n1:7404'.
      - source_labels: [__address__]
        regex: '([^:]+):\d+'
        target_label: instance

  # A run with `--metrics-port 0.0.0.0:7409` is scraped, and does not push. At other times this target is down.
  - job_name: windtunnel-harness
    static_configs:
      - targets: ['host.docker.internal:7409']
    relabel_configs: *instance
