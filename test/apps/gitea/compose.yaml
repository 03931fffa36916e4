services:
  gitea:
    extends: { file: ../services.yaml, service: app }
    user: app
    working_dir: /home/app
    command: bash /site/start
    volumes: ['.:/site:ro', '../.installed/gitea:/opt/gitea:ro']
    environment:
      DATABASE_HOST: db:5432
    ports: ['127.0.0.1:18301:3000']
    healthcheck: { test: test -e /tmp/ready }
    depends_on: { db: { condition: service_healthy } }
  db:
    extends: { file: ../services.yaml, service: postgres }
networks:
  # Without address translation, the network has no way out. Unlike an internal one, it can publish a port.
  default:
    driver_opts: { com.docker.network.bridge.enable_ip_masquerade: 'false' }
