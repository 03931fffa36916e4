// A server behind a link that reads calls, for one test.

import { once } from 'node:events';
import { connect, type Server, type Socket } from 'node:net';
import { onTestFinished, vi } from 'vitest';
import { type Clock, systemClock } from '../../../runtime/clock.ts';
import { listen } from '../../../runtime/listen.ts';
import { Random } from '../../../runtime/random.ts';
import { CallFaults } from '../faults/call-faults.ts';
import { CallLog } from '../recorder/call-log.ts';
import { CallRecorder } from '../recorder/call-recorder.ts';
import { LinkTable } from '../link-table.ts';
import type { RequestRule } from '../faults/call-rules.ts';
import type { RequestEffect } from '../protocols/interceptor.ts';

export const CALLS = { from: 'api', to: 'pay' };
export const UNAVAILABLE: RequestEffect = { action: 'answer', status: 503, grpcStatus: 14 };
export const LOSE: RequestEffect = { action: 'lose', mode: 'reset' };

export async function until(assertion: () => unknown): Promise<void> {
  await vi.waitFor(assertion, { interval: 2, timeout: 10_000 });
}

/** Returns the recorder and the faults for connections without sockets. */
export function createHooks(clock: Clock, requests: readonly RequestRule[], maxMessages = Infinity) {
  const [log, faults] = [new CallLog(), new CallFaults(clock, new Random(1))];
  faults.setRules({ requests });
  return { log, faults, recorder: new CallRecorder({ direction: CALLS, log, keepsCalls: true, maxMessages, clock }) };
}

/** @param member a server that does not listen yet, or the port of one that does */
export async function openLab(member: Server | number, { readsCalls = true } = {}) {
  const table = new LinkTable(systemClock, new Random(1));
  if (readsCalls) table.readCalls({ includesLoad: true, keepsCalls: true });
  if (readsCalls) table.observeCalls({ services: { api: 'api', pay: 'pay' } });
  const memberPort = typeof member === 'number' ? member : await listen(member, 0, '127.0.0.1');
  const [address = ''] = await table.open([{ ...CALLS, listen: '127.0.0.1:0', upstream: `127.0.0.1:${memberPort}` }]);
  const sockets: Socket[] = [];
  if (typeof member !== 'number') member.on('connection', (socket: Socket) => sockets.push(socket));
  onTestFinished(async () => {
    await table.close();
    for (const socket of sockets) socket.destroy();
    if (typeof member !== 'number') member.close();
  });
  const counters = () => table.counters().find(({ from }) => from === CALLS.from);
  return {
    table,
    address,
    counters,
    routes: () => counters()?.calls?.routes ?? [],
    apply: (effect: RequestEffect, more: Partial<RequestRule> = {}) =>
      table.apply('fault', [{ ...CALLS, rule: { requests: [{ effects: [effect], turnMs: 1, share: 1, ...more }] } }]),
    lift: () => table.lift('fault'),
    dial: async () => {
      const socket = connect({ host: '127.0.0.1', port: Number(address.split(':')[1]), allowHalfOpen: true, noDelay: true });
      sockets.push(socket);
      const seen = observe(socket);
      await once(socket, 'connect');
      return seen;
    },
  };
}

/** Collects what a socket reads, and its events 'end' and errors. */
export function observe(socket: Socket) {
  const seen = { socket, text: '', events: [] as string[] };
  socket.on('data', (bytes: Buffer) => (seen.text += bytes.toString('latin1')));
  socket.on('end', () => seen.events.push('end'));
  socket.on('error', ({ code }: NodeJS.ErrnoException) => seen.events.push(String(code)));
  return seen;
}
