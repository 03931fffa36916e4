services:
  api:
    build: .
    ports: ['18080:18080']
    environment:
      DATABASE_URL: postgres://shop:local-only@db/shop
    depends_on:
      db:
        condition: service_healthy
  db:
    image: postgres:15
    ports: ['127.0.0.1:15432:5432']
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: local-only
    healthcheck:
      # This check also passes on the temporary server of the first start.
      test: [CMD, pg_isready, -U, shop]
      interval: 10s
