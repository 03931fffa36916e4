import { expect, test } from 'vitest';
import { effectOf } from '../observe/ledger/testing/timed-ledger.ts';
import { countedScenario } from '../verdict/testing/counted-scenario.ts';
import { judgeSurveyPass } from './pass-failures.ts';

test.for<[string, object, object, unknown[]]>([
  ['fails the run', { ok: 50 }, {}, [expect.stringMatching(/^in the survey, `worker` has not done 2 of 10 writes/)]],
  ['does not if the short load was too high', { ok: 30, failed: 20 }, {}, []],
  ['does not if an outside server was blocked', { ok: 50 }, { outside: {} }, []],
])('work that is lost in the survey %s', ([, tries, more, reasons]) => {
  const entry = { effect: effectOf(), expected: 10, done: 8, missing: 2, twice: 0, failed: 2, isActive: false };
  const ledger = { entries: [entry], unsteady: [], waitedMs: 30_000 };
  const { failures } = judgeSurveyPass({ ...countedScenario({ tries: [tries] }), ledger, ...more });
  expect(failures.map(({ reason }) => reason)).toEqual(reasons);
});

test('work that may be lost in the survey leaves the run undecided', () => {
  const unsteady = [{ from: 'worker', name: 'POST /receipts', count: 42, failed: 8, isActive: false }];
  const { failures } = judgeSurveyPass({
    ...countedScenario({ tries: [{ ok: 50 }] }),
    ledger: { entries: [], unsteady, accepted: 50 },
  });
  expect(failures).toMatchObject([
    { exitCode: 96, reason: expect.stringMatching(/^in the survey, `worker` may have lost work/) },
  ]);
});
