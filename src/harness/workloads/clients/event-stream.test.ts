// The server moves a virtual clock between its writes, so the delays are known exactly.

import type { ServerResponse } from 'node:http';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer } from '../testing/servers.ts';
import { EventStream } from './event-stream.ts';
import type { StreamOptions } from './inputs.ts';
import { StreamTimes } from './stream-times.ts';

const SSE = { 'content-type': 'text/event-stream' };

async function serving(answer: (response: ServerResponse) => unknown) {
  const server = await httpServer((_request, response) => void answer(response));
  onTestFinished(() => server.close());
  return server;
}

test('the first event, the gaps and the rate are those of the server; comments and [DONE] are no events', async () => {
  const clock = new VirtualClock();
  const seen: string[] = [];
  const server = await serving(async (response) => {
    response.writeHead(200, SSE).write(': waiting for the model\n\n');
    for (const [at, delayMs] of [300, 20, 50, 30].entries()) {
      await clock.advanceAsync(delayMs);
      response.write(`data: token ${at}\n\n`);
      await vi.waitFor(() => expect(seen).toHaveLength(at + 1), { interval: 1, timeout: 20_000 });
    }
    await clock.advanceAsync(1_000);
    response.end('data: [DONE]\n\n');
  });
  const { as, samples, requests } = await flowOf(
    ({ http }) => http.stream('/chat', { json: {}, onEvent: ({ data }) => void seen.push(data) }),
    { httpEndpoints: [server.address], clock },
  );
  expect(await as()).toEqual({ outcome: 'ok' });
  expect(samples.map(({ kind, value }) => `${kind} ${value}`)).toEqual([
    'first_event 300',
    'event_gap 20',
    'event_gap 50',
    'event_gap 30',
    'event_rate 30',
  ]);
  expect(requests).toMatchObject([{ name: 'POST /chat', answer: { outcome: 'ok' } }]);
});

test.each<[string, StreamOptions, object]>([
  ['after a number of events', { events: 2 }, { outcome: 'ok' }],
  ['when onEvent says so', { onEvent: ({ data }) => data === 'b' }, { outcome: 'ok' }],
  ['when onEvent throws', { onEvent: ({ data }) => JSON.parse(data) }, { code: 'SyntaxError' }],
  [
    'at its timeout',
    { timeout: 30 },
    { code: 'deadline-exceeded', message: expect.stringMatching(/within 30.0ms; .* option timeout of the call$/) },
  ],
  ['when its events take too much room', { maxAnswerBytes: 250 }, { code: 'ANSWER_TOO_LARGE' }],
])('an endless stream is closed %s', async (_, options, answer) => {
  const server = await serving((response) => response.writeHead(200, SSE).write('data: a\n\ndata: b\n\ndata: c\n\n'));
  const { as } = await flowOf(({ http }) => http.stream('/', options), { httpEndpoints: [server.address] });
  expect(await as()).toMatchObject(answer);
  await vi.waitFor(() => expect(server.open()).toBe(0));
});

test('a stream that breaks or is refused has failed', async () => {
  const broken = await serving((response) => response.writeHead(200, SSE).write('data: a\n\n', () => response.destroy()));
  const refused = await serving((response) => response.writeHead(429).end('slow down'));
  const { as } = await flowOf(({ http }) => http.stream('/'), { httpEndpoints: [broken.address, refused.address] });
  expect([await as(), await as()]).toMatchObject([{ code: 'ECONNRESET' }, { code: 'HTTP_429', message: 'GET /: slow down' }]);
});

const [EVENTS, JSON_LINES] = ['text/event-stream', 'application/x-ndjson'];

