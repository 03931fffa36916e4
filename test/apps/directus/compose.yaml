services:
  directus:
    extends: { file: ../services.yaml, service: app }
    user: app
    working_dir: /home/app
    command: bash /site/start
    volumes: ['.:/site:ro', '../.installed/directus:/opt/directus:ro']
    environment:
      DB_CLIENT: pg
      DB_CONNECTION_STRING: postgres://app:database-password@db:5432/app
      SECRET: a-secret-of-the-tests-with-32-characters
      ADMIN_EMAIL: ada@example.com
      ADMIN_PASSWORD: password-of-ada
      ADMIN_TOKEN: token-of-ada
      TELEMETRY: 'false'
    ports: ['127.0.0.1:18305:8055']
    healthcheck: { test: test -e /tmp/ready }
    depends_on: { db: { condition: service_healthy } }
  db:
    extends: { file: ../services.yaml, service: postgres }
networks:
  # Without address translation, the network has no way out. Unlike an internal one, it can publish a port.
  default:
    driver_opts: { com.docker.network.bridge.enable_ip_masquerade: 'false' }
