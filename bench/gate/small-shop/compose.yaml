services:
  api:
    build: .
    ports: ['3000:3000']
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: example }
    depends_on:
      db: { condition: service_healthy }
  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: example }
    volumes: ['./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro']
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s, retries: 120 }
