// Only an error that says so is a definite failure.

import { describe, expect, test } from 'vitest';
import { sleep } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { FlowContext, FunctionWorkload } from './inputs.ts';
import { contextOf } from '../testing/driver-of.ts';
import { functionDriverOf } from '../testing/flow-of.ts';

const { signal } = new AbortController();

function driverFor(run: FunctionWorkload['run'], clock = new VirtualClock()) {
  const store = { execute: (sql: string) => Promise.resolve({ rows: [[sql]] }) };
  const addresses = { endpoints: ['a:1'], httpEndpoints: ['b:2'], services: { api: ['c:3'] } };
  const shared = () => Promise.resolve(store as never);
  return functionDriverOf(
    { kind: 'function', run },
    contextOf({ load: 'own', ...addresses, clock, functionRandom: new Random(7), shared }),
  );
}

const operation = (iteration = 0) => ({ operation: 'function', iteration, user: 0 });

const call = (run: FunctionWorkload['run'], iteration = 0) => driverFor(run).invoke(operation(iteration), signal);

test('a promise that resolves is ok, whatever it resolves with', async () => {
  expect(await call(() => Promise.resolve('anything'))).toEqual({ outcome: 'ok' });
});

test('a response of fetch is judged by its status', async () => {
  expect(await call(() => Promise.resolve(new Response('', { status: 201 })))).toEqual({ outcome: 'ok' });
  expect(await call(() => Promise.resolve(new Response('', { status: 500 })))).toMatchObject({
    outcome: 'info',
    code: 'HTTP_500',
    message: 'the response has the status 500',
  });
  const inStep = await call(({ step }) => step('list', () => new Response('', { status: 404 })).then(() => 'ignored'));
  expect(inStep).toMatchObject({ outcome: 'info', code: 'HTTP_404', steps: [{ name: 'list', outcome: 'info' }] });
});

test('an error may have been applied, unless it says that it was not', async () => {
  const failing = (properties: object) => call(() => Promise.reject(Object.assign(new TypeError('no'), properties)));
  expect(await failing({})).toMatchObject({ outcome: 'info', code: 'TypeError', message: 'no' });
  expect(await failing({ code: 'teapot' })).toMatchObject({ outcome: 'info', code: 'teapot' });
  expect(await failing({ code: 'teapot', maybeApplied: true })).toMatchObject({ outcome: 'info', code: 'teapot' });
  expect(await failing({ code: 'teapot', maybeApplied: false })).toMatchObject({ outcome: 'fail', code: 'teapot' });
});

test('a function that throws before it returns a promise is an error too', async () => {
  const thrower = () => {
    throw new RangeError('at once');
  };
  expect(await call(thrower)).toMatchObject({ outcome: 'info', code: 'RangeError', message: 'at once' });
});

test('the reason of a failed fetch is in its cause', async () => {
  const cause = Object.assign(new Error('connect ECONNREFUSED 127.0.0.1:1'), { code: 'ECONNREFUSED' });
  const answer = await call(() => Promise.reject(new TypeError('fetch failed', { cause })));
  expect(answer).toMatchObject({ code: 'TypeError', message: 'fetch failed: connect ECONNREFUSED 127.0.0.1:1' });
});

test("the first error of a kind has a stack trace of the lines that are the user's", async () => {
  const driver = driverFor(({ iteration }) => {
    throw new Error(iteration < 2 ? 'no stock' : 'no money');
  });
  const answers = [];
  for (const iteration of [0, 1, 2]) answers.push(await driver.invoke(operation(iteration), signal));
  expect(answers.map((answer) => 'stack' in answer)).toEqual([true, false, true]);
  expect(answers[0]).toMatchObject({ stack: expect.stringMatching(/^at .*driver\.test\.ts:\d+:\d+/) as string });
  expect(answers[0]).not.toMatchObject({ stack: expect.stringMatching(/invoke|node:/) as string });
});

