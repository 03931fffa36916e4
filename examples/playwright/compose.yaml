services:
  db:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD: example-password
    ports: ['5432:5432']
    healthcheck:
      test: pg_isready -h 127.0.0.1
      interval: 1s
      retries: 60
