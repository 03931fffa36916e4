// Writes the dashboard stack: the files with which Docker Compose runs Prometheus, Grafana and Jaeger.

import { chmod, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import { errorMessage } from '../../../runtime/error-message.ts';
import { packageFolder } from '../../../runtime/package-files.ts';
import { JAEGER_PAGE_PORT } from '../../../telemetry/jaeger-page.ts';
import { addressOf, type Stack, StackError, STACK_LABEL } from './stack.ts';

export const COMPOSE_FILE = 'compose.yaml';
/** First line of the Compose file. It marks a folder that may be written again. */
const MARK = '# Written by windtunnel stack, which replaces the files of this folder when it runs again.';

/** Folder with Grafana's configuration and dashboards. */
const GRAFANA_FILES = join(packageFolder('dashboards'), 'grafana');

/** The address to which the dashboards link traces. A stack replaces it with that of its own Jaeger. */
export const DEFAULT_JAEGER_PAGE = `http://127.0.0.1:${JAEGER_PAGE_PORT}`;

const PROMETHEUS = {
  // Runs push their metrics, so there is nothing to scrape.
  global: { external_labels: { [STACK_LABEL]: 'true' } },
  // Accept late samples: a scenario's first scrape is sent after the warm-up, and several runs may push at once.
  storage: { tsdb: { out_of_order_time_window: '10m', retention: { time: '30d' } } },
};

/** @throws StackError if the folder holds other files, or cannot be written */
export async function writeStack(stack: Stack): Promise<void> {
  const { folder } = stack;
  const files = new Map([
    [COMPOSE_FILE, `${MARK}\n${stringify(composeOf(stack), { aliasDuplicateObjects: false, lineWidth: 0 })}`],
    [join('prometheus', 'prometheus.yml'), stringify(PROMETHEUS)],
  ]);
  for (const name of await readdir(GRAFANA_FILES, { recursive: true })) {
    if (!/\.(json|yaml)$/.test(name)) continue;
    const text = await readFile(join(GRAFANA_FILES, name), 'utf8');
    files.set(join('grafana', name), text.replaceAll(DEFAULT_JAEGER_PAGE, addressOf(stack, 'jaeger')));
  }
  await refuseForeign(folder);
  try {
    for (const [name, text] of files) {
      await mkdir(dirname(join(folder, name)), { recursive: true });
      await writeFile(join(folder, name), text);
      // The containers run as other users, so the files must be readable by all, whatever the umask is.
      await chmod(join(folder, name), 0o644);
      for (let parent = dirname(name); parent !== '.'; parent = dirname(parent)) await chmod(join(folder, parent), 0o755);
    }
  } catch (error) {
    throw new StackError(`the stack was not written to ${folder}: ${errorMessage(error)}`, { cause: error });
  }
}

async function refuseForeign(folder: string): Promise<void> {
  const names = await readdir(folder).catch(() => []);
  const compose = await readFile(join(folder, COMPOSE_FILE), 'utf8').catch(() => '');
  if (names.length > 0 && !compose.includes(MARK))
    throw new StackError(`${folder} already has files that windtunnel stack did not write: name a new or empty folder`);
}

/** Builds the Compose file. The programs require no password, so every port is published on loopback only. */
function composeOf({ ports }: Stack): object {
  const published = (outside: number, inside: number): string => `127.0.0.1:${outside}:${inside}`;
  const confined = { cap_drop: ['ALL'], restart: 'unless-stopped' };
  return {
    name: 'windtunnel-stack',
    services: {
      prometheus: {
        image: 'prom/prometheus:v3.13.5',
        command: [
          '--config.file=/etc/windtunnel/prometheus.yml',
          '--storage.tsdb.path=/prometheus',
          '--web.enable-otlp-receiver',
        ],
        ...confined,
        ports: [published(ports.prometheus, 9_090)],
        volumes: ['./prometheus:/etc/windtunnel:ro', 'prometheus:/prometheus'],
      },
      grafana: {
        image: 'grafana/grafana:12.4.0',
        environment: {
          GF_AUTH_ANONYMOUS_ENABLED: 'true',
          GF_AUTH_ANONYMOUS_ORG_ROLE: 'Viewer',
          GF_AUTH_BASIC_ENABLED: 'false',
          GF_AUTH_DISABLE_LOGIN_FORM: 'true',
          GF_ANALYTICS_REPORTING_ENABLED: 'false',
          GF_ANALYTICS_CHECK_FOR_UPDATES: 'false',
          GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: 'false',
          GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: '/var/lib/grafana/dashboards/home.json',
          JAEGER_PAGE: `http://127.0.0.1:${ports.jaeger}`,
        },
        ...confined,
        ports: [published(ports.grafana, 3_000)],
        volumes: ['./grafana/provisioning:/etc/grafana/provisioning:ro', './grafana/dashboards:/var/lib/grafana/dashboards:ro'],
      },
      jaeger: {
        image: 'jaegertracing/jaeger:2.20.0',
        environment: { JAEGER_LISTEN_HOST: '0.0.0.0' },
        ...confined,
        ports: [published(ports.jaeger, 16_686), published(ports.otlp, 4_318)],
      },
    },
    volumes: { prometheus: {} },
  };
}
