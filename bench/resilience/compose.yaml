x-service: &service
  image: node:26-bookworm-slim
  command: [node, /service.mjs]
  volumes: ['./service.mjs:/service.mjs:ro']
  expose: [8080]

services:
  gateway:
    <<: *service
    ports: ['8080']
    environment: { PORT: 8080, CALLS: 'orders:8080 pricing:8080' }
    depends_on: [orders, pricing]
  orders:
    <<: *service
    environment: { PORT: 8080, CALLS: 'store:8080 payments:8080' }
    depends_on: [store, payments]
  pricing:
    <<: *service
    environment: { PORT: 8080, CALLS: 'store:8080' }
    depends_on: [store]
  payments:
    <<: *service
    environment: { PORT: 8080 }
  store:
    <<: *service
    environment: { PORT: 8080 }
