import { describe, expect, test } from 'vitest';
import { type Hunt, huntSchema } from '../../result/documents/hunt.ts';
import { type Removal, removeOne, withLessEvidence } from '../../verdict/testing/remove-evidence.ts';
import { answerHunt, judgeHunt, planHunt } from './questions.ts';
import type { Outcome } from './outcome.ts';
import { endOf, type Plan, type SearchSpace } from './plan.ts';
import { failing, searchSpaceFor, huntModel, type Model, createHuntTarget } from './testing/model.ts';
import { huntText } from './text.ts';

const real = searchSpaceFor(createHuntTarget());
/** Validating thousands of plans would take seconds. draw.test.ts does it for some. */
const space = { ...real, problem: () => undefined };
const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);
const exitCodeOf = (hunt: Hunt) => judgeHunt(hunt).code;
const renderHunt = (hunt: Parameters<typeof huntText>[0]) => huntText(hunt, undefined, { colour: false, width: 140 });

const pausesLeader = ({ faults, sizes }: Plan) =>
  (sizes['votes'] ?? 0) >= 2 &&
  faults.some(({ fault, durationMs }) => fault.kind === 'pause' && fault.target === 'leader' && durationMs >= 2_000);
const crashesInPartition = ({ faults }: Plan) =>
  faults.some(
    (first) =>
      first.fault.kind === 'partition' &&
      faults.some((second) => second.fault.kind === 'crash' && second.atMs > first.atMs && second.atMs < endOf(first)),
  );
const bug =
  (isTriggered: (plan: Plan) => boolean, chance = 1): Model =>
  (plan, random) =>
    isTriggered(plan) && random.chance(chance) ? failing() : {};

describe('a bug', () => {
  test('that one fault always triggers is shrunk to that fault, little time and few users', async () => {
    for (const seed of SEEDS) {
      const { hunt, smallest } = await huntModel(space, bug(pausesLeader), { seed });
      expect(smallest).toMatchObject({ sizes: { votes: 2 }, faults: [{ fault: { kind: 'pause', target: 'leader' } }] });
      expect(smallest?.faults[0]?.durationMs).toBeLessThan(4_000);
      expect(smallest?.durationMs).toBeLessThan(11_000);
      expect(hunt.failure).toMatchObject({ shrinking: 'complete', repeats: { failed: 5, runs: 5, invalid: 0 } });
      expect(exitCodeOf(huntSchema.parse(hunt))).toBe(95);
    }
  });

  test('that needs two faults at once keeps both', async () => {
    for (const seed of SEEDS) {
      const { smallest } = await huntModel(space, bug(crashesInPartition), { seed, budgetMs: 10 * 3_600_000 });
      expect(smallest?.faults.map(({ fault }) => fault.kind)).toEqual(['partition', 'crash']);
    }
  });

  test('that shows in 4 of 10 runs is still shrunk, and its rate is told without bias', async () => {
    // The count below belongs to these seeds and kinds. Over 400 seeds, about 86 % shrink to one fault, with all kinds too.
    const onRequests = ['dead-connections', 'error-status', 'lost-response'];
    const fewer = { ...space, choices: space.choices.filter(({ kind }) => !onRequests.includes(kind)) };
    const hunts = await Promise.all(SEEDS.map((seed) => huntModel(fewer, bug(pausesLeader, 0.4), { seed, repeats: 20 })));
    expect(hunts.every(({ smallest }) => smallest && pausesLeader(smallest))).toBe(true);
    expect(hunts.filter(({ smallest }) => smallest?.faults.length === 1).length).toBeGreaterThanOrEqual(18);
    const failed = hunts.reduce((sum, { hunt }) => sum + (hunt.failure?.repeats.failed ?? 0), 0);
    expect(Math.abs(failed / 400 - 0.4)).toBeLessThan(0.07);
  });

  test('is seldom shrunk to a load at which it hardly shows', async () => {
    const model: Model = (plan, random) => (random.chance((plan.sizes['votes'] ?? 0) >= 8 ? 1 : 0.1) ? failing() : {});
    const hunts = await Promise.all(SEEDS.map((seed) => huntModel(space, model, { seed })));
    expect(hunts.filter(({ smallest }) => smallest?.sizes['votes'] === 8).length).toBeGreaterThanOrEqual(16);
  });

  test('that needs no fault is left with none', async () => {
    const { smallest } = await huntModel(real, () => failing());
    expect(smallest).toMatchObject({ faults: [], sizes: { votes: 1 }, durationMs: 6_000 });
  });

  test('is not exchanged for another one, which is named', async () => {
    const model: Model = (plan, _, number) =>
      number === 1 || plan.faults.length > 1 ? failing() : { ...failing('duplicated'), folder: `try-${number}` };
    const { hunt, smallest } = await huntModel(space, model);
    expect(smallest?.faults).toHaveLength(2);
    expect(renderHunt(hunt)).toMatch(/also seen {2}duplicated \(try-\d+\)/);
  });

  test('counts on a machine so busy that no other try does, and the rate says so', async () => {
    const model: Model = (plan, _, number) => (pausesLeader(plan) && number % 2 === 0 ? failing() : { doubts: ['late'] });
    const { hunt } = await huntModel(space, model);
    expect(renderHunt(hunt)).toMatch(/failed in (\d) of \1 runs; \d more had no finding, but were INVALID/);
  });
});

