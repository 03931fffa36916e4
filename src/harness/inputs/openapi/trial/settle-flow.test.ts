import { expect, test } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { describeCoverage } from '../../coverage.ts';
import { askAboutBroken, describeBroken } from '../left-out-lines.ts';
import { createOpenApiFlow } from '../openapi-flow.ts';
import { settleFlow } from './settle-flow.ts';

const schema = {
  type: 'object',
  properties: { due_at: { type: 'string' }, name: { type: 'string' }, pool: { type: 'string', example: 'my-pool' } },
};
const paths = {
  '/jobs': { get: {}, post: { requestBody: { content: { 'application/json': { schema } } } } },
  '/jobs/{id}': { get: {}, delete: {} },
};

/** @param refuses whether the server refuses the POST of this source */
async function settle(refuses, message?, code = 'HTTP_400') {
  const connect = async ({ operations, workload, planned }) => ({
    playRound: async () => ({
      requests: operations
        .filter((name) => !(refuses(workload) && planned.get(name).needs.includes('POST /jobs')))
        .map((name) => ({
          name,
          durationMs: 1,
          failure: name === 'POST /jobs' && refuses(workload) ? { code, message } : undefined,
        })),
    }),
    async [Symbol.asyncDispose]() {},
  });
  const first = createOpenApiFlow({ openapi: '3.1.0', paths }, undefined, {});
  return (await settleFlow(first, { connect, minRate: 0, clock: new VirtualClock(), signal: new AbortController().signal })).flow;
}

test('a refused request is tried without its optional examples', async () => {
  expect((await settle((source) => source.includes('my-pool'))).leftOut).toEqual([]);
});

test('without its creator, an object is read from its list', async () => {
  expect((await settle(() => true)).operations).toEqual(['GET /jobs', 'GET /jobs/{id}']);
});

test('an optional field is sent if the server asks for it', async () => {
  expect((await settle((source) => !source.includes('due_at'), '{"message":"[DueAt]: Required"}')).leftOut).toEqual([]);
});

test.for([
  ['HTTP_500', /operations\. The server failed on 1 operation, which the load left out: POST \/jobs \(HTTP_500\)\.$/],
  ['HTTP_403', /2 of 4 operations\.$/],
])('the last line names an operation that is left out only for a server error (%s)', async ([code, expected]) => {
  const flow = await settle(() => true, '', code);
  expect(
    describeCoverage(
      flow,
      flow.operations.map((name) => ({ name, count: 1, failed: 0 })),
    ),
  ).toMatch(expected);
});

test.each([
  ['HTTP_500', true],
  ['ECONNRESET', true],
  ['deadline-exceeded', true],
  ['HTTP_501', false],
  ['HTTP_422', false],
])('an operation that fails with %s returns to the load as broken: %s', async (code, isBroken) => {
  const flow = await settle(() => true, '', code);
  expect(flow.withBroken().operations.includes('POST /jobs')).toBe(isBroken);
  const open = { name: 'POST /jobs', answer: 'not answered', remedy: "Repair the server, or add --exclude 'POST /jobs'" };
  expect(askAboutBroken(flow.leftOut)).toMatchObject(isBroken ? [open] : []);
});

test('the line about broken operations has the flags that leave them out', () => {
  expect(describeBroken([{ operation: 'GET /jobs/{id}', reason: '', serverError: 'HTTP_500' }])).toEqual([
    "The server fails on GET /jobs/{id} (HTTP_500), which stays in the load. To leave it out, add --exclude 'GET /jobs/{id}'",
  ]);
});

test('the final flows of a large document are tried again, because an operation may have lost what it needs', async () => {
  const many = Object.fromEntries(Array.from({ length: 50 }, (_, at) => [`/things${at}`, { get: {} }]));
  const connect = async ({ operations }) => {
    const failing = operations.includes('GET /things0') ? 'GET /things0' : 'GET /things1';
    const requests = operations.map((name) => ({
      name,
      durationMs: 1,
      failure: name === failing ? { code: 'HTTP_422' } : undefined,
    }));
    return { playRound: async () => ({ requests }), async [Symbol.asyncDispose]() {} };
  };
  const first = createOpenApiFlow({ openapi: '3.1.0', paths: many }, undefined, { maySplit: true });
  const { flow } = await settleFlow(first, {
    connect,
    say() {},
    minRate: 0,
    clock: new VirtualClock(),
    signal: new AbortController().signal,
  });
  expect(flow.leftOut.map(({ operation }) => operation)).toEqual(['GET /things0', 'GET /things1']);
});
