import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { availableParallelism } from 'node:os';
import { Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { machineTimeMs } from '../../../../runtime/clock.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { agentService, type FromAgent, type ToAgent } from './agent-protocol.ts';
import { Agent } from './agent.ts';
import { AgentServer } from './agent-server.ts';
import type { GeneratorData } from '../protocol.ts';

test('an answer that arrives after later questions for the time is no drift of the clock', async () => {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  let hold: ((answer: FromAgent) => void) | undefined;
  const held: FromAgent[] = [];
  const run = (stream: ServerDuplexStream<ToAgent, FromAgent>) => {
    stream.write({ type: 'hello', version: '1', host: 'here', cores: 1 });
    stream.on('data', ({ type }: ToAgent) => {
      if (type === 'time?') (hold ?? stream.write.bind(stream))({ type: 'time', machineMs: machineTimeMs() });
      if (type !== 'start') return;
      for (const answer of held) stream.write(answer);
      stream.write({ type: 'heard', generator: 0, message: { type: 'ready' } });
    });
  };
  server.addService(agentService, { run });
  const port = await new Promise<number>((bound) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, number) => bound(number));
  });
  const clock = new VirtualClock();
  const agent = await Agent.connect({ endpoint: `127.0.0.1:${port}`, access: {} }, '1', clock);
  onTestFinished(() => agent.close());

  while (held.length < 50) {
    const answer = Promise.withResolvers<FromAgent>();
    hold = answer.resolve;
    clock.advance(1_000);
    held.push(await answer.promise);
  }
  // The generator is ready after all answers have arrived.
  await new Promise((message, ended) => {
    agent.generator(0, {} as GeneratorData, '.').listen({ message, ended });
  });
  expect(agent.result.clockDriftMs).toBe(0);
});

test('an agent is reached at an address where an earlier connection has failed', async () => {
  const clock = new VirtualClock();
  const server = await AgentServer.start({ listen: '127.0.0.1:0', token: 't', version: '1', clock, onRun: () => {} });
  onTestFinished(() => server.close());
  let isUp = false;
  const refused = Promise.withResolvers<void>();
  const front = createServer((socket) => {
    socket.on('error', () => {});
    if (isUp) socket.pipe(connect(server.port, '127.0.0.1').on('error', () => {})).pipe(socket);
    else socket.on('close', refused.resolve).resume().end();
  });
  await once(front.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void front.close());
  const address = { endpoint: `127.0.0.1:${(front.address() as AddressInfo).port}`, access: { token: 't' } };

  // A channel of grpc-js that is closed right after its first call still connects, and then retries.
  await expect(Agent.connect(address, '1', clock, AbortSignal.abort())).rejects.toThrow('interrupted');
  await refused.promise;
  await new Promise(setImmediate);
  isUp = true;
  const agent = await Agent.connect(address, '1', clock);
  onTestFinished(() => agent.close());
  expect(agent.result.cores).toBe(availableParallelism());
});
