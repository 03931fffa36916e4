# docker-compose.yml with the real images: a leader crashes under load, and Grafana's panels and
# Jaeger must show it. Where there is no registry of images, dashboards/*.long.test.ts holds the
# same checks against a Prometheus.
name: stack

on:
  push:
    branches: [main]
  pull_request:
    paths:
      [
        docker-compose.yml,
        Dockerfile,
        'dashboards/**',
        'src/telemetry/**',
        'src/harness/observe/metrics/**',
        .github/workflows/stack.yml,
      ]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: stack-${{ github.ref }}
  cancel-in-progress: true

jobs:
  stack:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: docker compose up -d --wait --wait-timeout 300
      # It may be too slow here for its thresholds, and shows its metrics all the same. Without a
      # result the next step fails.
      - continue-on-error: true
        run: npm run --silent windtunnel -- run leader-crash --target compose
      - run: npm run --silent check:stack
      - if: failure()
        run: docker compose logs --tail 100
