// The workload `queue` on real brokers that already run, and that hold messages of their owner.

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { freePortRow } from '../../../src/cli/testing/free-port-row.ts';
import { installed, windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { findProgram, widened } from '../../../src/harness/systems/members/find-program.ts';
import { known } from '../../../src/runtime/assert.ts';
import { runProgram, startProgram } from '../../../src/runtime/program.ts';

interface Broker {
  readonly program: string;
  readonly args: (port: number, folder: string) => string[];
  /** Source of a module with `connect(address)`, which resolves with a client that has `size`. */
  readonly client: string;
}

const BROKERS: Readonly<Record<string, Broker>> = {
  Redis: {
    program: 'redis-server',
    args: (port) => ['--bind', '127.0.0.1', '--port', `${port}`, '--save', ''],
    client: `import { createClient } from '@redis/client';
      export async function connect(address) {
        const redis = await createClient({ url: 'redis://' + address, RESP: 2, socket: { reconnectStrategy: false } }).connect();
        return {
          enqueue: (job) => redis.rPush('jobs', String(job)),
          dequeue: () => redis.lPop('jobs'),
          size: () => redis.lLen('jobs'),
          close: () => redis.close(),
        };
      }`,
  },
  NATS: {
    program: 'nats-server',
    args: (port, folder) => ['-a', '127.0.0.1', '-p', `${port}`, '-js', '-sd', folder],
    client: `import { jetstream, jetstreamManager } from '@nats-io/jetstream';
      import { connect as connectNats } from '@nats-io/transport-node';
      export async function connect(address) {
        const nats = await connectNats({ servers: address, reconnect: false });
        const { streams, consumers } = await jetstreamManager(nats, { checkAPI: false });
        await streams.add({ name: 'jobs', retention: 'workqueue' });
        await consumers.add('jobs', { durable_name: 'workers', ack_policy: 'explicit' });
        const workers = await jetstream(nats).consumers.get('jobs', 'workers');
        return {
          enqueue: (job) => jetstream(nats).publish('jobs', String(job)),
          async dequeue() {
            const message = await workers.next({ expires: 1_000 });
            await message?.ackAck();
            return message?.string();
          },
          size: async () => (await streams.info('jobs')).state.messages,
          close: () => nats.close(),
        };
      }`,
  },
};

const INVOICES = Array.from({ length: 40 }, (_, id) => `invoice-${id}`);
const { examples } = installed();

/** Enqueues its arguments. Without any, it empties the queue and prints the messages. */
const OWNER = `import { connect } from './client.mjs';
  const [address, ...messages] = process.argv.slice(2);
  const queue = await connect(address);
  for (const message of messages) await queue.enqueue(message);
  if (messages.length === 0) for (let message; (message = await queue.dequeue()); ) console.log(message);
  await queue.close();`;

const SCENARIO = `import { external } from '@windtunnel/harness/scenario';
  import { connect } from './client.mjs';
  const { BROKER, HAS_SIZE, ARRIVING } = process.env;
  let sent = 0;
  async function client({ address }) {
    const queue = await connect(address());
    async function enqueue(job) {
      if (++sent === 10) for (const message of JSON.parse(ARRIVING)) await queue.enqueue(message);
      await queue.enqueue(job);
    }
    return { ...queue, enqueue, size: HAS_SIZE === 'true' ? queue.size : undefined };
  }
  export default {
    name: 'jobs',
    description: 'For a test.',
    system: external({ services: { broker: [BROKER] } }),
    operationTimeout: '10s',
    loads: {
      jobs: {
        executor: 'shared-iterations',
        vus: 4,
        iterations: 200,
        workload: { kind: 'queue', mix: { enqueue: 3, dequeue: 1 }, consistency: 'exactly-once', convergeWithin: 0, client },
      },
    },
  };`;

async function serve(program: string, { args, client }: Broker) {
  const data = mkdtempSync(join(tmpdir(), 'windtunnel-broker-'));
  // The clients' packages are those of the examples.
  const folder = mkdtempSync(join(examples, '.broker-'));
  const port = await freePortRow(1);
  const address = `127.0.0.1:${port}`;
  const server = startProgram([program, ...args(port, data)]);
  onTestFinished(async () => {
    await server.stop();
    for (const path of [data, folder]) rmSync(path, { recursive: true });
  });
  for (const [name, source] of Object.entries({ 'client.mjs': client, 'owner.mjs': OWNER, 'jobs.scenario.mjs': SCENARIO }))
    writeFileSync(join(folder, name), source);
  const asOwner = (...messages: string[]) => runProgram([process.execPath, join(folder, 'owner.mjs'), address, ...messages]);
  await vi.waitFor(asOwner, { timeout: 60_000, interval: 100 });
  return {
    send: asOwner,
    takeAll: async () => (await asOwner()).split('\n').filter((line) => line !== ''),
    run: async ({ hasSize = false, arriving = [] as string[] } = {}) => {
      const env = { BROKER: address, HAS_SIZE: `${hasSize}`, ARRIVING: JSON.stringify(arriving), TMPDIR: data };
      const { code, out, err } = await windtunnelIn(folder, ['run', 'jobs.scenario.mjs'], env);
      return { code, output: (out + err).replaceAll(/\s+/g, ' ') };
    },
  };
}

for (const [name, broker] of Object.entries(BROKERS)) {
  const program = findProgram(broker.program, widened(process.env['PATH']), examples);
  const start = () => serve(known(program, 'the broker is installed'), broker);

  describe.skipIf(program === undefined || !existsSync(join(examples, 'node_modules')))(
    `a queue in ${name}`,
    { tags: 'nightly' },
    () => {
      test('passes with an empty queue, and leaves it empty', async () => {
        const { run, takeAll } = await start();
        const { code, output } = await run();
        expect(code, output).toBe(0);
        expect(await takeAll()).toEqual([]);
      });

      test('keeps its waiting messages in their order if the client has `size`', async () => {
        const { run, send, takeAll } = await start();
        await send(...INVOICES);
        const { code, output } = await run({ hasSize: true });
        expect(await takeAll()).toEqual(INVOICES);
        expect(code, output).toBe(1);
        expect(output).toContain('the queue holds 40 messages that the run did not send');
      });

      test('gets back the one message that any other client must take', async () => {
        const { run, send, takeAll } = await start();
        await send(...INVOICES);
        const { code, output } = await run();
        expect(await takeAll()).toEqual([...INVOICES.slice(1), INVOICES[0]]);
        expect(code, output).toBe(1);
        expect(output).toContain('put 1 back');
      });

      test('keeps the messages that arrive during the load', async () => {
        const { run, takeAll } = await start();
        const { code, output } = await run({ arriving: INVOICES });
        expect((await takeAll()).filter((message) => message.startsWith('invoice')).sort()).toEqual(INVOICES.toSorted());
        expect(code, output).toBe(99);
        expect(output).toContain('that the run did not send');
      });
    },
  );
}