test('a seed repeats a hunt, and another seed does not', async () => {
  const [first, again, other] = await Promise.all([1, 1, 2].map((seed) => huntModel(space, bug(pausesLeader, 0.5), { seed })));
  expect(again).toEqual(first);
  expect(other?.hunt.tries[0]?.planned).not.toEqual(first?.hunt.tries[0]?.planned);
});

describe('a hunt that finds nothing', () => {
  const crashes = [{ kind: 'crash', target: 'leader', proven: true }];

  test('ends with its budget, and sums up only the valid tries', async () => {
    const model: Model = (_plan, _random, number) => ({
      faults: crashes,
      doubts: number > 6 ? [`late by ${number}ms: use more`] : [],
    });
    const { hunt } = await huntModel(space, model, { budgetMs: 400_000 });
    expect(exitCodeOf(hunt)).toBe(0);
    expect(renderHunt(hunt)).toMatchInlineSnapshot(`
      "
      hunt of model, seed 1, 6m40s

        nothing found in 6 runs

        the search: 6 of 10 tries counted, with 6 proven faults and 600 checked operations
          crash  6

        4 tries found nothing, but were INVALID and do not count:
          4 like: late by 7ms: use more

        Judged: 1 of 1 search, 1 of 1 fault kind.
      "
    `);
  });

  test('does not pass if no try was valid', async () => {
    const { hunt } = await huntModel(space, () => ({ doubts: ['late'] }), { budgetMs: 100_000 });
    expect([exitCodeOf(hunt), hunt.tries.length]).toEqual([96, 3]);
  });

  const gaveUp: Partial<Outcome> = { doubts: ['answers of set is undecided'], undecided: 'other' };

  test('does not pass if the checker gives up after some faults, however many other tries pass', async () => {
    const { hunt } = await huntModel(space, (plan) => (pausesLeader(plan) ? gaveUp : {}));
    const open = hunt.tries.filter(({ outcome }) => outcome === 'invalid');
    expect(open.length).toBeLessThan(hunt.tries.length / 2);
    expect(exitCodeOf(huntSchema.parse(hunt))).toBe(96);
    expect(renderHunt(hunt)).toContain(`try ${open[0]?.number} has no verdict, and no other try of its faults had one: answers`);
    const [first, ...others] = Map.groupBy(open, ({ seed }) => seed).values();
    expect([first?.length, new Set(others.map(({ length }) => length))]).toEqual([3, new Set([1])]);
  });

  test.for<[string, Partial<Outcome>, number]>([
    ['passes', {}, 0],
    ['fails', failing(), 95],
  ])('plays the faults of an undecided try again, also beyond its budget, and that try %s', async ([, again, code]) => {
    const { hunt } = await huntModel(space, (_plan, _random, number) => (number === 1 ? gaveUp : again), { budgetMs: 1 });
    expect(hunt.tries[1]).toMatchObject({ stage: 'search', planned: hunt.tries[0]?.planned, durationMs: 40_000 });
    expect(exitCodeOf(hunt)).toBe(code);
  });

  test('lets the load last longer if it ended before the system was back', async () => {
    const model: Model = ({ durationMs }) => (durationMs < 100_000 ? { doubts: ['too soon'], undecided: 'recovery' } : {});
    const { hunt } = await huntModel(real, model, { budgetMs: 1 });
    expect([exitCodeOf(hunt), hunt.tries.map(({ durationMs }) => durationMs)]).toEqual([0, [40_000, 80_000, 160_000]]);
  });

  const withoutFaults = { ...space, choices: [] };
  const unproven = crashes.map((fault) => ({ ...fault, proven: false }));
  const provesOnlyIfInvalid: Model = (_plan, _random, number) => (number === 1 ? { doubts: ['late'] } : { faults: [] });

  test.for<[string, number, SearchSpace, Model, string]>([
    ['proven faults and no check', 0, space, () => ({ checked: 0 }), 'No response was checked'],
    ['checks and no possible fault', 0, withoutFaults, () => ({}), 'nothing found in 3 runs'],
    ['no check and no possible fault', 96, withoutFaults, () => ({ checked: 0 }), 'undecided: no fault was injected'],
    ['skipped faults', 96, space, () => ({ faults: [], checked: 0 }), 'undecided: no fault had'],
    ['checks and faults without an effect', 96, space, () => ({ faults: unproven }), 'undecided: no fault had'],
    ['proven faults only in an invalid try', 96, space, provesOnlyIfInvalid, 'undecided: no fault had'],
  ])('with %s ends with %i', async ([, code, searched, model, words]) => {
    const { hunt } = await huntModel(searched, model, { budgetMs: 100_000 });
    expect([exitCodeOf(hunt), renderHunt(hunt)]).toEqual([code, expect.stringContaining(words)]);
  });

  test.for([
    [['usual', 'crash'], 0, 'nothing found'],
    [['crash', 'pause'], 96, 'undecided: no pause had an observed effect'],
  ] as const)('and proves only crashes ends for --faults %j with %i', async ([kinds, code, words]) => {
    const { hunt } = await huntModel(space, () => ({ faults: crashes }), { budgetMs: 100_000, kinds });
    expect([exitCodeOf(hunt), renderHunt(hunt)]).toEqual([code, expect.stringContaining(words)]);
  });

  test('gives up a kind that never has an effect', async () => {
    const model: Model = ({ faults }) => ({
      faults: faults.map(({ fault: { kind } }) => ({ kind, target: 'somebody', proven: kind !== 'power-failure' })),
    });
    const { hunt } = await huntModel(space, model);
    expect(hunt.notDrawn).toMatchObject([{ kind: 'power-failure' }]);
    expect(hunt.tries.filter(({ faults }) => faults.some(({ proven }) => !proven)).length).toBeLessThanOrEqual(4);
  });

  test('gives up a scenario that does not start', async () => {
    const { hunt } = await huntModel(space, () => ({ isBroken: true, doubts: ['db ended\n  no license'] }));
    expect([exitCodeOf(hunt), hunt.tries.length]).toEqual([1, 3]);
    expect(renderHunt(hunt)).toContain('the scenario cannot be run: db ended\n    no license');
  });
});

