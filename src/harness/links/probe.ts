import { connect, createServer, type Socket } from 'node:net';
import { listen } from '../../runtime/listen.ts';
import type { Clock } from '../../runtime/clock.ts';
import { Random } from '../../runtime/random.ts';
import { withTimeout } from '../../runtime/wait.ts';
import { DirectionState, newCounters } from './direction-state.ts';
import { Link } from './link.ts';

const LOOPBACK = '127.0.0.1';
const MESSAGE = new Uint8Array(64);

export interface ProbeOptions {
  readonly state: DirectionState;
  /** Number of messages, sent one after another, >= 1. */
  readonly messages: number;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

/**
 * Sends probe messages, and returns the latency in ms of each message that arrived within `timeoutMs`. The messages pass through
 * real sockets and the direction's fault rules, but are not added to the traffic counters.
 */
export async function probe({ state, messages, timeoutMs, clock }: ProbeOptions): Promise<number[]> {
  const samplesMs: number[] = [];
  await using cleanup = new AsyncDisposableStack();
  const { promise: broken, resolve: breakOff } = Promise.withResolvers<void>();

  let arrived = 0;
  let onArrival = () => {};
  const received = new Set<Socket>();
  const receiver = createServer((socket) => {
    received.add(socket);
    socket.on('error', () => {}).on('close', () => received.delete(socket));
    socket.on('data', (bytes) => {
      arrived += bytes.length;
      onArrival();
    });
  });
  const port = await listen(receiver, 0, LOOPBACK);
  cleanup.defer(() => {
    receiver.close();
    for (const socket of received) socket.destroy();
  });
  const route = {
    upstream: { host: LOOPBACK, port },
    forward: { state, counters: newCounters() },
    backward: { state: new DirectionState({ from: 'probe', to: 'probe' }, clock, new Random(0)), counters: newCounters() },
  };
  const link = new Link({
    listen: { host: LOOPBACK, port: 0 },
    accept: (_, carry) => carry(route),
    clock,
    forProbe: true,
  });
  const linkPort = await link.listen();
  cleanup.defer(() => link.close());
  const sender: Socket = connect({ host: LOOPBACK, port: linkPort, noDelay: true });
  sender.on('error', () => breakOff()).on('close', () => breakOff());
  cleanup.defer(() => void sender.destroy());

  const sendOne = async (): Promise<void> => {
    const { promise, resolve } = Promise.withResolvers<void>();
    const wanted = arrived + MESSAGE.length;
    onArrival = () => arrived >= wanted && resolve();
    const sentMs = clock.now();
    sender.write(MESSAGE);
    await promise;
    samplesMs.push(clock.now() - sentMs);
  };
  const sendAll = async () => {
    // The first message also waits for the connections to open, so its time is discarded.
    await sendOne();
    samplesMs.length = 0;
    while (samplesMs.length < messages) await sendOne();
  };
  await withTimeout(clock, timeoutMs, Promise.race([sendAll(), broken]), () => {});
  return samplesMs;
}
