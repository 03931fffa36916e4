# What alerts and quick looks share. Dashboards ask the metrics themselves, so that they also show recorded runs, for which
# nobody evaluated rules. The matcher run="" leaves out the nodes whose metrics a run has pushed.
groups:
  - name: windtunnel-recording
    rules:
      - record: instance:distributed_requests:rate1m
        expr: sum by (instance) (rate(distributed_requests_total{run=""}[1m]))
      - record: job:distributed_requests_failed:ratio_rate1m
        expr: >-
          sum by (job) (rate(distributed_requests_total{run="",outcome!="ok"}[1m]))
          / sum by (job) (rate(distributed_requests_total{run=""}[1m]))
      - record: job:distributed_request_duration_seconds:p99_rate1m
        expr: histogram_quantile(0.99, sum by (job, le) (rate(distributed_request_duration_seconds_bucket{run=""}[1m])))
      - record: instance:distributed_raft_fsync_seconds:p99_rate1m
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(distributed_raft_fsync_seconds_bucket{run=""}[1m])))
      - record: job:distributed_load_achieved:ratio_rate1m
        expr: >-
          sum by (job) (rate(distributed_load_operations_total{outcome="ok"}[1m]))
          / sum by (job) (rate(distributed_load_offered_total[1m]))