test.for([
  ['before', () => ({}), 105],
  ['after', () => failing(), 95],
] as const)('Ctrl-C %s a failure keeps what there is', async ([, model, code]) => {
  const stop = new AbortController();
  const onTry = ({ tries }: { tries: unknown[] }) => void (tries.length === 2 && stop.abort());
  const { hunt } = await huntModel(space, model, { signal: stop.signal, onTry });
  expect([hunt.status, hunt.tries.length, exitCodeOf(hunt)]).toEqual(['interrupted', 2, code]);
  expect(hunt.failure?.smallest).toBe(code === 95 ? 2 : undefined);
});

test('a try that Ctrl-C cut short is called interrupted, and is not among the INVALID ones', async () => {
  const stop = new AbortController();
  const model: Model = (_plan, _random, number) => {
    if (number === 2) stop.abort();
    return { doubts: [number === 2 ? 'interrupted before the end' : 'late'] };
  };
  const { hunt } = await huntModel(space, model, { signal: stop.signal });
  expect(renderHunt(hunt)).toContain(
    '  1 try found nothing, but was INVALID and does not count:\n    late\n\n  try 2 was interrupted, and does not count\n',
  );
});

test('without time to shrink, the first failure is repeated as it is', async () => {
  const { hunt } = await huntModel(space, () => failing(), { shrinkMs: 0, repeats: 2 });
  expect(hunt.tries.map(({ stage }) => stage)).toEqual(['search', 'repeat', 'repeat']);
  expect(renderHunt(hunt)).toContain('it may shrink further');
});

test('the summary leaves out a fault that was skipped', async () => {
  const skipsFirst: Model = ({ faults }) => ({
    ...failing(),
    missed: faults.slice(0, 1).map(({ fault, atMs }) => ({ kind: fault.kind, atMs: atMs + 3, why: 'skipped' })),
  });
  const { hunt } = await huntModel(space, skipsFirst, { seed: 1, shrinkMs: 0, repeats: 0 });
  const planned = hunt.tries[0]?.planned ?? [];
  expect(planned.map(({ missed }) => missed).slice(0, 2)).toEqual(['skipped', undefined]);
  expect(renderHunt(hunt).match(/^ +at \S+ for /gm)).toHaveLength(planned.length - 1);
});

const REMOVALS: Record<string, Removal<Hunt>> = {
  'the failure': (hunt) => delete hunt.failure,
  'a try that did not fail': (hunt, random) =>
    (hunt.tries = hunt.tries.filter(({ outcome }) => outcome === 'failed' || random.chance(0.7))),
  findings: ({ tries }, random) => tries.map(({ findings }) => removeOne(findings, random)),
  faults: ({ tries }, random) => tries.map(({ faults }) => removeOne(faults, random)),
  checks: ({ tries }) => tries.map((each) => (each.checked = 0)),
};

test.for<[string, number, Model, string[]]>([
  ['found a bug', 95, (_plan, _random, number) => (number === 3 ? failing() : {}), []],
  ['had no valid try', 96, () => ({ doubts: ['late'] }), []],
  ['missed a named kind', 96, () => ({}), ['wipe']],
])('a hunt that %s never passes with less evidence', async ([, code, model, kinds]) => {
  const { hunt: whole } = await huntModel(space, model, { budgetMs: 200_000, shrinkMs: 0, repeats: 0, kinds });
  expect(exitCodeOf(whole)).toBe(code);
  for (const [hunt, removed] of withLessEvidence(whole, REMOVALS))
    expect(exitCodeOf({ ...hunt, questions: answerHunt(hunt, planHunt(kinds)) }), removed).not.toBe(0);
});
