import { expect, test } from 'vitest';
import { effectOf } from '../observe/ledger/testing/timed-ledger.ts';
import { exitOf } from '../report/text/verdict/exit.ts';
import { AFTER, countedScenario, CRASH } from './testing/counted-scenario.ts';
import { decideInWords } from './testing/sentences.ts';

function withWork({ effect, pass, hasFault = false, ...counts }, more = {}) {
  const balanced = { expected: 10, done: 10, missing: 0, unsure: 0, twice: 0, surplus: 0, failed: 0, isActive: false };
  const entries = [{ effect: effectOf({ name: 'INSERT a' }, effect), ...balanced, ...counts }];
  const tries = [{ ok: 50 }, { in: AFTER, ok: 50 }];
  const ledger = { entries, unsteady: [], accepted: 10, waitedMs: 30_000, pass };
  return { ...countedScenario({ tries, faults: hasFault ? [CRASH] : [] }), ledger, ...more };
}
const logsError = { logPatterns: [{ member: 'worker', level: 'error', example: 'Error: no stock', count: 2, lastMs: 5 }] };
const verified = { checks: [{ checker: 'verify', hook: 'verify', verdict: 'valid' }] };
const readsCalls = { configuration: { readCalls: true, faults: [{ kind: 'crash' }] } };
const stopped = { casualties: [{ member: 'db', what: 'ended', atMs: 5_500, reason: '', lastLines: [], excused: true }] };

test('lost and repeated work fail the run', () => {
  const scenario = withWork({ missing: 2, twice: 1, hasFault: true });
  expect(decideInWords(scenario)).toEqual([
    expect.stringMatching(/^99 `worker` has not done 2 of 10 writes for `POST \/a`, 30.0s after the load\. .*drainTimeout/),
    expect.stringMatching(/^99 `worker` has done 1 of 10 writes for `POST \/a` twice/),
  ]);
  expect(exitOf({ status: 'complete', microbenchmarks: [], scenarios: [scenario] }).code).toBe(99);
});

test.for([
  ['all is done', { hasFault: true }, logsError, []],
  ['writes got errors, and are missing', { missing: 2, failed: 2 }, {}, [99]],
  ['the worker logged an error, and writes are missing', { missing: 2 }, logsError, [99]],
  ['writes are missing without any error, as after a debounce', { missing: 2 }, {}, []],
  ['the worker still works', { missing: 2, failed: 2, isActive: true }, {}, []],
  ['a retry may still come', { missing: 2, failed: 2 }, { configuration: { backgroundWork: { drainTimeout: 60_000 } } }, []],
  ['the ratio is a guess', { missing: 2, failed: 2, effect: { isShared: true } }, {}, []],
  ['the ledger is that of the survey', { missing: 2, hasFault: true, pass: 'survey' }, {}, []],
  ['the worker still works after a fault', { missing: 2, isActive: true, hasFault: true }, {}, [96]],
  ['it still works after a fault, and verify holds', { missing: 2, isActive: true, hasFault: true }, verified, []],
  ['the timed pass could not read the calls that it wanted', { hasFault: true, pass: 'survey' }, readsCalls, [96]],
  ['it could not read them, and verify holds', { hasFault: true, pass: 'survey' }, { ...readsCalls, ...verified }, []],
  ['it could not read them, and the work is debounced', { missing: 2, hasFault: true, pass: 'survey' }, readsCalls, []],
  ['a member may stay down', { missing: 2, hasFault: true }, stopped, []],
  ['some requests cause more writes than others', { twice: 2 }, {}, []],
  ['verify holds, but a row was added twice', { twice: 2, hasFault: true }, verified, [99]],
  ['verify holds, and a service was called twice', { twice: 2, hasFault: true, effect: { to: 'mail' } }, verified, []],
  ['a service was called twice', { twice: 2, hasFault: true, effect: { to: 'mail' } }, {}, [99]],
])('the verdict if %s', ([, work, more, codes]) => {
  expect(decideInWords(withWork(work, more)).map((text) => Number.parseInt(text))).toEqual(codes);
});

const lacking = { from: 'worker', name: 'POST /receipts', count: 49, isActive: false };

test.for<[string, object, object[], RegExp[]]>([
  ['every write has a whole ratio', {}, [], []],
  ['a write has none', {}, [lacking], [/^96 the faults may have lost .* 49 times for 10 requests\. .*--passes both/]],
  ['such a write goes on', {}, [{ ...lacking, isActive: true }], [/^96 /]],
  ['a backlog hides the ratio', { missing: 2, isActive: true, effect: { isAssumed: true } }, [], [/^96 .*still working/]],
  ['a write of several routes falls short', { missing: 2, effect: { isShared: true } }, [], [/^96 .*seems to lack 2 writes/]],
])('the verdict on one pass with faults, if %s', ([, counts, unsteady, sentences]) => {
  const scenario = withWork({ ...counts, hasFault: true });
  const ledger = { ...scenario.ledger, unsteady, onlyUnderFaults: true };
  expect(decideInWords({ ...scenario, ledger })).toEqual(sentences.map((each) => expect.stringMatching(each)));
});

test('an error that a worker logs after the load counts too', () => {
  const scenario = withWork({ missing: 2 });
  expect(decideInWords({ ...scenario, ledger: { ...scenario.ledger, loggedErrors: ['worker'] } })).toEqual([
    expect.stringMatching(/^99 /),
  ]);
});

test.for<[string, { hasFault?: boolean; [count: string]: unknown }, object, RegExp[]]>([
  ['some got errors', { failed: 8 }, {}, [/^96 `worker` may have lost work: .* 42 times for 50 requests, and it failed 8 times/]],
  ['the worker logged an error', {}, logsError, [/^96 .* and the worker logged an error/]],
  ['another service logged an error', { from: 'mailer' }, logsError, []],
  ['there was no error', {}, {}, []],
  ['they go on', { failed: 8, isActive: true }, {}, []],
  ['verify holds', { failed: 8 }, verified, []],
  ['a fault explains the errors', { failed: 8, hasFault: true }, {}, []],
  ['the scenario lists other effects', { failed: 8 }, { configuration: { backgroundWork: { effects: [effectOf()] } } }, []],
])('the verdict on writes without a steady ratio, if %s', ([, { hasFault, ...counts }, more, sentences]) => {
  const unsteady = [{ from: 'worker', name: 'POST /receipts', count: 42, isActive: false, ...counts }];
  const scenario = withWork({ hasFault }, { ledger: { entries: [], unsteady, accepted: 50 }, ...more });
  expect(decideInWords(scenario)).toEqual(sentences.map((each) => expect.stringMatching(each)));
});