test.each<[type: string, body: string, code: string | undefined]>([
  [EVENTS, '', 'EMPTY_STREAM'],
  [EVENTS, ': ping\n\n', 'EMPTY_STREAM'],
  [EVENTS, 'data: [DONE]\n\n', 'EMPTY_STREAM'],
  [JSON_LINES, '\n', 'EMPTY_STREAM'],
  ['text/plain', '', 'EMPTY_STREAM'],
  ...['data: b', 'data: b\n', 'data: b\r\n', 'data: b\r', 'data:', 'da', 'event: delta\n', 'data: [DO', 'data: b\n: ping'].map(
    (end): [string, string, string] => [EVENTS, `data: a\n\n${end}`, 'TRUNCATED_STREAM'],
  ),
  ...[
    '',
    '\n',
    'data: [DONE]',
    'data: [DONE]\n',
    'event: end\ndata: [DONE]\r\n',
    ': no more data',
    ': bye\n',
    'retry: 5\n',
    'id: 2',
  ].map((end): [string, string, undefined] => [EVENTS, `data: a\n\n${end}`, undefined]),
  [EVENTS, 'data: a\r\r', undefined],
  [EVENTS, 'data: a', 'TRUNCATED_STREAM'],
  [JSON_LINES, '{"a":1}\n{"a":', 'TRUNCATED_STREAM'],
  [JSON_LINES, '{"a":', 'TRUNCATED_STREAM'],
  [JSON_LINES, '{"a":1}\n{"a":2}', undefined],
  [JSON_LINES, '{"a":1}\n[DONE]', undefined],
  ['application/json', '{\n  "a": 1\n}', undefined],
  ['application/json', '[{"a":1},\n{"a":2}]', undefined],
])('a stream of %s that is %j has the problem %s', (type, body, code) => {
  for (const pieces of [[body], body.split('')]) {
    const stream = new EventStream({}, new StreamTimes(undefined, undefined, '', systemClock), 10_000);
    stream.began({ 'content-type': type });
    for (const piece of pieces) stream.received(Buffer.from(piece));
    expect([stream.end(true), stream.problem?.code]).toEqual([code === undefined, code]);
  }
});

test.each<[status: number, body: string, options: StreamOptions, answer: object]>([
  [200, '', {}, { outcome: 'fail', code: 'EMPTY_STREAM' }],
  [200, '', { allowEmpty: true }, { outcome: 'ok' }],
  [200, '', { method: 'HEAD' }, { outcome: 'ok' }],
  [204, '', {}, { outcome: 'ok' }],
  [404, '', { expect: 404 }, { outcome: 'ok' }],
  [200, 'data: a', { allowEmpty: true, json: {} }, { outcome: 'info', code: 'TRUNCATED_STREAM' }],
  [200, 'data: a\n\ndata: b', { events: 1 }, { outcome: 'ok' }],
])(
  'a request for a stream with the status %i, the body %j and the options %j ends with %j',
  async (status, body, options, answer) => {
    const server = await serving((response) => response.writeHead(status, SSE).end(body));
    const { as, requests } = await flowOf(({ http }) => http.stream('/', options), { httpEndpoints: [server.address] });
    expect([await as(), requests[0]?.answer]).toMatchObject([answer, answer]);
  },
);

function eventsOf(type: string, body: string, bytesAtOnce: number, maxBytes = 10_000) {
  const stream = new EventStream({}, new StreamTimes(undefined, undefined, '', systemClock), maxBytes);
  const bytes = Buffer.from(body);
  stream.began({ 'content-type': type });
  try {
    for (let at = 0; at < bytes.length; at += bytesAtOnce) stream.received(bytes.subarray(at, at + bytesAtOnce));
  } finally {
    stream.end(true);
  }
  return stream.kept.map(({ event, id, data }) => [event, id, data]);
}

test.each([1, 2, 7, 1_000])('events are the same in pieces of %i bytes', (bytesAtOnce) => {
  expect(
    eventsOf(
      'text/event-stream',
      '\uFEFFevent: delta\r\nid: 7\r\ndata: Zoë\r\ndata: 😀\r\n\r\nretry: 5\n\ndata:x\n\ndata: cut',
      bytesAtOnce,
    ),
  ).toEqual([
    ['delta', '7', 'Zoë\n😀'],
    ['message', undefined, 'x'],
  ]);
  expect(eventsOf('application/x-ndjson', '{"a":"ë"}\r\n\n{"a":2}', bytesAtOnce).map(([, , data]) => data)).toEqual([
    '{"a":"ë"}',
    '{"a":2}',
  ]);
});

test.each(['text/event-stream', 'application/x-ndjson'])('an event without end is refused in %s', (type) => {
  expect(() => eventsOf(type, `data: ${'x'.repeat(2_000)}`, 100, 1_000)).toThrow(/more than 1000 bytes/);
});

