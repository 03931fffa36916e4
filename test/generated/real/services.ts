// Lists the services that a project's own code plays, and describes them as a compose file.

import { join } from 'node:path';
import { PACKAGE_ROOT } from '../../../src/runtime/package-files.ts';
import type { Instruction } from '../model/interpreter.ts';
import type { Program } from '../model/program.ts';
import { POSTGRES_FLAGS } from './postgres.ts';

/** test/drivers/install puts the drivers here. */
export const DRIVERS = join(PACKAGE_ROOT, 'test/drivers');
export const PYTHON = join(DRIVERS, '.build/python/bin/python');
const CONTAINER_PORT = 8080;

export interface ServicePlan {
  readonly name: string;
  readonly role: 'api' | 'callee' | 'worker' | 'scheduler' | 'mailer';
  readonly listens: boolean;
  /** The database and the queue, by the variable that gets each address. */
  readonly needs: Readonly<Record<string, string>>;
  readonly callees: readonly string[];
}

/** The API comes last, so that it gets the load. */
export function planServices({ services, routes, endpoints }: Pick<Program, 'services' | 'routes' | 'endpoints'>): ServicePlan[] {
  const db = { DB: services.db };
  const dbAndQueue = services.queue === undefined ? db : { ...db, QUEUE: services.queue };
  const plans: ServicePlan[] = [];
  for (const [name, own] of Map.groupBy(endpoints, ({ service }) => service))
    plans.push({ name, role: 'callee', listens: true, needs: db, callees: listCallees(own) });
  const needs = { worker: dbAndQueue, scheduler: db, mailer: {} };
  for (const role of ['worker', 'scheduler', 'mailer'] as const) {
    const name = services[role];
    if (name !== undefined) plans.push({ name, role, listens: false, needs: needs[role], callees: [] });
  }
  return [...plans, { name: services.api, role: 'api', listens: true, needs: dbAndQueue, callees: listCallees(routes) }];
}

function listCallees(routes: readonly { readonly work: readonly Instruction[] }[]): string[] {
  const endpoints = routes.flatMap(({ work }) => work).flatMap((step) => (step.kind === 'call' ? step.endpoints : []));
  return [...new Set(endpoints.map(({ service }) => service))];
}

export function describeComposeFile(db: string, services: readonly ServicePlan[], hasTests = false): object {
  const describe = ({ role, listens, callees }: ServicePlan): object => ({
    image: 'node:26-bookworm-slim',
    working_dir: '/app',
    command: ['node', 'service.js', role],
    volumes: ['.:/app:ro', `${DRIVERS}/node_modules:/drivers/node_modules:ro`, 'events:/events'],
    environment: {
      DB: `${db}:5432`,
      CALLEES: JSON.stringify(Object.fromEntries(callees.map((name) => [name, `${name}:${CONTAINER_PORT}`]))),
      DRIVERS: '/drivers',
      EVENTS: '/events/all',
      ...(listens && { HOST: '0.0.0.0', PORT: CONTAINER_PORT }),
    },
    depends_on: role === 'mailer' ? [] : [db, ...callees],
    ...(listens && { expose: [CONTAINER_PORT] }),
    ...(hasTests && role === 'api' && { ports: [`3000:${CONTAINER_PORT}`] }),
  });
  const database = {
    image: 'postgres:15',
    ...(hasTests && { ports: ['5432:5432'] }),
    command: ['postgres', ...POSTGRES_FLAGS],
    environment: { POSTGRES_PASSWORD: 'local-only' },
    volumes: ['./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro', 'events:/events'],
  };
  return {
    services: { [db]: database, ...Object.fromEntries(services.map((service) => [service.name, describe(service)])) },
    volumes: { events: {} },
  };
}
