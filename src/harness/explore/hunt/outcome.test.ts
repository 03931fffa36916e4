import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { exitOf } from '../../report/text/verdict/exit.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { AFTER, countedScenario, CRASH, type Tries } from '../../verdict/testing/counted-scenario.ts';
import { blamesSystem } from '../../verdict/blame.ts';
import { REASON_KINDS, withReason } from '../../verdict/testing/every-reason.ts';
import { outcomeOf } from './outcome.ts';

function outcomeWith(changes: Partial<ScenarioResult>) {
  const scenarios = [{ ...(sampleRun().scenarios[1] as ScenarioResult), ...changes }];
  const exit = exitOf({ status: 'complete', microbenchmarks: [], scenarios });
  return outcomeOf({ scenarios, exit }, [{ id: 'db-2', service: 'db', hasRoles: false }]);
}
const kindsWith = (changes: Partial<ScenarioResult>) => outcomeWith(changes).findings.map(({ kind }) => kind);
const check = { checker: 'answers', workload: 'set', verdict: 'violated' as const, operations: 9, durationMs: 1, counts: {} };
const casualty = { member: 'db-2', what: 'ended' as const, atMs: 5, reason: 'db-2 ended', lastLines: [], excused: false };

test('an INVALID run counts as nothing, unless it has a violation', () => {
  expect(outcomeWith({})).toMatchObject({ findings: [], doubts: [] });
  expect(outcomeWith({ invalid: ['late'] })).toMatchObject({ findings: [], doubts: ['late'] });
  expect(outcomeWith({ invalid: ['late'], invalidKinds: ['lateness'], checks: [check] })).toMatchObject({
    findings: [{ kind: 'answers of set' }],
    doubts: [],
  });
});

test('a try is undecided for any doubt but a fault without an effect', () => {
  const crashed = (tries: Tries[], loadEnd = 20) =>
    countedScenario({ tries: [{ ok: 50 }, ...tries], faults: [CRASH], loadEnd, thresholds: { operations_failed: 'rate<1' } });
  const recovered = crashed([{ in: AFTER, ok: 50 }]);
  const faults = recovered.faults.map((fault) => ({ ...fault, proof: { ...fault.proof, proven: false } }));
  const checks = [{ ...check, verdict: 'unknown' as const }];
  expect(outcomeWith({ checks })).toMatchObject({ doubts: ['answers of set is undecided'], undecided: 'other' });
  expect(outcomeWith({ ...recovered, faults, checks }).undecided).toBe('other');
  expect(outcomeWith({ ...recovered, invalid: ['the final read failed'] }).undecided).toBe('other');
  expect(outcomeWith(crashed([{ in: [6, 7], failed: 20 }], 7)).undecided).toBe('recovery');
  for (const decided of [
    recovered,
    { ...recovered, faults },
    { ...recovered, faults: [], invalid: ['every fault was skipped'] },
    { ...recovered, faults: [...recovered.faults, ...faults], invalid: ['no effect'], invalidKinds: ['unproven-fault' as const] },
    { ...recovered, checks: [...checks, check] },
  ])
    expect(outcomeWith(decided).undecided).toBeUndefined();
});

test('operations count as checked by a checker, a hook, the check of a request, or the checks of a flow', () => {
  const checkedWith = (changes: Partial<ScenarioResult>, ...tries: Tries[]) =>
    outcomeWith({
      ...countedScenario({ tries: [{ ok: 50 }, ...tries] }),
      checks: [],
      checked: { operations: 0, of: 50, succeeded: 0 },
      ...changes,
    }).checked;
  expect(checkedWith({})).toBe(0);
  expect(checkedWith({ checked: { operations: 20, of: 50, succeeded: 20 } })).toBe(20);
  for (const hook of ['verify', 'teardown'] as const)
    expect(checkedWith({ checks: [{ ...check, verdict: 'valid', hook }] })).toBe(50);
  expect(checkedWith({ configuration: { loads: { a: { workload: { isChecked: true } } } } })).toBe(50);
  expect(checkedWith({}, { kind: 'check', name: 'paid', ok: 30 }, { kind: 'check', name: 'sent', ok: 10 })).toBe(30);
});

