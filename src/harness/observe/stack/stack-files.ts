// Writes the dashboard stack: the files with which Docker Compose runs Prometheus, Grafana and Jaeger.

import { chmod, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parse, stringify } from 'yaml';
import { errorMessage } from '../../../runtime/error-message.ts';
import { PACKAGE_ROOT, packageFolder } from '../../../runtime/package-files.ts';
import { JAEGER_PAGE_PORT } from '../../../telemetry/jaeger-page.ts';
import { COMPOSE_PORTS } from './checkout-stack.ts';
import { addressOf, type Stack, StackError } from './stack.ts';

export const COMPOSE_FILE = 'compose.yaml';
/** First line of the Compose file. It marks a folder that may be written again. */
const MARK = '# Written by windtunnel stack, which replaces the files of this folder when it runs again.';

/** Folder with Grafana's configuration and dashboards. */
const GRAFANA_FILES = join(packageFolder('dashboards'), 'grafana');

/** The address to which the dashboards link traces. A stack replaces it with that of its own Jaeger. */
export const DEFAULT_JAEGER_PAGE = `http://127.0.0.1:${JAEGER_PAGE_PORT}`;

const SERVICES = ['prometheus', 'grafana', 'jaeger'] as const;

interface ComposeService {
  readonly ports: readonly string[];
}

/** @throws StackError if the folder holds other files, or cannot be written */
export async function writeStack(stack: Stack): Promise<void> {
  const { folder } = stack;
  const files = new Map([
    [COMPOSE_FILE, `${MARK}\n${stringify(await buildComposeFile(stack), { aliasDuplicateObjects: false, lineWidth: 0 })}`],
    [join('prometheus', 'prometheus.yml'), stringify(await buildPrometheusConfig())],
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
    throw new StackError(`the stack was not written to ${folder}: ${errorMessage(error)}. Name a folder that you may write to`, {
      cause: error,
    });
  }
}

async function refuseForeign(folder: string): Promise<void> {
  const names = await readdir(folder).catch(() => []);
  const compose = await readFile(join(folder, COMPOSE_FILE), 'utf8').catch(() => '');
  if (names.length > 0 && !compose.includes(MARK))
    throw new StackError(`${folder} already has files that windtunnel stack did not write: name a new or empty folder`);
}

/** Takes the three services from docker-compose.yml, and gives them the stack's ports and folder. */
async function buildComposeFile({ ports }: Stack): Promise<object> {
  let text = (await readFile(join(PACKAGE_ROOT, 'docker-compose.yml'), 'utf8')).replaceAll('./dashboards/', './');
  for (const [program, [variable, usual]] of Object.entries(COMPOSE_PORTS))
    text = text.replaceAll(`\${${variable}:-${usual}}`, String(ports[program as keyof typeof ports]));
  const { services } = parse(text) as { services: Record<(typeof SERVICES)[number], ComposeService> };
  const adapt = (service: ComposeService): object => ({
    ...service,
    // The stack has only four ports, and scrapes no program of the host.
    ports: service.ports.filter((port) => !port.includes('$')),
    extra_hosts: undefined,
    restart: 'unless-stopped',
  });
  return {
    name: 'windtunnel-stack',
    services: Object.fromEntries(SERVICES.map((name) => [name, adapt(services[name])])),
    volumes: { prometheus: {} },
  };
}

/** Leaves out the targets and the alerts, which are those of the nodes in docker-compose.yml. */
async function buildPrometheusConfig(): Promise<object> {
  const text = await readFile(join(packageFolder('dashboards'), 'prometheus', 'prometheus.yml'), 'utf8');
  return { ...(parse(text) as object), scrape_configs: undefined, rule_files: undefined };
}
