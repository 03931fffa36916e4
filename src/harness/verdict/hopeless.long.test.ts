// Runs every kind of workload against every kind of hopeless system, with the default rules. No such run may pass.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { EXIT, ExpectedError } from '../../runtime/exit-code.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { nightly } from '../../runtime/testing/nightly.ts';
import { exitOf } from '../report/text/verdict/exit.ts';
import { runScenario } from '../run/run.ts';
import { loadScenarios } from '../scenario/discover.ts';
import { external } from '../scenario/scenario.ts';
import { withOverrides } from '../scenario/validate.ts';
import { startHopelessSystem } from '../testing/hopeless/servers.ts';
import { EXIT_CODES, type Flaw, FLAWS, READS_NOTHING_BACK } from '../testing/hopeless/table.ts';
import { workloadKinds } from '../workloads/registry.ts';

/** CI runs one cell of each flaw that needs no timeout. */
const SAMPLE = new Set(['grpc fails everything', 'counter keeps nothing', 'mix dies']);

async function run(kind: string, flaw: Flaw | undefined) {
  using system = await startHopelessSystem(flaw);
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(makeTemporaryFolder('test'), (path) => rmSync(path, { recursive: true }));
  const [written] = await loadScenarios([join(import.meta.dirname, '../testing/hopeless/hopeless.scenario.ts')], '.');
  const { httpEndpoints } = system;
  const endpoints = [kind === 'sql' ? system.sqlEndpoint : system.grpcEndpoint];
  const scenario = withOverrides(written, { system: external({ endpoints, httpEndpoints }) });
  // An operation on a silent or dead system may take a whole timeout. A working one must not cause any on a busy machine.
  const iterations = { 'never responds': 6, dies: 75 }[flaw] ?? 150;
  const operationTimeoutMs = flaw === undefined || flaw === 'keeps nothing' ? 120_000 : scenario.operationTimeoutMs;
  const loads = { [kind]: { ...scenario.loads[kind], iterations } };
  const options = { folder, seed: 1, clock: systemClock, signal: new AbortController().signal, onStep() {}, onProgress() {} };
  try {
    const result = await runScenario({ ...scenario, loads, operationTimeoutMs }, options);
    return exitOf({ status: 'complete', microbenchmarks: [], scenarios: [result] });
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    return { code: error.exitCode, reasons: [error.message] };
  }
}

const cells = Object.entries(EXIT_CODES).flatMap(([kind, row]) =>
  FLAWS.flatMap((flaw) => (row[flaw] === READS_NOTHING_BACK ? [] : [{ kind, flaw, expected: row[flaw] }])),
);

test('the table has a row for each registered workload, and each checked one must notice lost data', () => {
  const rows = Object.entries(EXIT_CODES).map(([kind, row]) => [kind, row['keeps nothing'] !== READS_NOTHING_BACK]);
  const kinds = workloadKinds.all().map(({ kind, checked }) => [kind, checked !== undefined]);
  expect(Object.fromEntries(rows)).toEqual(Object.fromEntries(kinds));
});

describe.concurrent('with the default rules', { timeout: 600_000 }, () => {
  test.for(cells.flatMap((cell) => (SAMPLE.has(`${cell.kind} ${cell.flaw}`) ? cell : nightly(cell))))(
    '$kind against a system that $flaw ends with $expected',
    async ({ kind, flaw, expected }) => {
      const { code, reasons } = await run(kind, flaw);
      expect(code, reasons.join('\n')).toBe(expected);
    },
  );

  // Otherwise a mistake in a load or a server could explain its whole row.
  test.for(Object.keys(EXIT_CODES))('%s passes against the same system without a flaw', { tags: 'nightly' }, async (kind) => {
    expect(await run(kind, undefined)).toEqual({ code: EXIT.passed, reasons: [] });
  });
});
