// Counts the statements of single requests without Windtunnel: under `docker compose up`, in the database's own log.

import { join } from 'node:path';
import { assert } from '../../src/runtime/assert.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { runProgram } from '../../src/runtime/program.ts';
import { poll } from '../../src/runtime/wait.ts';
import type { App } from './apps.ts';

/** The first request fills caches, and a timer can only add statements. So the lowest count of these repeats is the route's. */
const REPEATS = 4;

const DATABASES = {
  postgres: { client: ['psql', '-U', 'app', '-c'], statement: /LOG: {2}(?:statement|execute [^:]*): \s*(.*)/g },
  mariadb: { client: ['mariadb', '-e'], statement: /\d+ (?:Query|Execute)\t\s*(.*)/g },
};

/** The statements that the survey does not count: those that control a transaction or a session, and pings. */
const NOT_COUNTED = /^(begin|start transaction|commit|rollback|savepoint|release|set |show |select @@)|^(;|select 1;?)?$/i;

/** Returns the statements of one request of each route. */
export async function readLoggedStatements(app: App): Promise<Record<string, string[]>> {
  const { name, port, database, authorization, routes } = app;
  const project = ['--project-name', `apps-${name}-${process.pid}`, '--file', join(import.meta.dirname, name, 'compose.yaml')];
  const compose = (...args: string[]): Promise<string> => runProgram(['docker', 'compose', ...project, ...args]);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => void (await compose('down', '--volumes', '--timeout', '0')));
  await compose('up', '--wait');

  const { client, statement } = DATABASES[database];
  const container = (await compose('ps', '--quiet', 'db')).trim();
  const mark = (): Promise<string> => runProgram(['docker', 'exec', container, ...client, "select 'next request'"]);
  // The repeats of a route follow each other, because a cache may be short-lived. Gitea keeps its settings for one second.
  const sent = Object.entries(routes).flatMap((route) => Array.from({ length: REPEATS }, () => route));
  await mark();
  for (const [, path] of sent) {
    const response = await fetch(`http://localhost:${port}${path}`, {
      headers: authorization === undefined ? {} : { authorization },
      redirect: 'manual',
    });
    await response.arrayBuffer();
    assert(response.ok, `${path} responds with ${response.status}`);
    await mark();
  }
  const parts = await poll(systemClock, { intervalMs: 200 }, async () => {
    const between = (await compose('logs', '--no-log-prefix', 'db')).split(/^.*'next request'.*$/m).slice(1, -1);
    return between.length === sent.length ? between : undefined;
  });
  const logged = sent.map(([route], at): [string, string[]] => [
    route,
    [...(parts?.[at] ?? '').matchAll(statement)].map(([, text = '']) => text).filter((text) => !NOT_COUNTED.test(text)),
  ]);
  return Object.fromEntries(logged.toSorted(([, a], [, b]) => b.length - a.length));
}