test('each symptom that the checker names is a kind of its own', () => {
  expect(kindsWith({ checks: [{ ...check, symptoms: ['lost'], counts: { lost: 1, duplicated: 2 } }] })).toEqual([
    'answers of set: lost',
  ]);
  expect(kindsWith({ checks: [{ ...check, symptoms: ['G-single-item', 'G2-item'] }] })).toEqual([
    'answers of set: G-single-item',
    'answers of set: G2-item',
  ]);
});

test('an operation that does not recover, and a check that fails, are findings', () => {
  const kindsOf = (...tries: Tries[]) =>
    kindsWith(countedScenario({ tries: [{ ok: 50 }, ...tries], faults: [CRASH], thresholds: { operations_failed: 'rate<1' } }));
  const recovered = { in: AFTER, ok: 50 };
  expect(kindsOf({ in: CRASH, failed: 50 }, recovered)).toEqual([]);
  expect(kindsOf({ in: AFTER, failed: 50 })).toEqual(['the load a does not recover']);
  expect(kindsOf(recovered, { name: 'buy', failed: 9 })).toEqual(['`buy` keeps failing']);
  expect(kindsOf(recovered, { kind: 'check', ok: 5, failed: 5 })).toEqual(['a check of a flow fails']);
});

test('a dead member is a finding after the violations, unless it is excused or Ctrl-C may have hit it', () => {
  expect(kindsWith({ casualties: [casualty], checks: [check] })).toEqual(['answers of set', 'a member of db ends by itself']);
  expect(kindsWith({ casualties: [{ ...casualty, excused: true }] })).toEqual([]);
  expect(kindsWith({ casualties: [casualty], status: 'interrupted' })).toEqual([]);
});

test('a try with a late generator counts', () => {
  expect(outcomeWith({ invalid: ['late'], invalidKinds: ['lateness'], lateness: ['late'] }).doubts).toEqual([]);
  expect(outcomeWith({ invalid: ['late', 'no links'], invalidKinds: ['lateness', 'other'], lateness: ['late'] }).doubts).toEqual([
    'no links',
  ]);
});

test('a stuck lock, users that wait for ever and wrong responses are findings', () => {
  const kindsOf = (...tries: Tries[]) =>
    kindsWith(countedScenario({ tries: [{ ok: 50 }, ...tries], faults: [CRASH], thresholds: { operations_failed: 'rate<1' } }));
  expect(kindsOf({ in: AFTER, refused: 50, code: 'lock-held' })).toEqual(['the load a makes no progress']);
  expect(kindsOf({ in: [6, 7], failed: 2, code: 'cut-off', takesMs: 14_000 })).toEqual(['the load a does not recover']);
  const wrong = {
    metric: 'errors{load:a,code:CHECK_FAILED}',
    threshold: 'rate<0.01',
    observed: 0.6,
    passed: false,
    aborted: false,
  };
  expect(kindsWith({ thresholds: [wrong] })).toEqual(['the check of a response fails']);
});

test.for(REASON_KINDS)('a try whose run fails for %s does not pass', (kind) => {
  const random = new Random(1).fork(kind);
  for (let draw = 0; draw < 10; draw++) {
    const fields = withReason(kind, 'a', random);
    const scenarios = [{ ...countedScenario({ tries: [{ ok: 50 }], faults: [CRASH] }), ...fields }];
    const { findings, doubts } = outcomeOf({ scenarios, exit: sampleRun().exit }, []);
    expect(findings.length + doubts.length, JSON.stringify(fields.reasons)).toBeGreaterThan(0);
    const isAllowed = ['threshold', 'load-without-success', 'failed'].includes(kind);
    if (!isAllowed && fields.reasons?.every((reason) => blamesSystem(reason) && reason.exitCode === 99))
      expect(findings).not.toEqual([]);
  }
});

test('a failed teardown is a finding, and a failed generator is none', () => {
  const failed = { status: 'failed', statusReason: 'teardown failed: orders are missing' } as const;
  expect(outcomeWith({ ...failed, failedTeardown: failed.statusReason }).findings).toEqual([
    { kind: 'teardown fails', what: 'failure', reason: expect.stringContaining('orders are missing') },
  ]);
  expect(kindsWith(failed)).toEqual([]);
});
