// `verify` through the command line. The server's own books say whether a rule holds.

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LONG_TIMEOUT, scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { openServer } from '../../../src/harness/k6/testing/run-script.ts';
import { EXIT } from '../../../src/runtime/exit-code.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';

const folder = scenarioFolder('rules');

async function run(origin: string, options: string) {
  const file = folder.writeOwn(`system: { kind: 'external', httpEndpoints: ['${new URL(origin).host}'] },
    warmup: '0s', operationTimeout: '${LONG_TIMEOUT}', ${options}`);
  const running = folder.start(['run', file, '--results', join(folder.path, 'results'), '--generators=2']);
  const { code } = await running.ended;
  return { code, output: (running.out() + running.err()).replaceAll(/\s+/g, ' ') };
}

const ORDERS = `loads: { orders: { executor: 'shared-iterations', vus: 4, iterations: 40, workload: { kind: 'function',
  async run({ http, acknowledge }) { acknowledge('orders', (await http.post('/orders')).json()); } } } }`;
const SHIPPED = `async verify({ http, check, acknowledged, succeeded }) {
  const shipped = (await http.get('/shipped')).json();
  const waiting = acknowledged('orders').filter((id) => !shipped.includes(id));
  check('all are known', acknowledged('orders').length === 40 && succeeded('POST /orders') === 40);
  check('all are shipped', waiting.length === 0, 'waiting: ' + waiting.toSorted((a, b) => a - b).join(', '));
}`;

/** A shop that ships the orders that `isShipped` allows. It also gets the number of earlier questions. */
function openShop(isShipped: (id: number, questions: number) => boolean) {
  const orders: number[] = [];
  let questions = 0;
  return openServer(({ line }, response) => {
    if (line === 'POST /orders') return response.end(String(orders.push(orders.length + 1)));
    response.end(JSON.stringify(orders.filter((id) => isShipped(id, questions))));
    return questions++;
  });
}

test('a broken rule is a violation, with its message in full', async () => {
  const shop = await openShop((id) => id === 1);
  const { code, output } = await run(shop.origin, `${ORDERS}, convergeWithin: '0s', ${SHIPPED}`);
  expect(code, output).toBe(EXIT.violated);
  expect(output).toContain(`waiting: ${Array.from({ length: 39 }, (_, at) => at + 2).join(', ')}`);
  expect(output).not.toMatch(/'all are known' violated/);
});

test.for([
  { what: 'a rule that holds after a while', hook: `convergeWithin: '10m', ${SHIPPED}`, code: EXIT.passed },
  ...nightly(
    { what: 'a typo', hook: "convergeWithin: '0s', verify: ({ acknowledged }) => acknowledged('order')", code: EXIT.invalid },
    {
      what: 'a failed assertion in teardown',
      hook: "teardown: async () => (await import('node:assert')).equal(1, 2)",
      code: EXIT.violated,
    },
  ),
])('$what gives $code', async ({ hook, code }) => {
  const shop = await openShop((_id, questions) => questions >= 2);
  const ended = await run(shop.origin, `${ORDERS}, ${hook}`);
  expect(ended.code, ended.output).toBe(code);
});

test.for([
  { what: 'a write that is answered with 303', method: 'post', status: 303 },
  ...nightly({ what: 'a write by GET that meets 504', method: 'get', status: 504 }),
])('$what may have happened', async ({ method, status }) => {
  const elements: number[] = [];
  const server = await openServer(({ line }, response) => {
    const [, element] = /\/add\/(\d+)/.exec(line) ?? [];
    const isFailing = element !== undefined && elements.push(Number(element)) % 10 === 0;
    response.writeHead(isFailing ? status : 200).end(JSON.stringify(elements));
  });
  const { code, output } = await run(
    server.origin,
    `thresholds: { operations_failed: ['rate<0.5'] },
    loads: { elements: { executor: 'shared-iterations', vus: 2, iterations: 40, workload: { kind: 'set', client: ({ http }) => ({
      add: (element) => http.${method}('/add/' + element),
      readAll: async () => (await http.get('/all')).json(),
    }) } } }`,
  );
  expect(code, output).toBe(EXIT.passed);
});
