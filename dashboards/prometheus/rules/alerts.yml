groups:
  - name: windtunnel-alerts
    rules:
      - alert: WindtunnelNodeDown
        expr: up{job="windtunnel-node",run=""} == 0
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is down'
          description: It has not answered Prometheus for 10 s. The others go on as long as they are a majority.

      - alert: WindtunnelNoLeader
        # Also when no node answers at all.
        expr: absent(distributed_raft_role{job="windtunnel-node",run="",role="leader"} == 1)
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: No node leads
          description: Nothing can be written. An election takes a fraction of a second, so there is no majority that hears one another.

      - alert: WindtunnelErrors
        expr: job:distributed_requests_failed:ratio_rate1m > 0.05
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of all requests fail'
          description: The panel "Errors by code" says why. not-leader and no-leader belong to an election, overloaded to a cluster at its limit.

      - alert: WindtunnelSlowRequests
        expr: job:distributed_request_duration_seconds:p99_rate1m > 1
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: 'Requests take {{ $value | humanizeDuration }} at p99'
          description: The panel "p99 by node" shows whether it is one node. Look at its disk, its event loop and its links next.

      - alert: WindtunnelLeaderChangesOften
        expr: max(increase(distributed_raft_leader_changes_total{job="windtunnel-node",run=""}[5m])) > 5
        for: 0s
        labels: { severity: warning }
        annotations:
          summary: The leader has changed {{ $value | printf "%.0f" }} times in 5 minutes
          description: Each change costs an election without writes. Look for a slow disk, a busy machine or links that lose packets.

      - alert: WindtunnelSlowFsync
        expr: instance:distributed_raft_fsync_seconds:p99_rate1m > 0.1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: 'fdatasync takes {{ $value | humanizeDuration }} at p99 on {{ $labels.instance }}'
          description: No write is acknowledged before one, so the disk is what callers wait for.

      - alert: WindtunnelApplyLag
        expr: distributed_raft_apply_lag_entries{job="windtunnel-node",run=""} > 1000
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is {{ $value }} committed entries behind'
          description: Its store is slower than the log. Reads through it wait, and its memory grows.

      - alert: WindtunnelCommitLag
        expr: distributed_raft_commit_lag_entries{job="windtunnel-node",run=""} > 1000
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} entries that are not committed'
          description: A leader without a majority, or a follower that was cut off from its leader.

      - alert: WindtunnelReplicasDiffer
        expr: distributed_store_differences_total{job="windtunnel-node",run=""} > 0
        for: 0s
        labels: { severity: critical }
        annotations:
          summary: 'The database of {{ $labels.instance }} differs from that of another node'
          description: Reads have been wrong on one of them. A node that a majority contradicts makes its database again; the events replicas-differ and store-rebuilt say which.

      - alert: WindtunnelStoreDamaged
        expr: distributed_store_rebuilds_total{job="windtunnel-node",run=""} > 0
        for: 0s
        labels: { severity: warning }
        annotations:
          summary: 'The database of {{ $labels.instance }} was damaged'
          description: The node noticed it at its start and made the database again. Look for a failing disk, or for a program that writes to the data folder.

      - alert: WindtunnelBreakerOpen
        expr: max by (breaker, generator) (distributed_breaker_state{state="open"}) == 1
        for: 5s
        labels: { severity: warning }
        annotations:
          summary: 'The breaker of {{ $labels.breaker }} is open'
          description: Calls to that node fail, so clients do not make them. It is tried again every two seconds at the latest.
