// Finds the stack that `docker compose up` has started from Windtunnel's own docker-compose.yml.

import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { PACKAGE_ROOT } from '../../../runtime/package-files.ts';
import { answering, type Stack } from './stack.ts';

type Program = keyof Stack['ports'];

/** The variables by which docker-compose.yml publishes the stack's ports, and their defaults. */
export const COMPOSE_PORTS: Readonly<Record<Program, readonly [variable: string, port: number]>> = {
  grafana: ['WINDTUNNEL_GRAFANA_PORT', 3_000],
  prometheus: ['WINDTUNNEL_PROMETHEUS_PORT', 9_090],
  jaeger: ['WINDTUNNEL_JAEGER_PORT', 16_686],
  otlp: ['WINDTUNNEL_OTLP_HTTP_PORT', 4_318],
};
/** The port at which that stack's Prometheus scrapes a harness. */
export const SCRAPED_PORT = 7_409;
const CONNECT_TIMEOUT_MS = 500;

/** Returns the ports that Compose would publish. Like Compose, it prefers the environment to the file .env. */
export async function describeCheckoutStack(environment: NodeJS.ProcessEnv): Promise<Stack> {
  const variables = { ...parseEnv(await readFile(join(PACKAGE_ROOT, '.env'), 'utf8').catch(() => '')), ...environment };
  const ports = Object.entries(COMPOSE_PORTS).map(([program, [variable, usual]]) => {
    const port = Number(variables[variable]);
    return [program, Number.isInteger(port) && port > 0 && port < 65_536 ? port : usual];
  });
  return { folder: PACKAGE_ROOT, ports: Object.fromEntries(ports) as Stack['ports'] };
}

/** Whether the stack's own Prometheus responds. A plain connection comes first, because `fetch` is slow to load. */
export async function isUp(stack: Stack): Promise<boolean> {
  const socket = connect(stack.ports.prometheus, '127.0.0.1');
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
  return (await answering(stack)).prometheus;
}
