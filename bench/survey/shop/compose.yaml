services:
  api:
    image: node:26-bookworm-slim
    command: [node, /shop/api.mjs]
    volumes: ['./api.mjs:/shop/api.mjs:ro', './vendor:/shop/node_modules:ro']
    ports: ['127.0.0.1::3000']
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: example, REDIS_URL: 'redis://cache:6379' }
    stop_signal: SIGKILL
    depends_on:
      db: { condition: service_healthy }
      cache: { condition: service_started }
  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: example }
    volumes: ['./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro']
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s, retries: 120 }
  cache:
    image: redis:7
