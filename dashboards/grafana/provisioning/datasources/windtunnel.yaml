# Mounted at /etc/grafana/provisioning/datasources. The names of the hosts are those of
# docker-compose.yml, and so is JAEGER_PAGE.
apiVersion: 1
datasources:
  - name: Prometheus
    uid: windtunnel-prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    isDefault: true
    jsonData:
      httpMethod: POST
      # What Prometheus scrapes at: $__rate_interval is four times that.
      timeInterval: 1s
      # A point on a latency panel opens the trace of that request on Jaeger's own page,
      # because anonymous viewers may not open Explore.
      exemplarTraceIdDestinations:
        - name: trace_id
          url: ${JAEGER_PAGE}/trace/$${__value.raw}
          urlDisplayLabel: Trace in Jaeger (after its restart, see the run's page)
  - name: Jaeger
    uid: windtunnel-jaeger
    type: jaeger
    access: proxy
    url: http://jaeger:16686
