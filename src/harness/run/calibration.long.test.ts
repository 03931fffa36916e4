// Calibrates the checked workloads. A sound server is never accused, however awkward it is, and a planted bug is always found.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { known } from '../../runtime/assert.ts';
import { systemClock } from '../../runtime/clock.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { nightly } from '../../runtime/testing/nightly.ts';
import { describeReason } from '../report/text/verdict/reason-sentences.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { loadScenarios } from '../scenario/discover.ts';
import { external } from '../scenario/scenario.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { withOverrides } from '../scenario/validate.ts';
import { type Bug, calibrationServer, type Habit, HABITS } from '../testing/calibration/server.ts';
import { decide, isWarning } from '../verdict/decide.ts';
import { workloadKinds } from '../workloads/registry.ts';
import { runScenario } from './run.ts';

const KINDS = workloadKinds.all().flatMap(({ kind, checked }) => (checked === undefined ? [] : [kind]));

/** Changes to the options of the workloads, by kind. A kind without an entry does not run. */
type Changes = Readonly<Record<string, object>>;

const everyKind = (options: object = {}): Changes => Object.fromEntries(KINDS.map((kind) => [kind, options]));

/** The promises that a server can keep if it shows writes late. A counter has no such promise. */
const { counter: _, ...WEAK }: Changes = {
  ...everyKind(),
  ...Object.fromEntries(
    ['registers', 'set', 'append', 'transactions', 'bank'].map((kind) => [kind, { consistency: 'serializable' }]),
  ),
  queue: { consistency: 'exactly-once' },
};

async function run(
  habit: Habit,
  bug: Bug | undefined,
  changes: Changes,
  more: Partial<ValidScenario> = {},
): Promise<ScenarioResult> {
  await using cleanup = new AsyncDisposableStack();
  const server = cleanup.adopt(await calibrationServer(habit, bug), (started) => started.close());
  const folder = cleanup.adopt(makeTemporaryFolder('test'), (path) => rmSync(path, { recursive: true }));
  const [written] = await loadScenarios([join(import.meta.dirname, '../testing/calibration/calibration.scenario.ts')], '.');
  const scenario = withOverrides(known(written, 'the scenario'), { system: external({ httpEndpoints: [server.address] }) });
  const loads = Object.entries(changes).map(([kind, options]) => {
    const load = known(scenario.loads[kind], `the calibration has a load for ${kind}`);
    // Overlapping operations can explain a read that is stale by one change, so that bug gets a single user.
    return [kind, { ...load, ...(bug === 'stale' && { vus: 1 }), workload: { ...load.workload, ...options } }];
  });
  const options = { folder, seed: 1, clock: systemClock, signal: new AbortController().signal, onStep() {}, onProgress() {} };
  return await runScenario({ ...scenario, loads: Object.fromEntries(loads), ...more }, options);
}

function kindsThatAre(verdict: string, { checks }: ScenarioResult): string[] {
  return KINDS.filter((kind) => checks.some((check) => check.workload === kind && check.verdict === verdict));
}

const failuresOf = (result: ScenarioResult) => decide(result).filter((reason) => !isWarning(reason));
const sentencesOf = (result: ScenarioResult) => failuresOf(result).map((reason) => describeReason(reason, result));

const DAILY_HABITS: readonly Habit[] = ['slow-to-show', 'dropping-sessions'];

describe.concurrent('a sound server', { timeout: 300_000 }, () => {
  test.for([
    ...DAILY_HABITS.map((habit) => ({ habit, generators: 1 })),
    { habit: 'not-empty', generators: 2 } as const,
    ...nightly(...HABITS.filter((habit) => !DAILY_HABITS.includes(habit)).map((habit) => ({ habit, generators: 1 }))),
    ...nightly(...HABITS.map((habit) => ({ habit, generators: 3 }))),
  ])('that is $habit passes with $generators generators', async ({ habit, generators }) => {
    const changes = habit === 'slow-to-show' ? WEAK : everyKind();
    const result = await run(habit, undefined, changes, { generators });
    // A dequeue without a response may have taken an element, so the queue may stay undecided.
    const mayLose = habit === 'dropping-sessions' || habit === 'timing-out';
    expect(
      sentencesOf(result).filter((text) => !(mayLose && text?.includes('dequeues that got no response may have taken them'))),
    ).toEqual([]);
    expect(result.checks.filter(({ verdict }) => verdict === 'violated')).toEqual([]);
    expect([...kindsThatAre('valid', result), ...kindsThatAre('unknown', result)].sort()).toEqual(Object.keys(changes).sort());
    expect(result.totals.info > 0).toBe(mayLose);
  });

  test('is not said to keep a set linearizable that was read only at the end', async () => {
    const result = await run('slow-to-show', undefined, { set: { consistency: undefined } });
    expect(result.checks).toMatchObject([{ checker: 'acknowledged-writes', verdict: 'valid', counts: { acknowledged: 150 } }]);
  });
});

describe.concurrent('a planted bug', () => {
  test.for<Habit>(['not-empty', ...nightly(...HABITS.filter((habit) => habit !== 'not-empty'))])(
    'that forgets changes is found once by every workload, on a server that is %s',
    { timeout: 300_000 },
    async (habit) => {
      // Under a weak promise, a register may miss a lost write.
      const { registers: _registers, ...weak } = WEAK;
      const changes = habit === 'slow-to-show' ? weak : everyKind(habit === 'slow-to-connect' ? {} : { convergeWithin: 200 });
      const result = await run(habit, 'forgets', changes);
      expect(kindsThatAre('violated', result).sort()).toEqual(Object.keys(changes).sort());
      expect(failuresOf(result)[0]?.exitCode).toBe(EXIT.violated);
      const ofSet = result.checks.filter(({ workload, verdict }) => workload === 'set' && verdict === 'violated');
      expect(ofSet).toMatchObject([{ checker: 'acknowledged-writes', symptoms: ['lost'] }]);
    },
  );

  test('that reads stale data is found by every workload that promises fresh reads', async () => {
    const kinds = ['registers', 'set', 'append', 'transactions', 'bank', 'counter'];
    const result = await run('plain', 'stale', Object.fromEntries(kinds.map((kind) => [kind, { convergeWithin: 200 }])));
    expect(kindsThatAre('violated', result).sort()).toEqual(kinds.sort());
    // The stale reads of the load are a violation of their own, beside the last element, which never shows.
    expect(result.checks).toContainEqual(expect.objectContaining({ checker: 'set', verdict: 'violated' }));
  });

  test('that applies what it has refused is found, with the errors on which that rests', async () => {
    const { checks } = await run('plain', 'misleads', { set: { consistency: undefined } });
    expect(checks.map(({ reason }) => reason)).toEqual([
      expect.stringMatching(
        /^6 phantom .*; this is a violation only if 6 errors \(HTTP_429\) can be counted as certainly not applied/,
      ),
    ]);
  });
});
