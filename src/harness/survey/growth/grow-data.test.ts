import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { readSize } from '../testing/sizes.ts';
import { addFunctions, findBusyService, growData } from './grow-data.ts';

/** Each step of adding data takes a second. `later` is the reading after the first size. */
async function run({ later = {}, system: changes, ...plan } = {}) {
  const clock = new VirtualClock();
  clock.advance(500);
  const steps = [];
  const limitsMs = [];
  const system = {
    source: 'writes',
    async grow(size, limitMs) {
      limitsMs.push(limitMs);
      clock.advance(1_000);
      return size;
    },
    async measure(isProfiled, onProgress) {
      onProgress(isProfiled ? 'profiled' : 'plain');
      return readSize({ calls: { 'INSERT INTO orders': {} }, ...(limitsMs.length > 1 && later) });
    },
    ...changes,
  };
  const { routes: _, ...growth } = await growData(system, {
    budgetMs: 9_000,
    clock,
    onStep: (text) => steps.push(text),
    ...plan,
  });
  return { growth, steps, limitsMs };
}
const remedy = "Add a write to the load, or give a command that adds data: --grow-with 'api: npm run seed -- {size}'.";

test('the second size gets a quarter of the time that is left', async () => {
  const { growth, steps, limitsMs } = await run({ budgetMs: 3_000, system: { prepare: async () => {} } });
  expect([growth, limitsMs]).toStrictEqual([
    { source: 'writes', sizes: [10, 100, 1_000], missedSize: 10_000, durationMs: 3_000 },
    [3_000, 500, 1_000],
  ]);
  expect(steps.slice(0, 3)).toEqual([
    'sending the first iteration',
    'adding data up to size 10 (step 1, for at most 3.0s)',
    'measuring the routes at size 10, plain',
  ]);
});

test('given sizes get all the time', async () => {
  const { growth, steps, limitsMs } = await run({ sizes: [5, 10, 20] });
  expect([growth, limitsMs, steps[0]]).toStrictEqual([
    { source: 'writes', sizes: [5, 10, 20], durationMs: 3_000 },
    [9_000, 8_000, 7_000],
    'adding data up to size 5 (step 1 of 3)',
  ]);
});

test.for([
  [{}, undefined, [10, 100, 1_000, 10_000, 100_000]],
  [{ timeMs: 161 }, undefined, [10, 100, 500, 2_500, 12_500, 62_500]],
  [{ queries: 2_001 }, undefined, [10, 100, 200]],
  [{ bytes: 2 ** 23 }, undefined, [10, 100, 200]],
  [{ queries: 4_000 }, [1, 2, 4, 8], [1, 2, 4, 8]],
  [{ queries: 4_001 }, [1, 2, 4, 8], [1, 2, 4]],
])('the sizes after a rise to %j, with the plan %j', async ([later, sizes, expected]) => {
  expect((await run({ later, sizes })).growth.sizes).toEqual(expected);
});

const refuse = () => Promise.reject(new Error('refused'));
test.for([
  [{ system: { grow: refuse } }, { problem: 'refused', remedy, durationMs: 0 }],
  [{ system: { grow: refuse, source: 'command' } }, { problem: 'refused', durationMs: 0 }],
  [
    { system: { grow: async () => 10 }, sizes: [10, 20] },
    { problem: 'the data did not reach size 20 in time', durationMs: 0 },
  ],
  [{ system: { source: 'command' } }, { problem: "nothing shows that any route's data grew", remedy, durationMs: 5_000 }],
  [
    { budgetMs: 2_000 },
    {
      problem: '2.0s were enough for only 2 sizes of the data, and three are needed',
      remedy: 'Allow more time with --grow-for.',
      durationMs: 2_000,
    },
  ],
])('an experiment without an answer says why (%#)', async ([options, expected]) => {
  const { growth } = await run(options);
  expect({ problem: growth.problem, remedy: growth.remedy, durationMs: growth.durationMs }).toEqual(expected);
});

const withCpu = (shape, lastMs) => ({
  load: 'web',
  name: 'GET /a',
  series: [{ quantity: 'CPU time', service: 'api', shape, values: [1, 1, lastMs] }],
});

test('a service is worth a profile if its CPU time grows to 10 ms', () => {
  expect([withCpu('linear', 10), withCpu('linear', 9), withCpu('flat', 10), { series: [] }].map(findBusyService)).toEqual([
    'api',
    undefined,
    undefined,
    undefined,
  ]);
});

test.for([
  [
    { computing: ['db', 'api'].map((service) => ({ service, functions: [{ name: `${service}Loop` }] })) },
    { name: 'apiLoop', service: 'api' },
  ],
  [{ computing: [{ service: 'api' }] }, undefined],
  [{}, undefined],
  [undefined, undefined],
])('a profile at the largest size names the function of the busy service (%#)', async ([figures, hottest]) => {
  const routes = [withCpu('linear', 10), { load: 'web', name: 'GET /gone' }];
  const steps = [];
  const system = {
    grow: async () => {},
    async measure(isProfiled, onProgress) {
      onProgress(isProfiled ? 'profiled' : 'plain');
      return readSize({ figures });
    },
  };
  expect(await addFunctions({ routes, sizes: [10, 100] }, system, { onStep: (text) => steps.push(text) })).toEqual([
    { ...routes[0], hottest },
    routes[1],
  ]);
  expect(steps).toEqual([
    'adding data up to size 100 to a system with profilers',
    'profiling the routes at the largest size, profiled',
  ]);
});
