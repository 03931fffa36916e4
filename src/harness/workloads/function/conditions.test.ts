import { expect, onTestFinished, test } from 'vitest';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer } from '../testing/servers.ts';
import type { FlowContext } from './inputs.ts';

/** Runs a flow that catches every error. */
async function runCatching(flow: (context: FlowContext) => unknown, httpEndpoints: string[] = []) {
  const { as, samples } = await flowOf((context) => (async () => flow(context))().catch(() => {}), { httpEndpoints });
  return { answer: await as(), samples: samples.filter(({ kind }) => kind === 'check' || kind === 'rate') };
}

const refused = (words: string) => ({
  answer: { outcome: 'info', code: 'INVALID_CHECK', message: expect.stringContaining(words) as string },
  samples: [],
});

test.each<[unknown, string]>([
  [() => false, 'a function: call it'],
  [Promise.resolve(false), 'a promise: await it'],
  [{ 'in stock': () => false }, 'an object of conditions: call'],
  [{ id: 5, paid: Promise.resolve(false) }, 'an object of conditions: call'],
  [{ paid: false, shipped: true }, 'an object of conditions: call'],
  [[true, false], 'an array of conditions'],
  [[1, () => false], 'an array of conditions'],
  [{}, 'an empty object'],
  [[], 'write list.length > 0'],
  [new Response('', { status: 500 }), 'a response: write a condition'],
])('check and rate refuse %o, also if the flow catches that', async (value, words) => {
  for (const kind of ['check', 'rate'] as const)
    expect(await runCatching((context) => context[kind]('item', value))).toMatchObject(refused(words));
});

test("a response of http is no condition, and k6's form is refused with ours", async () => {
  const server = await httpServer((_, response) => response.end('a'));
  onTestFinished(() => server.close());
  const run = (flow: (context: FlowContext) => unknown) => runCatching(flow, [server.address]);
  expect(await run(async ({ http, check }) => check('ok', await http.get('/')))).toMatchObject(refused('not a response'));
  expect(await run(async ({ http, check }) => check('ok', await http.stream('/')))).toMatchObject(refused('not a response'));
  expect(await run(async ({ http, check }) => check((await http.get('/')) as never, { ok: () => false }))).toMatchObject(
    refused("write check('status is 200', response.status === 200)"),
  );
  // The connection calls onEvent, and an earlier iteration has opened it.
  const { as } = await flowOf(
    ({ http, check, iteration }) => http.stream('/', { onEvent: () => void check('ok', iteration === 0 || []) }).catch(() => {}),
    { httpEndpoints: [server.address] },
  );
  expect([await as(), await as()]).toMatchObject([{ outcome: 'ok' }, { code: 'INVALID_CHECK' }]);
});

test('other objects count as true, with a note on those that were never false', async () => {
  const items = [{ id: 0, isNew: true }];
  const { as, samples, notes } = await flowOf(({ check, rate, iteration }) => {
    check(
      'found',
      items.find(({ id }) => id === iteration),
    );
    check('matches', /a/.exec('a'));
    check('item', items[0]);
    rate('dated', new Date(0));
    return Promise.resolve();
  });
  expect([await as(), await as()]).toEqual([{ outcome: 'ok' }, { outcome: 'ok' }]);
  expect(samples.map(({ value }) => value)).toEqual([1, 1, 1, 1, 0, 1, 1, 1]);
  expect(notes()).toEqual([
    expect.stringMatching(/^the check 'item' of loads\.a was given an object, which always counts as true, and was never false/),
    expect.stringMatching(/^the rate 'dated'/),
  ]);
});