const ERROR = 'event: error\ndata: overloaded\n\n';
const PAGE = '<!DOCTYPE html><title>Log in</title>';
const HTML = { 'content-type': 'text/html' };
const hasText = ({ data }: { data: string }) => data !== 'role';

test.each<[string, Record<string, string | number>, string, StreamOptions, string, string?]>([
  ['only an error event', SSE, ERROR, {}, 'STREAM_ERROR'],
  ['only an error event, at which onEvent stops', SSE, ERROR, { onEvent: () => true }, 'STREAM_ERROR'],
  ['only an error in JSON', SSE, 'data: {"error":{"code":1}}\n\ndata: [DONE]\n\n', {}, 'STREAM_ERROR'],
  ['only an error line', { 'content-type': 'application/x-ndjson' }, '{"error":"no model"}\n', {}, 'STREAM_ERROR'],
  ['an error and no event that counts', SSE, `data: role\n\n${ERROR}`, { counts: hasText }, 'STREAM_ERROR'],
  ['no event that counts', SSE, 'data: role\n\n', { counts: hasText }, 'EMPTY_STREAM'],
  ['an async counts', SSE, 'data: a\n\n', { counts: async () => true }, 'TypeError'],
  ['a whole page', { ...HTML, 'content-length': PAGE.length }, PAGE, {}, 'NOT_A_STREAM'],
  ['a page in place of lines', HTML, PAGE, { format: 'lines' }, 'NOT_A_STREAM'],
  ['a streamed page', HTML, PAGE, {}, 'ok', 'an HTML page'],
  ['an error at its end', SSE, `data: a\n\n${ERROR}`, {}, 'STREAM_ERROR'],
  ['an error before its mark of the end', SSE, `data: a\n\n${ERROR}event: done\ndata: {}\n\n`, {}, 'STREAM_ERROR'],
  ['an error of GraphQL at its end', SSE, 'data: a\n\ndata: {"errors":[{"message":"no"}]}\n\n', {}, 'STREAM_ERROR'],
  ['an error as the last event that it is asked for', SSE, `data: a\n\n${ERROR}`, { events: 2 }, 'STREAM_ERROR'],
  ['an allowed error at its end', SSE, `data: a\n\n${ERROR}`, { allowErrors: true }, 'ok'],
  ['fewer events than asked for', SSE, 'data: a\n\n', { events: 2 }, 'TRUNCATED_STREAM'],
  ['a page that is expected', HTML, PAGE, { format: 'pieces' }, 'ok'],
  ['plain text with the type of HTML', HTML, 'Once upon a time', {}, 'ok'],
  ['errors among other events', SSE, `${ERROR}data: a\n\n${ERROR}data: b\n\n`, {}, 'ok'],
  ['an empty field for errors', SSE, 'data: {"error":null,"text":"a"}\n\n', {}, 'ok'],
  ['an error that is allowed', SSE, ERROR, { allowEmpty: true }, 'ok'],
])('a stream with %s', async (_, headers, body, options, expected, hint) => {
  const server = await serving((response) => response.writeHead(200, headers).end(body));
  const { as, notes } = await flowOf(({ http }) => http.stream('/', options), { httpEndpoints: [server.address] });
  const answer = await as();
  expect(answer.outcome === 'ok' ? 'ok' : answer.code).toBe(expected);
  expect(notes()).toEqual(hint === undefined ? [] : [expect.stringContaining(hint)]);
});

test('only the events that count are timed and counted, and all are kept', async () => {
  const clock = new VirtualClock();
  const samples: string[] = [];
  const measures = { request() {}, sample: (_load, kind, _name, value) => void samples.push(`${kind} ${value}`) };
  const stream = new EventStream({ counts: hasText, events: 2 }, new StreamTimes(measures, 'a', 'chat', clock), 1_000);
  stream.began(SSE);
  for (const data of ['role', 'one', 'role']) {
    await clock.advanceAsync(200);
    stream.received(Buffer.from(`data: ${data}\n\n`));
  }
  await clock.advanceAsync(100);
  expect(() => stream.received(Buffer.from('data: two\n\n'))).toThrow('stopped reading');
  expect(samples).toEqual(['first_event 400', 'event_gap 300']);
  expect(stream.kept.map(({ atMs }) => atMs)).toEqual([200, 400, 600, 700]);
});
