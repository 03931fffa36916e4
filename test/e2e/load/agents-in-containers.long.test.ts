// Four agents, each in a container with its own network interface. One is cut off from the others,
// and one is killed. Needs a Docker engine, the Dockerfile's base image and the image of this
// checkout. .ci/run provides them.
// @module-tag nightly

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GenericContainer } from 'testcontainers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { known } from '../../../src/runtime/assert.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';
import { containers, containersSchema } from '../../../src/harness/systems/kinds/containers/options.ts';
import { type ContainerSystem, launchContainerSystem } from '../../../src/harness/systems/kinds/containers/system.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { start, windtunnel } from '../../../src/cli/testing/windtunnel.ts';
import { isUnderLoad, waitUntilSaved } from '../../../src/cli/testing/scenario-folder.ts';

const TOKEN = 'a token of this test, which is long enough';
const SERVER = "require('node:http').createServer((_, response) => response.end('ok')).listen(8080)";

const base = await baseImage();
const { problem } = base;
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: agents in containers were NOT tested: ${problem}\n\n`);

describe.skipIf(problem !== undefined)('of four agents in containers', () => {
  let folder: string;
  let cluster: ContainerSystem;
  beforeAll(async () => {
    const built = await windtunnel('image');
    expect(built.code, built.err).toBe(0);
    const image = built.out.trim();
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-agents-'));
    writeFileSync(join(folder, 'token'), TOKEN);
    const system = containersSchema.parse(
      containers({
        server: { image: base.name, command: ['node', '-e', SERVER], port: 8_080 },
        agent: {
          container: () =>
            new GenericContainer(image)
              .withCopyContentToContainer([{ content: TOKEN, target: '/run/token', mode: 0o444 }])
              .withCommand(['agent', '--listen', '0.0.0.0:7480', '--insecure', '--token-file', '/run/token']),
          count: 4,
          port: 7_480,
        },
      }),
    );
    const random = new Random(freshSeed());
    const options = { systemId: 'agents', logFolder: folder, clock: systemClock, random, links: { seed: 1 } };
    cluster = await launchContainerSystem({ ...options, system, tracing: undefined });
  });
  afterAll(async () => {
    await cluster.stop();
    rmSync(folder, { recursive: true });
  });

  const agents = () => cluster.members.filter(({ id }) => id.startsWith('agent-')).map(({ endpoint }) => endpoint);
  const load = (duration: string) => {
    const results = mkdtempSync(join(folder, 'results-'));
    const args = ['--agents', agents().join(','), '--agent-token-file', join(folder, 'token'), '--results', results];
    const run = start(['http', 'http://server:8080/', '--rate', '20', '--timeout', '1m', '--duration', duration, ...args]);
    const result = async () => (await waitUntilSaved(results, ({ unfinished }) => unfinished !== true)).scenarios[0];
    return { ...run, underLoad: () => waitUntilSaved(results, isUnderLoad), result };
  };
  const numberOf = (agent: string) => known(agents().indexOf(agent) + 1, 'it is one of them');

  test('all issue the load of one run', async () => {
    const run = load('3s');
    expect((await run.ended).code, run.out() + run.err()).toBe(0);
    expect(await run.result()).toMatchObject({ status: 'complete', totals: { ok: 60 } });
  });

  test('one is cut off from the rest: it is named, and the load of the others ends', async () => {
    const run = load('120s');
    await run.underLoad();
    const [, lost = ''] = agents();
    const control = known(cluster.disconnecting, 'they live in containers');
    await control.disconnect('agent-2');
    try {
      expect((await run.ended).code, run.out() + run.err()).toBe(96);
    } finally {
      await control.reconnect('agent-2');
    }
    expect((await run.result())?.statusReason).toContain(`generator ${numberOf(lost)} (${lost}) is gone`);
  });

  test('one is killed: the same, at once', { tags: 'nightly' }, async () => {
    const run = load('120s');
    await run.underLoad();
    const [, , lost = ''] = agents();
    expect(await cluster.processes.crash('agent-3')).toBe('SIGKILL');
    expect((await run.ended).code, run.out() + run.err()).toBe(96);
    expect((await run.result())?.statusReason).toContain(`generator ${numberOf(lost)} (${lost}) is gone`);
  });
});
