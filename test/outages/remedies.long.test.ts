// @module-tag nightly
// Proves the drivers' settings: `resilience` prints each for a service without it, and the same rows pass once the service has it.

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import { DRIVERS } from '../../src/harness/explore/resilience/advice/drivers.ts';
import { RESILIENCE_FILE, resilienceSchema } from '../../src/harness/result/documents/resilience.ts';
import { startProgram } from '../../src/runtime/program.ts';
import { chooseResultsFolder } from './matrices.ts';
import { type Form, requireInstallation } from './members.ts';

/** `onPackets` has the rows whose remedy says that it helps only against dropped packets. */
const PROOFS = [
  { service: 'pg', drivers: ['pg'], rows: ['silent', 'restart', 'read-only', 'table-lock'] },
  { service: 'ioredis', drivers: ['ioredis'], rows: ['silent', 'lost-response', 'read-only'] },
  { service: 'go-mysql', drivers: ['go-sql-driver/mysql'], rows: ['silent', 'read-only', 'table-lock'] },
  {
    service: 'sqlalchemy',
    drivers: ['SQLAlchemy', 'psycopg'],
    rows: ['idle-restart', 'read-only', 'table-lock'],
    onPackets: ['silent'],
  },
];
const results = chooseResultsFolder();

async function runRows(service: string, form: Form, rows: readonly string[]) {
  if (rows.length === 0) return [];
  const folder = join(results, `remedies-${service}-${form}`);
  const args = [
    'resilience',
    join(import.meta.dirname, 'remedies/remedies.scenario.ts'),
    '--results',
    folder,
    '--only',
    rows.join(),
  ];
  const env = { ...process.env, SERVICE: service, FORM: form, WINDTUNNEL_STACK: 'off', GITHUB_STEP_SUMMARY: '' };
  await startProgram([process.execPath, installed().program, ...args], { env, stdio: 'ignore' }).ended;
  return globSync(`${folder}/*/*/${RESILIENCE_FILE}`).flatMap(
    (file) => resilienceSchema.parse(JSON.parse(readFileSync(file, 'utf8'))).rows,
  );
}

test('every driver has a proof', () => {
  expect(PROOFS.flatMap(({ drivers }) => drivers).sort()).toEqual(DRIVERS.map(({ name }) => name).sort());
});

test.for(PROOFS)(
  'the printed settings fix $service',
  { timeout: 900_000 },
  async ({ service, drivers, rows, onPackets = [] }) => {
    requireInstallation();
    const broken = await runRows(service, 'broken', [...rows, ...onPackets]);
    const printed = broken.flatMap(({ weaknesses }) => weaknesses.map(({ remedy }) => remedy)).join('\n');
    for (const { settings } of DRIVERS.filter(({ name }) => drivers.includes(name)))
      for (const setting of Object.values(settings)) expect.soft(printed).toContain(setting);

    const fixed = [...(await runRows(service, 'fixed', rows)), ...(await runRows(`${service}-on-packets`, 'fixed', onPackets))];
    expect(fixed.map(({ id, outcome, problem }) => `${id} ${problem ?? outcome}`).sort()).toEqual(
      broken.map(({ id }) => `${id} passed`).sort(),
    );
  },
);
