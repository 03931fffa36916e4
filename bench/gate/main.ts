// `npm run bench:gate -- [--busy] [--counts-only] [CHANGE...]`: measures how long the gate needs to name a regression of a compose project.
// `npm run bench:gate -- plans`: measures the time that the plans of 200 statements add.
// `npm run bench:gate -- --beside PROGRAM [FORM...]`: compares the time for a harmless change with that of another bin/windtunnel.js.
// The shop takes its PostgreSQL client from the examples, so run `npm ci --prefix examples` first.

import { rmSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { listGates, readGate } from '../../src/harness/gate/gate-files.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { EXIT } from '../../src/runtime/exit-code.ts';
import { windtunnelProgram } from '../../src/runtime/package-files.ts';
import { startProgram } from '../../src/runtime/program.ts';
import { measureBeside } from './beside.ts';
import { copyShop, POSTGRES_CLIENT } from './copy-shop.ts';
import { measurePlans } from './plans.ts';
import { buildAndEdit, commitShop, type Edit } from './shop-repository.ts';
import { isMeasured } from '../../src/harness/result/documents/rows.ts';

interface Change {
  readonly edit?: Edit;
  /** Matches the id of the expected finding, followed by its first cause. */
  readonly finding?: RegExp;
  /** Whether the change is made to the shop with ten orders, and gated with --grow. */
  readonly needsData?: boolean;
  /** The goal on two cores. */
  readonly goalMs?: number;
}

const LOOP = "for (const { id } of orders) await query('SELECT * FROM items WHERE order_id = $1', id);";
const CHANGES: Readonly<Record<string, Change>> = {
  'n-plus-one': {
    edit: ['api.mjs', 'return orders', `${LOOP} return orders`],
    finding: /orders statements .*FROM items/,
    goalMs: 60_000,
  },
  response: { edit: ['api.mjs', 'length: 50', 'length: 500'], finding: /products response bytes/, goalMs: 60_000 },
  index: { edit: ['schema.sql', 'CREATE INDEX', '--'], finding: /index of customers .*FROM customers/, goalMs: 180_000 },
  none: {},
  'grown-loop': {
    needsData: true,
    edit: ['api.mjs', '[...new Set(emails)]', 'emails.filter((email, at) => emails.indexOf(email) === at)'],
    finding: /export growth of CPU time of api .*listCustomers/,
    goalMs: 180_000,
  },
  'grown-index': {
    needsData: true,
    edit: ['schema.sql', 'CREATE INDEX', '--'],
    finding: /mine growth of CPU time of db .*lower\(email\)/,
    goalMs: 180_000,
  },
  'grown-none': { needsData: true },
};

/** Returns a line with the figures. The repository of a wrong gate is kept. */
async function measure(name: string, change: Change, flags: readonly string[]): Promise<string> {
  const { finding, goalMs } = change;
  const cwd = copyShop(join(import.meta.dirname, change.needsData === true ? 'small-shop' : 'shop'), [POSTGRES_CLIENT]);
  await commitShop(cwd);
  const results = join(cwd, 'results');
  const args = ['gate', 'compose.yaml', '--script', 'load.js', '--base', 'HEAD', '--all', '--results', results, ...flags];
  if (change.needsData === true) args.push('--grow');
  const buildStartMs = systemClock.now();
  await using cleanup = new AsyncDisposableStack();
  await buildAndEdit(cwd, change.edit, cleanup);
  const startMs = systemClock.now();
  const { code } = await startProgram([process.execPath, windtunnelProgram(), ...args], {
    cwd,
    stdio: ['ignore', process.stderr, 'inherit'],
  }).ended;
  const tookMs = systemClock.now() - startMs;
  const [path] = await listGates(results);
  const { subjects, setUpSeconds = 0 } = path === undefined ? { subjects: [] } : await readGate(path);
  const isNamed = subjects.some(
    (row) => isMeasured(row) && row.verdict === 'slower' && finding?.test(`${row.id} ${row.causes?.[0]?.name ?? row.reason}`),
  );
  if (finding === undefined ? code !== EXIT.passed : !isNamed) {
    process.exitCode = 1;
    return `${name}: wrong result with exit code ${code}, see ${cwd}`;
  }
  rmSync(dirname(cwd), { recursive: true, force: true });
  const goal = goalMs === undefined ? '' : ` (goal: named within ${formatDuration(goalMs)})`;
  const counts = `counts after ${formatDuration(1_000 * setUpSeconds)}`;
  return `${name}: builds took ${formatDuration(startMs - buildStartMs)}; then ${counts}, exit code ${code} after ${formatDuration(tookMs)}${goal}, load average ${loadavg()[0]?.toFixed(1)}`;
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { beside: { type: 'string' }, busy: { type: 'boolean' }, 'counts-only': { type: 'boolean' } },
});
if (values.busy === true)
  for (let core = 0; core < availableParallelism(); core++) new Worker('for (;;);', { eval: true }).unref();
const flags = values['counts-only'] === true ? ['--counts-only'] : [];
const usual = [...Object.keys(CHANGES), 'plans'];
if (values.beside !== undefined) await measureBeside(values.beside, positionals);
else
  for (const name of positionals.length > 0 ? positionals : usual) {
    const change = CHANGES[name];
    if (!usual.includes(name)) throw new Error(`the change must be one of ${usual.join(', ')}, not '${name}'`);
    process.stdout.write(`${await (change === undefined ? measurePlans() : measure(name, change, flags))}\n`);
  }
