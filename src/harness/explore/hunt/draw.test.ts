import { expect, test } from 'vitest';
import { aimsAtLeader } from '../../faults/scheduling/begin-fault.ts';
import { containers, etcd, external, processes, reference } from '../../scenario/scenario.ts';
import { choicesFor } from './choices.ts';
import { drawPlan } from './draw.ts';
import { variantOf } from './search-space.ts';
import { endOf, type SearchSpace, type Plan } from './plan.ts';
import { smallerPlans } from './smaller.ts';
import { searchSpaceFor, createHuntTarget, VOTES } from './testing/model.ts';

const plansOf = (space: SearchSpace, count = 300) => Array.from({ length: count }, (_, at) => drawPlan(space, 7, at + 1));
const faultsOf = (plans: Plan[]) => plans.flatMap(({ faults }) => faults.map(({ fault }) => fault));
const kindsOf = (plans: Plan[]) => [...new Set(faultsOf(plans).map(({ kind }) => kind))].sort();
const pairsOf = (plans: Plan[]) =>
  plans.flatMap(({ faults }) =>
    faults.flatMap((first, at) =>
      faults.slice(at + 1, at + 2).map((second) => ({ first, second, gapMs: second.atMs - endOf(first) })),
    ),
  );
const role = async () => 'leader' as const;

test.for([
  ['one member', processes({ db: { command: ['db'] } })],
  [
    'two services with leaders',
    processes({ db: { count: 5, command: ['db'], role }, queue: { count: 2, command: ['q'], role } }),
  ],
  [
    'a private network',
    processes({ db: { count: 3, command: ['db'], role }, api: { command: ['api'] } }, { network: 'private' }),
  ],
  ['etcd', etcd()],
  ['the reference cluster', reference({ nodes: 5 })],
] as const)('what is drawn for %s, and each step from it, is a valid scenario', ([, system]) => {
  const space = searchSpaceFor(createHuntTarget({ system }), { majorities: true });
  const plans = plansOf(space, 15);
  const smaller = plans.slice(0, 2).flatMap((plan) => smallerPlans(plan, space, 5_000).map((step) => step.plan));
  expect([...plans, ...smaller].flatMap((plan) => space.problem(plan) ?? [])).toEqual([]);
  expect(plans.filter(({ faults }) => faults.length === 0)).toEqual([]);
});

test('unasked, no data is destroyed, and no two members are dead at once', () => {
  const plans = plansOf(searchSpaceFor(createHuntTarget()));
  expect(kindsOf(plans).join(' ')).toBe(
    'bandwidth crash dead-connections error-status hold latency loss lost-response partition pause power-failure reset restart slow-close slow-disk stutter',
  );
  expect(faultsOf(plans).filter(({ target }) => target === 'all' || target === 'majority')).toEqual([]);
  const kills = ({ fault }: Plan['faults'][number]) => ['crash', 'restart', 'power-failure'].includes(fault.kind);
  expect(pairsOf(plans).filter(({ first, second, gapMs }) => gapMs < 0 && kills(first) && kills(second))).toEqual([]);
});

test('tries differ in their kinds, and aim at leaders, recoveries and each other', () => {
  const plans = plansOf(searchSpaceFor(createHuntTarget()));
  const pairs = pairsOf(plans);
  expect(Math.max(...plans.map((plan) => kindsOf([plan]).length))).toBe(3);
  expect(faultsOf(plans).filter(aimsAtLeader).length / faultsOf(plans).length).toBeGreaterThan(0.5);
  expect(pairs.filter(({ gapMs }) => gapMs < 0).length / pairs.length).toBeGreaterThan(0.08);
  expect(pairs.filter(({ gapMs }) => gapMs > 0 && gapMs <= 1_500).length / pairs.length).toBeGreaterThan(0.15);
});

test('a wipe that is asked for comes once in a try, on one member, and far from other faults', () => {
  const plans = plansOf(searchSpaceFor(createHuntTarget(), { kinds: ['wipe', 'crash'], majorities: true }));
  const wipes = plans.map((plan) => faultsOf([plan]).filter(({ kind }) => kind === 'wipe'));
  expect(Math.max(...wipes.map(({ length }) => length))).toBe(1);
  expect(wipes.flat().filter(({ target }) => target === 'all' || target === 'majority')).toEqual([]);
  expect(faultsOf(plans).map(({ target }) => target)).toContain('majority');
  const near = pairsOf(plans).filter(({ gapMs }) => gapMs < 3_000);
  expect(near.filter(({ first, second }) => [first, second].some(({ fault }) => fault.kind === 'wipe'))).toEqual([]);
});

test('a nemesis says which faults are drawn, and how long they last', () => {
  const mix = [
    { kind: 'pause', target: 'db-2' },
    { kind: 'latency', target: 'leader', delay: '7ms' },
  ];
  const space = searchSpaceFor(createHuntTarget({ nemesis: { mix, every: '5s', lasts: ['1s', '2s'] } }));
  const plans = plansOf(space, 12);
  expect(new Set(plans.flatMap(({ faults }) => faults.map(({ written }) => JSON.stringify(written))))).toEqual(
    new Set(mix.map((each) => JSON.stringify(each))),
  );
  expect(Math.max(...plans.flatMap(({ faults }) => faults.map(({ durationMs }) => durationMs)))).toBeLessThanOrEqual(2_000);
  expect(plans.flatMap((plan) => space.problem(plan) ?? [])).toEqual([]);
});

