// Sends a marked secret through the exits that the end-to-end tests of `run` do not reach.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { Project } from '../harness/benchmarks/micro/testing/project.ts';
import { withoutRows } from '../harness/explore/resilience/questions.ts';
import { concludeGate } from '../harness/gate/gate-verdict.ts';
import { leaveUncounted } from '../harness/gate/subjects/scenarios/counts/late-routes.ts';
import { nameRoute } from '../harness/gate/subjects/scenarios/counts/count-questions.ts';
import { withoutCounts } from '../harness/gate/subjects/scenarios/scenario-rows.ts';
import { DetailLog } from '../harness/load/statistics/files/detail-log.ts';
import { createProgress } from '../harness/report/text/progress.ts';
import { sampleServiceGate } from '../harness/report/text/testing/sample-gate.ts';
import { RESILIENCE_VERSION } from '../harness/result/documents/resilience.ts';
import { startChildRun } from '../harness/run/child-run.ts';
import { excerpt, safeLine } from '../runtime/plain-text.ts';
import { rememberSecrets } from '../runtime/secrets.ts';
import { VirtualClock } from '../runtime/virtual-clock.ts';
import { saveResult } from '../harness/explore/resilience/command/write-reports.ts';

const SECRET = 'ZQmarked-4711';
// The short secret is also a verdict and an answer.
beforeEach(() => rememberSecrets([SECRET, 'failed']));

test('a secret is hidden before its text is cut or put on one line', () => {
  expect(excerpt(`got ${SECRET} twice`, 9, '…')).toBe('got *** t…');
  expect(safeLine(`got\n${SECRET} twice`, 10)).toBe('got *** t…');
});

test.each([true, false])('a note hides the start of a secret at its end; on a terminal: %s', (isTTY) => {
  const written: string[] = [];
  const stream = { isTTY, write: (text: string) => written.push(text) };
  createProgress({ stream, clock: new VirtualClock(), colour: false }).note(`got ${SECRET.slice(0, -2)}`);
  expect(written).toEqual(['got ***\n']);
});

test('a gate has no secret, keeps its enums, and accepts a gap by the id that it shows', () => {
  const causes = [{ kind: 'statement', name: `select ${SECRET}`, service: 'db', unit: 'calls', base: 0, head: 9 } as const];
  const counted = { route: `GET /${SECRET}`, quantity: 'calls', requests: 3, limit: 2 } as const;
  const [, count] = sampleServiceGate().subjects;
  const subjects = [withoutCounts('shop', 'failed', SECRET), { ...count, part: counted.route, causes, counted }];
  const open = { ...leaveUncounted({ name: nameRoute('shop', { load: 'a', name: counted.route }) }), reason: SECRET };
  const gaps = [{ benchmark: 'shop a: GET /***', reason: 'rare', unanswered: true } as const];
  const gate = concludeGate({ ...sampleServiceGate(), command: ['gate', SECRET], subjects }, { answers: [open], gaps });
  expect(JSON.stringify(gate)).not.toContain('ZQ');
  expect(gate.subjects).toMatchObject([{ verdict: 'failed', reason: '***' }, { counted: { quantity: 'calls' } }]);
  expect(gate.questions).toContainEqual(expect.objectContaining({ name: 'shop a: GET /***', accepted: 'rare' }));
});

test('details.json has no secret', async () => {
  using project = new Project();
  const call = { from: 'api', to: 'db', startMs: 0 };
  const recorded = { nowMs: 0, calls: [{ ...call, protocol: 'grpc', route: SECRET }], statements: [{ ...call, name: SECRET }] };
  const log = new DetailLog(undefined, () => 0, { calls: () => Promise.resolve(recorded) } as never);
  const message = `${' '.repeat(195)}${SECRET}`;
  log.ended({ load: 'a', operation: SECRET, outcome: 'fail', code: SECRET, message, sentMs: 0, atMs: 1 } as never);
  log.sampled({ load: 'a', kind: 'check', name: SECRET, value: 1, atMs: 1 });
  await log.write(project.folder);
  expect(readFileSync(join(project.folder, 'details.json'), 'utf8').match(/\*\*\*|ZQ/g)).toEqual(Array(6).fill('***'));
});

test('resilience.json and its page have no secret', async () => {
  using project = new Project();
  const heading = { schema: 'windtunnel-resilience', schemaVersion: RESILIENCE_VERSION, status: 'complete' } as const;
  const times = { startedAt: '2026-01-01T00:00:00.000Z', elapsedMs: 1, timeoutMs: 1, recoveryMs: 1 };
  const matrix = withoutRows({ problem: `got ${SECRET}`, notes: [SECRET] });
  await saveResult({ ...heading, ...times, ...matrix, id: 'a', scenario: 'shop', exitCode: 96 }, project.folder);
  for (const name of ['resilience.json', 'report.html'])
    expect(readFileSync(join(project.folder, name), 'utf8')).not.toContain(SECRET);
});

test.each([
  ['return { notes: [secret] }', { result: { notes: ['***'] } }],
  ['throw new Error(secret)', { problem: '***' }],
])('a child hides a secret that its parent does not know: %s', async (ending, expected) => {
  using project = new Project();
  const file = join(project.folder, 'child.mjs');
  writeFileSync(
    file,
    `import { serveOrder } from '${new URL('../harness/run/serve-order.ts', import.meta.url).href}';
    import { rememberSecrets } from '${new URL('../runtime/secrets.ts', import.meta.url).href}';
    await serveOrder((secret) => { rememberSecrets([secret]); console.error(secret); ${ending}; });`,
  );
  const child = startChildRun({ command: [process.execPath, file], order: 'ZQchild-0815', stdout: 'ignore', stderr: 'capture' });
  expect(await child.outcome).toMatchObject({ ...expected, output: '***\n' });
});
