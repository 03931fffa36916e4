// Four agents, each in a container with its own network interface. One is cut off from the others,
// and one is killed. Needs a Docker engine, the Dockerfile's base image and the image of this
// checkout. .ci/run provides them.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GenericContainer, ImageName } from 'testcontainers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { known } from '../../../src/runtime/assert.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';
import { containers, containersSchema } from '../../../src/harness/systems/containers/options.ts';
import { type ContainerSystem, launchContainerSystem } from '../../../src/harness/systems/containers/system.ts';
import { dockerEngine } from '../../../src/harness/systems/docker/docker-engine.ts';
import { plainImageName } from '../../../src/harness/systems/packaging/build-image.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { type Running, start } from '../../../src/cli/testing/windtunnel.ts';
import { atNight } from '../../../src/runtime/testing/loud-skips.ts';

const TOKEN = 'a token of this test, which is long enough';
const UNDER_LOAD = /\d+\/s .*failed \d+/;
const SERVER = "require('node:http').createServer((_, response) => response.end('ok')).listen(8080)";

const base = await baseImage();
const image = plainImageName();
const isBuilt = base.problem === undefined && (await (await dockerEngine()).image.exists(ImageName.fromString(image)));
const problem = base.problem ?? (isBuilt ? undefined : `there is no image ${image}; windtunnel image makes it`);
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: agents in containers were NOT tested: ${problem}\n\n`);

describe.skipIf(problem !== undefined)('of four agents in containers', () => {
  let folder: string;
  let cluster: ContainerSystem;
  beforeAll(async () => {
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
  const load = (duration: string): Running => {
    const args = [
      '--agents',
      agents().join(','),
      '--agent-token-file',
      join(folder, 'token'),
      '--results',
      join(folder, 'results'),
    ];
    return start(['http', 'http://server:8080/', '--rate', '100', '--duration', duration, ...args]);
  };
  const numberOf = (agent: string) => known(agents().indexOf(agent) + 1, 'it is one of them');

  test('all issue the load of one run', async () => {
    const run = load('5s');
    const { code } = await run.ended;
    expect([0, 96, 99], run.out() + run.err()).toContain(code);
    expect(run.out()).not.toContain('FAILED');
  });

  test('one is cut off from the rest: it is named, and the load of the others ends', async () => {
    const run = load('120s');
    await run.printed(UNDER_LOAD);
    const [, lost = ''] = agents();
    const control = known(cluster.disconnecting, 'they live in containers');
    await control.disconnect('agent-2');
    try {
      expect((await run.ended).code).toBeGreaterThan(0);
    } finally {
      await control.reconnect('agent-2');
    }
    expect(run.out()).toMatch(new RegExp(`FAILED[^]*generator ${numberOf(lost)} \\(${lost}\\) is gone`));
  });

  test.runIf(atNight('load from agents in containers'))('one is killed: the same, at once', async () => {
    const run = load('120s');
    await run.printed(UNDER_LOAD);
    const [, , lost = ''] = agents();
    expect(await cluster.processes.crash('agent-3')).toBe('SIGKILL');
    expect((await run.ended).code).toBeGreaterThan(0);
    expect(run.out()).toMatch(new RegExp(`FAILED[^]*generator ${numberOf(lost)} \\(${lost}\\) is gone`));
  });
});
