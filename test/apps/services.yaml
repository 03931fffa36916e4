# The services that the applications extend. The databases log every statement.
services:
  app:
    image: windtunnel-test-apps
    init: true
    # No name server listens there, so only the names of services resolve.
    dns: 127.0.0.1
    healthcheck: { interval: 1s, timeout: 10s, retries: 600 }
  postgres:
    image: postgres:15
    command: postgres -c log_statement=all -c fsync=off -c jit=off
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD: database-password }
    healthcheck: { test: pg_isready -h 127.0.0.1 -U app, interval: 1s, retries: 120 }
