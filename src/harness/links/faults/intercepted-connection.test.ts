import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { h2, type RoundTrip } from '../protocols/testing/messages.ts';
import { createHooks, UNAVAILABLE } from '../testing/lab.ts';
import { InterceptedConnection } from './intercepted-connection.ts';

const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n';
const FIRST: RoundTrip = ['GET / HTTP/1.1\r\n\r\n', OK];
const PAY = 'POST /pay HTTP/1.1\r\n';

/** The link responds to /pay. `seen` has what the member and the caller have got. */
function play(...trips: RoundTrip[]) {
  const [clock, seen] = [new VirtualClock(), ['', '']];
  const hooks = createHooks(clock, [{ effects: [UNAVAILABLE], turnMs: 1, share: 1, routes: ['/pay'] }]);
  const inlet = (side: number) => ({
    push: (bytes: Buffer) => void (seen[side] += bytes.toString('latin1')),
    end() {},
    abort() {},
  });
  const { fromCaller, fromMember } = new InterceptedConnection({ toMember: inlet(0), toCaller: inlet(1) }, hooks, clock);
  for (const [at, text] of trips.flat().entries())
    if (text !== '') (at % 2 === 0 ? fromCaller : fromMember).push(Buffer.from(text, 'latin1'));
  return { seen, calls: hooks.log.calls };
}

test.each([
  'no request',
  'POST /pay HTTP/1.1\nHost: x\n\n',
  `${PAY}no colon\r\n\r\n`,
  `${PAY}Content-Length: 0\r\nContent-Length: 1\r\n\r\n`,
])('%j neither waits nor gets a fault', (request) => {
  expect(play(FIRST, [request, '']).seen).toEqual([FIRST[0] + request, OK]);
});

test('a split head gets the fault, unless its start has passed before the protocol was known', () => {
  const halves = ['POST /p', 'ay HTTP/1.1\r\n\r\n'].map((half): RoundTrip => [half, '']);
  expect(play(FIRST, ...halves).seen).toEqual([FIRST[0], expect.stringContaining(' 503 ')]);
  expect(play(...halves).seen).toEqual([`${PAY}\r\n`, '']);
});

test('after an upgrade, the headers that came before the preface are known', () => {
  const [request, respond] = [h2.createHeaderWriter(), h2.createHeaderWriter()];
  const ok = (id: number) => respond(id, { ':status': '200', server: 'shop' }, true);
  const { calls } = play(
    ['GET / HTTP/1.1\r\nUpgrade: h2c\r\n\r\n', `HTTP/1.1 101 Go\r\nUpgrade: h2c\r\n\r\n${h2.start[1]}${ok(1)}`],
    [h2.start[0] + request(3, { ':path': '/' }, true), ok(3)],
    [request(5, { ':path': '/pay' }, true), ''],
  );
  expect(calls.map(({ fault }) => fault)).toEqual([undefined, undefined, 'answered']);
});
