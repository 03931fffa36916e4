// A compose project with much of what ordinary ones have. Its nginx and Redis are this machine's.

import { globSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findProgram, widened } from '../../../members/find-program.ts';

const PROGRAMS = ['nginx', 'redis-server', 'redis-cli'] as const;

const pathOf = (program: string): string | undefined => findProgram(program, widened(process.env['PATH']), '.');

export function whyNoShop(): string | undefined {
  const missing = PROGRAMS.find((program) => pathOf(program) === undefined);
  return missing && `${missing} is not installed`;
}

const NGINX = `daemon off; pid /tmp/nginx.pid; error_log stderr; events {}
http {
  ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path /tmp/${kind};`).join(' ')}
  access_log off;
  server { listen 80; location / { proxy_pass http://Shop_api.v1:8080; } }
}`;

/** Writes compose.yaml, compose.override.yaml and what they need. @param mark makes its builds its own */
export function writeShop(folder: string, image: string, mark: string): void {
  const [libraries] = globSync('/usr/lib/*-linux-gnu');
  const mounts = PROGRAMS.map((program) => `'${realpathSync(pathOf(program) ?? '')}:/usr/local/bin/${program}:ro'`);
  const programs = [...mounts, `'${libraries}:${libraries}:ro'`].join(', ');
  const files = {
    'compose.yaml': `services:
  cache:
    build: ./cache
    restart: always
    volumes: [${programs}, 'data:/data']
    networks: [back]
  migrate:
    image: \${IMAGE}
    command: sh -c 'sleep 0.3; redis-cli -h cache SET schema 7 | grep OK'
    restart: on-failure
    volumes: [${programs}]
    networks: [back]
    depends_on: [cache]
  Shop_api.v1:
    image: \${IMAGE}
    command: [node, /api.mjs]
    env_file: api.env
    restart: unless-stopped
    deploy: { replicas: 2 }
    ports: ['8080']
    secrets: [key]
    volumes: ['./api.mjs:/api.mjs:ro']
    networks: [front, back]
    healthcheck:
      test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/8080 && printf "GET /healthz HTTP/1.0\\r\\n\\r\\n" >&3 && grep -q " 200 " <&3']
      interval: 500ms
      retries: 2
      start_period: 60s
    depends_on: { migrate: { condition: service_completed_successfully } }
  client:
    image: \${IMAGE}
    command: [sleep, infinity]
    networks: [front]
  edge:
    image: \${IMAGE}
    profiles: [edge]
    command: [nginx, -c, /nginx.conf]
    stop_signal: SIGQUIT
    volumes: [${programs}, './nginx.conf:/nginx.conf:ro']
    ports: ['127.0.0.2::80']
    networks: [front]
    depends_on: { Shop_api.v1: { condition: service_healthy } }
networks: { front: {}, back: { internal: true } }
volumes: { data: {} }
secrets: { key: { file: key.txt } }
`,
    'compose.override.yaml': 'services: { Shop_api.v1: { environment: { COLOUR: green } } }\n',
    '.env': `IMAGE=${image}\n`,
    'api.env': 'COLOUR=red\nSIZE=large\nDB_PASSWORD=only-in-the-file\n',
    'key.txt': 'opens',
    'api.mjs': readFileSync(join(import.meta.dirname, 'shop-api.mjs'), 'utf8'),
    'nginx.conf': NGINX,
    'cache/Dockerfile': `FROM ${image} AS first\nLABEL test=${mark}\nFROM ${image}\nLABEL test=${mark} last=yes\nEXPOSE 6379
CMD ["redis-server", "--protected-mode", "no", "--dir", "/data", "--appendonly", "yes"]\n`,
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}
