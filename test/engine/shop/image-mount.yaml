# The API gets its code from a mount of an image that the project builds.
services:
  code:
    build: .
    image: shop-code
    command: ['true']
  api:
    image: node:26-bookworm-slim
    command: [node, /code/app/server.js]
    volumes: [{ type: image, source: shop-code, target: /code }]
    ports: ['18080:18080']
    environment:
      DATABASE_URL: postgres://shop:local-only@db/shop
    depends_on:
      code: { condition: service_completed_successfully }
      db: { condition: service_healthy }
  db:
    extends: { file: compose.yaml, service: db }
