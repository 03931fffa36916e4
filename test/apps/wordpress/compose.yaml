services:
  wordpress:
    extends: { file: ../services.yaml, service: app }
    command: bash /site/start
    volumes: ['.:/site:ro']
    environment:
      DATABASE_HOST: db:3306
    ports: ['127.0.0.1:18302:80']
    healthcheck: { test: test -e /tmp/ready }
    depends_on: { db: { condition: service_healthy } }
  db:
    extends: { file: ../services.yaml, service: app }
    command: bash /site/start-database
    volumes: ['.:/site:ro']
    expose: [3306]
    healthcheck: { test: mariadb-admin ping }
networks:
  # Without address translation, the network has no way out. Unlike an internal one, it can publish a port.
  default:
    driver_opts: { com.docker.network.bridge.enable_ip_masquerade: 'false' }
