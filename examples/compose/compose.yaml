services:
  api:
    build: ./api
    init: true
    restart: unless-stopped
    deploy:
      replicas: 2
    ports:
      - '8080'
    environment:
      DATABASE_URL: postgres://shop:${DB_PASSWORD:-local-only}@db/shop
    depends_on:
      db:
        condition: service_healthy
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:8080/healthz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
      interval: 3s
      timeout: 5s
      retries: 10

  db:
    image: postgres:15
    restart: unless-stopped
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: ${DB_PASSWORD:-local-only}
    volumes:
      - db-data:/var/lib/postgresql/data
      - ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro
    healthcheck:
      test: [CMD-SHELL, pg_isready -h 127.0.0.1 -U shop]
      interval: 2s
      timeout: 5s
      retries: 30

volumes:
  db-data:
