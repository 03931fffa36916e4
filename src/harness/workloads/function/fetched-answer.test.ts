// A step or a function that returns a Response ends with its body.

import { Response as OtherResponse } from 'undici';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { FunctionWorkload } from './inputs.ts';
import { contextOf } from '../testing/driver-of.ts';
import { functionDriverOf } from '../testing/flow-of.ts';
import { httpServer } from '../testing/servers.ts';

/** Starts an operation whose Response has begun. The test ends the body. */
function begin(use: (response: Response) => FunctionWorkload['run'], status = 200) {
  const clock = new VirtualClock();
  const state = { isCancelled: false, isAnswered: false };
  let body!: ReadableStreamDefaultController<Uint8Array>;
  const stream = new ReadableStream<Uint8Array>({
    start: (controller) => void (body = controller),
    cancel: () => void (state.isCancelled = true),
  });
  body.enqueue(Buffer.from('the beginning'));
  const workload: FunctionWorkload = { kind: 'function', run: use(new Response(stream, { status })), maxAnswerBytes: 1_000 };
  const driver = functionDriverOf(workload, contextOf({ clock }));
  const abort = new AbortController();
  const answer = driver.invoke({ operation: 'function', iteration: 0, user: 0 }, abort.signal);
  void answer.then(() => (state.isAnswered = true));
  return { clock, body, state, answer, abort };
}

type Use = Parameters<typeof begin>[0];
const inStep: Use =
  (response) =>
  async ({ step }) =>
    void (await step('page', () => response));
const inList: Use =
  (response) =>
  async ({ step }) =>
    void (await step('page', () => [response]));
const asResult: Use = (response) => () => Promise.resolve(response);
const ofUndici: Use = (response) => () => Promise.resolve(new OtherResponse(response.body));

describe.each(Object.entries({ inStep, inList, asResult, ofUndici }))('%s', (_, use) => {
  test('waits for the end of the body', async () => {
    const { clock, body, state, answer } = begin(use);
    await clock.advanceAsync(3_000);
    expect(state.isAnswered).toBe(false);
    body.close();
    expect(await answer).toMatchObject({ outcome: 'ok' });
  });

  test('fails if the body breaks', async () => {
    const { body, answer } = begin(use);
    body.error(new TypeError('terminated'));
    expect(await answer).toMatchObject({ outcome: 'info', message: 'terminated' });
  });

  test('closes a body that nobody waits for any more', async () => {
    const { clock, state, answer, abort } = begin(use);
    await clock.advanceAsync(60_000);
    abort.abort();
    expect(await answer).toMatchObject({ outcome: 'info', code: 'cancelled' });
    expect(state.isCancelled).toBe(true);
  });
});

test('the time of a step includes its body, which the user can still read', async () => {
  let text = '';
  const { clock, body, answer } = begin((response) => async ({ step }) => {
    const same = await step('page', () => response);
    text = same === response ? await same.text() : 'another response';
  });
  await clock.advanceAsync(3_000);
  body.enqueue(Buffer.from(', and the end'));
  body.close();
  expect(await answer).toMatchObject({ outcome: 'ok', steps: [{ durationMs: 3_000 }] });
  expect(text).toBe('the beginning, and the end');
});

test('a step may read the body itself, or take it as a stream', async () => {
  const { answer } = begin(
    (response) =>
      ({ step }) =>
        step('events', () => (response.body?.getReader() ? response : null)),
  );
  expect(await answer).toMatchObject({ outcome: 'ok' });
});

test('only the body of a step is kept, and has a limit', async () => {
  const [kept, dropped] = [begin(inStep), begin(asResult)];
  for (const { body } of [kept, dropped]) body.enqueue(Buffer.alloc(1_000));
  dropped.body.close();
  expect(await kept.answer).toMatchObject({ code: 'ANSWER_TOO_LARGE', steps: [{ code: 'ANSWER_TOO_LARGE' }] });
  expect(kept.state.isCancelled).toBe(true);
  expect(await dropped.answer).toMatchObject({ outcome: 'ok' });
});

test('the status of an error counts more than its broken body', async () => {
  const { body, answer } = begin(inStep, 503);
  body.error(new TypeError('terminated'));
  expect(await answer).toMatchObject({ code: 'HTTP_503' });
});

describe('an event stream', () => {
  async function subscribing(run: (subscribe: () => Promise<Response>) => FunctionWorkload['run'], status = 200) {
    let open = 0;
    const server = await httpServer((_, response) => {
      open++;
      response.once('close', () => open--);
      response.writeHead(status, { 'content-type': 'text/event-stream; charset=utf-8' }).write('data: hello\n\n');
    });
    onTestFinished(() => server.close());
    const driver = functionDriverOf({ kind: 'function', run: run(() => fetch(`http://${server.address}/`)) }, contextOf());
    const answers = [];
    for (let iteration = 0; iteration < 5; iteration++)
      answers.push(await driver.invoke({ operation: 'function', iteration, user: 0 }, new AbortController().signal));
    return { driver, answers, untilOpen: (count: number) => vi.waitFor(() => expect(open).toBe(count), 30_000) };
  }

  test.each<[string, Parameters<typeof subscribing>[0]]>([
    [
      'a step',
      (subscribe) =>
        async ({ step }) =>
          void (await step('subscribe', subscribe)),
    ],
    ['a function', (subscribe) => subscribe],
    [
      'both',
      (subscribe) =>
        ({ step }) =>
          step('subscribe', subscribe),
    ],
  ])('that %s returns succeeds once it is open, and only the last one stays open', async (_, run) => {
    const { driver, answers, untilOpen } = await subscribing(run);
    expect(answers.map(({ outcome }) => outcome)).toEqual(['ok', 'ok', 'ok', 'ok', 'ok']);
    await untilOpen(1);
    driver.loadEnded();
    await untilOpen(0);
  });

  test('can be read in a later iteration', async () => {
    let [response, text]: [Response | undefined, string] = [undefined, ''];
    await subscribing((subscribe) => async ({ step, iteration }) => {
      response ??= await step('subscribe', subscribe);
      if (iteration === 4) text = Buffer.from((await response.body?.getReader().read())?.value as Uint8Array).toString();
    });
    expect(text).toBe('data: hello\n\n');
  });

  test('with the status of an error fails, and is closed', async () => {
    const { answers, untilOpen } = await subscribing((subscribe) => subscribe, 503);
    expect(answers[0]).toMatchObject({ code: 'HTTP_503' });
    await untilOpen(0);
  });
});