test('it is given what it needs, and random numbers that depend on seed and iteration alone', async () => {
  const seen: FlowContext[] = [];
  const draws: number[] = [];
  const run = async (context: FlowContext) => {
    seen.push(context);
    draws.push(context.random.integer(0, 1_000_000_000));
    expect(await context.execute('select 1')).toEqual({ rows: [['select 1']] });
  };
  for (const iteration of [3, 4, 3]) expect(await call(run, iteration)).toEqual({ outcome: 'ok' });
  expect(draws[0]).toBe(draws[2]);
  expect(draws[0]).not.toBe(draws[1]);
  expect(seen.map(({ iteration }) => iteration)).toEqual([3, 4, 3]);
  expect(seen[0]).toMatchObject({ endpoints: ['a:1'], httpEndpoints: ['b:2'], signal });
});

test('a step that the function does not wait for is a failure, and not a quick success', async () => {
  const clock = new VirtualClock();
  const lost = async () => {
    await sleep(clock, 20);
    throw new Error('nobody sees this');
  };
  const driver = driverFor(({ step }) => {
    void step('order', lost);
    return Promise.resolve();
  }, clock);
  const message = "the function returned before its step 'order' had ended: await the step";
  expect(await driver.invoke(operation(), signal)).toMatchObject({ outcome: 'info', message });
  // Vitest fails if a rejection has no handler.
  await clock.advanceAsync(20);
});

describe('a user flow', () => {
  const clock = new VirtualClock();
  const flow = async (run: FunctionWorkload['run']) => {
    const answer = driverFor(run, clock).invoke(operation(), signal);
    await clock.advanceAsync(60_000);
    return answer;
  };

  test('has the times of its steps, without the pauses in them', async () => {
    const answer = await flow(async ({ step, pause }) => {
      await sleep(clock, 10);
      const token = await step('login', async () => {
        await sleep(clock, 20);
        await pause('1s');
        await sleep(clock, 5);
        return 'token';
      });
      expect(token).toBe('token');
      await Promise.all([pause(300), pause('500ms')]);
      await step('buy', () => sleep(clock, 40));
    });
    expect(answer).toEqual({
      outcome: 'ok',
      steps: [
        { name: 'login', startMs: 10, durationMs: 25, outcome: 'ok' },
        { name: 'buy', startMs: 1_535, durationMs: 40, outcome: 'ok' },
      ],
      pausedMs: 1_500,
    });
  });

  test('ends with the step that fails, unless the function goes on', async () => {
    const failing = ({ step }: FlowContext) => step('buy', () => Promise.reject(new RangeError('sold out')));
    const steps = [{ name: 'buy', startMs: 0, durationMs: 0, outcome: 'info', code: 'RangeError', message: 'sold out' }];
    expect(await flow(failing)).toMatchObject({ outcome: 'info', code: 'RangeError', steps });
    expect(await flow((context) => failing(context).catch(() => {}))).toMatchObject({ outcome: 'ok', steps });
  });

  test('may not have a step for every id', async () => {
    const answer = await flow(async ({ step }) => {
      for (let id = 0; id < 101; id++) await step(`item ${id}`, () => {});
    });
    expect(answer).toMatchObject({
      outcome: 'info',
      message: "step 'item 100' exceeds the limit of 100 step names; leave ids out of names, because each id makes a new name",
    });
  });

  test('is known while it pauses, as far as it got', async () => {
    const driver = driverFor(async ({ pause }) => {
      await sleep(clock, 10);
      await pause(10);
    }, clock);
    const planned = operation();
    const answer = driver.invoke(planned, signal);
    const seen = [driver.answerOfPausing(planned)];
    for (const ms of [15, 15]) {
      await clock.advanceAsync(ms);
      seen.push(driver.answerOfPausing(planned));
    }
    await answer;
    expect(seen).toEqual([undefined, { outcome: 'ok', pausedMs: 5 }, undefined]);
  });
});
