services:
  prefect:
    extends: { file: ../services.yaml, service: app }
    user: app
    working_dir: /home/app
    command: bash /site/start
    volumes: ['.:/site:ro', '../.installed/prefect:/opt/prefect:ro']
    environment:
      PREFECT_API_DATABASE_CONNECTION_URL: postgresql+asyncpg://app:database-password@db:5432/app
      PREFECT_SERVER_ANALYTICS_ENABLED: 'false'
      PREFECT_UI_ENABLED: 'false'
    ports: ['127.0.0.1:18304:4200']
    healthcheck: { test: test -e /tmp/ready }
    depends_on: { db: { condition: service_healthy } }
  db:
    extends: { file: ../services.yaml, service: postgres }
    # The image of .ci/example-images lacks the extension pg_trgm.
    volumes: ['/usr/lib/postgresql:/usr/lib/postgresql:ro']
networks:
  # Without address translation, the network has no way out. Unlike an internal one, it can publish a port.
  default:
    driver_opts: { com.docker.network.bridge.enable_ip_masquerade: 'false' }