test("the first try has the scenario's own faults, and its wipe is drawn in no other", () => {
  const faults = [{ kind: 'wipe', target: 'db-1', at: '5s', duration: '1s' }];
  const target = createHuntTarget({ faults });
  const plans = plansOf(searchSpaceFor(target), 40);
  expect(variantOf(target, plans[0] as Plan)).toMatchObject({ faults, loads: { votes: {} } });
  expect(kindsOf(plans.filter((_, at) => at % 4 !== 0))).not.toContain('wipe');
});

test('a system without faults gets only other seeds', () => {
  const plans = plansOf(searchSpaceFor(createHuntTarget({ system: external({ httpEndpoints: ['127.0.0.1:1'] }) })), 5);
  expect([faultsOf(plans).length, new Set(plans.map(({ seed }) => seed)).size]).toEqual([0, 5]);
});

test.for([
  ['crsh', "not 'crsh'; did you mean 'crash'?"],
  ['clock-skew', '--faults: clock-skew is not available with processes'],
  ['join', '--faults: join cannot be drawn for this system'],
] as const)('--faults %s is refused', ([kind, message]) => {
  expect(() => searchSpaceFor(createHuntTarget(), { kinds: [kind] })).toThrow(message);
});

test('loads of every shape are stretched and scaled', () => {
  const stages = [{ target: 40, duration: '20s' }];
  const loads = {
    open: { executor: 'constant-arrival-rate', rate: 100, duration: '20s', preAllocatedVUs: 8, workload: VOTES },
    late: { executor: 'ramping-vus', startTime: '20s', stages, workload: VOTES },
    counted: { executor: 'shared-iterations', vus: 4, iterations: 10, workload: VOTES },
  };
  const target = createHuntTarget({ loads });
  const plan = { seed: 1, durationMs: 10_000, sizes: { open: 25, late: 10, counted: 4 }, faults: [] };
  expect(variantOf(target, plan).loads).toEqual({
    open: { duration: '5s', rate: 25, preAllocatedVUs: 2, maxVUs: 76 },
    late: { startTime: '5s', startVUs: 1, stages: [{ target: 10, duration: '5s' }] },
    counted: { executor: 'constant-vus', duration: '10s' },
  });
  expect(searchSpaceFor(target).problem(plan)).toBeUndefined();
});

test('no fault on a leader is drawn for a service without `role`', () => {
  const faults = faultsOf(
    plansOf(searchSpaceFor(createHuntTarget({ system: processes({ db: { count: 3, command: ['db'] } }) }))),
  );
  expect(faults.map(({ kind }) => kind)).toContain('partition');
  expect(faults.filter(aimsAtLeader)).toEqual([]);
});

test("a try does not allow the wrong responses that a request's check finds", () => {
  const target = createHuntTarget({
    loads: {
      pages: { executor: 'constant-vus', vus: 1, duration: '30s', workload: { kind: 'http', url: '/', check: () => true } },
    },
    thresholds: { response_time: ['p(99)<5'] },
  });
  const space = searchSpaceFor(target);
  const plan = drawPlan(space, 7, 1);
  expect(space.problem(plan)).toBeUndefined();
  expect(variantOf(target, plan).thresholds).toEqual({
    operations_failed: ['rate<1'],
    'errors{load:pages,code:CHECK_FAILED}': ['rate<0.01'],
  });
});

test('faults on requests are drawn by default', () => {
  const target = createHuntTarget({ system: processes({ pay: { command: ['pay'] }, api: { command: ['api'] } }) });
  const space = { ...searchSpaceFor(target), choices: choicesFor(target, { majorities: false }) };
  const plans = plansOf(space);
  expect(kindsOf(plans)).toEqual(expect.arrayContaining(['dead-connections', 'error-status', 'lost-response']));
  expect(plans.slice(0, 30).flatMap((plan) => space.problem(plan) ?? [])).toEqual([]);
});

test.for([
  ['partition', undefined, 'both'],
  ['partition', 'combined', 'combined'],
  ['crash', 'both', 'combined'],
])('a try with a %s of three containers, whose scenario has the passes %s, gets %s', ([kind, passes, expected]) => {
  const image = { image: 'shop', port: 80 };
  const workload = { kind: 'http', url: '/orders', service: 'api' };
  const target = createHuntTarget({
    system: containers({ api: image, queue: image, worker: image }),
    loads: { orders: { executor: 'constant-vus', vus: 1, duration: '40s', workload } },
    passes,
  });
  const [plan] = plansOf(searchSpaceFor(target, { kinds: [kind] }), 1);
  expect(variantOf(target, plan).passes).toBe(expected);
});
