// Scenarios on nodes in containers, end to end. Proofs and checkers work as on processes, and
// nothing is left behind, even by a killed harness. Needs a Docker engine and the Dockerfile's base
// image, which .ci/run provides.

import type { ContainerRuntimeClient } from 'testcontainers';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { known } from '../../../src/runtime/assert.ts';
import { dockerEngine } from '../../../src/harness/systems/docker/docker-engine.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { windtunnel } from '../../../src/cli/testing/windtunnel.ts';
import { ALLOW_OUTAGES } from '../../../src/cli/testing/outages.ts';
import { waitForSuccess } from '../testing/wait-for-success.ts';

const TIMEOUT_MS = 300_000;
const PATIENCE = { timeout: 60_000, interval: 100 };

const engine: ContainerRuntimeClient | undefined = await dockerEngine().catch(() => undefined);
if (engine === undefined)
  process.stderr.write('\n!!! SKIPPED: containers were NOT tested as a target: no Docker engine responds\n\n');

/** The parent control groups of containers whose cluster names begin with `scenario`. */
async function controlGroups(scenario: string): Promise<Set<string>> {
  const { dockerode } = known(engine, 'without one nothing is tested').container;
  const containers = await dockerode.listContainers({ filters: { name: [`windtunnel-${scenario}-`] } });
  const inspected = await Promise.all(containers.map(({ Id: id }) => dockerode.getContainer(id).inspect()));
  return new Set(inspected.map(({ HostConfig: { CgroupParent: group } }) => group ?? ''));
}

/** What the engine still has of clusters whose names begin with `scenario`. */
async function remains(scenario: string): Promise<string[]> {
  if (engine === undefined) return [];
  const { dockerode } = engine.container;
  const filters = { name: [`windtunnel-${scenario}-`] };
  const [containers, networks, { Volumes: volumes }] = await Promise.all([
    dockerode.listContainers({ all: true, filters }),
    dockerode.listNetworks({ filters }),
    dockerode.listVolumes({ filters }),
  ]);
  return [
    ...containers.map(({ Names: [name], State: state }) => `container ${name} ${state}`),
    ...networks.map(({ Name: name }) => `network ${name}`),
    ...volumes.map(({ Name: name }) => `volume ${name}`),
  ];
}

describe.skipIf(engine === undefined)('containers as a target', () => {
  const folder = scenarioFolder('docker');
  const results = () => join(folder.path, 'results');
  const launch = (path: string, ...args: string[]) =>
    folder.start(['run', path, '--target', 'docker', '--results', results(), ...args]);

  test(
    'faults of containers and of links are proven, and nothing is left',
    async () => {
      const path = folder.write({
        duration: '28s',
        more: `system: { kind: 'reference', containers: { netAdmin: true } }, thresholds: ${JSON.stringify(ALLOW_OUTAGES)}, faults: [
          { kind: 'disconnect', target: 'leader', at: '3s', duration: '5s' },
          { kind: 'partition', shape: 'isolate-leader', at: '12s', duration: '5s' },
          { kind: 'drop-packets', target: 'leader', at: '21s', duration: '5s' },
        ],`,
      });
      const run = launch(path, '--net-admin', '--cpus', '1', '--memory', '512MiB');
      const { code } = await run.ended;
      expect(code, run.out() + run.err()).toBe(0);
      const { scenarios } = await folder.resultOf(results());
      const [result] = scenarios;
      expect(result).toMatchObject({ target: 'docker' });
      const limits = { cores: 1, memoryBytes: 512 * 2 ** 20 };
      expect(result?.memberResources).toMatchObject([1, 2, 3].map(() => ({ source: 'docker', limits })));
      for (const { figures } of result?.memberResources ?? []) {
        expect(Math.max(...(figures.cpu ?? []).map(Number))).toBeGreaterThan(0);
        if (process.platform === 'linux') expect(Math.max(...(figures.cpuWait ?? []).map(Number))).toBeGreaterThan(0);
        expect(Math.max(...(figures.memoryBytes ?? []).map(Number))).toBeGreaterThan(10 * 2 ** 20);
      }
      expect(result?.checks.map(({ checker, verdict }) => `${checker} ${verdict}`)).toEqual(
        expect.arrayContaining(['linearizability valid', 'acknowledged-writes valid', 'raft-invariants valid']),
      );
      const proofs = Object.fromEntries(result?.faults.map(({ kind, proof }) => [kind, proof.proven]) ?? []);
      expect(proofs, run.out()).toEqual({ disconnect: true, partition: true, 'drop-packets': true });
      expect(await remains(folder.scenario)).toEqual([]);
    },
    TIMEOUT_MS,
  );

  test('Ctrl-C keeps what was measured and removes everything', { tags: 'nightly', timeout: TIMEOUT_MS }, async () => {
    const run = launch(folder.write({ duration: '10m' }));
    await waitForSuccess(run, results());
    expect(await remains(folder.scenario)).not.toEqual([]);
    run.child.kill('SIGINT');
    expect((await run.ended).code).toBe(105);
    expect(await remains(folder.scenario)).toEqual([]);
    expect((await folder.resultOf(results())).scenarios).toHaveLength(1);
  });

  test(
    'nodes end by themselves when the harness is killed, and doctor --clean removes what is left of them',
    { tags: 'nightly', timeout: TIMEOUT_MS },
    async () => {
      const run = launch(folder.write({ duration: '10m' }));
      await waitForSuccess(run, results());
      const { CgroupDriver: driver } = (await known(engine, 'it is there').container.dockerode.info()) as {
        CgroupDriver: string;
      };
      // A shared group would have the CPU share of a single process.
      if (driver === 'cgroupfs') expect(await controlGroups(folder.scenario)).toEqual(new Set(['/']));
      run.child.kill('SIGKILL');
      await run.ended;
      await vi.waitFor(async () => {
        const left = await remains(folder.scenario);
        expect(left.filter((line) => line.startsWith('container'))).toHaveLength(4);
        expect(left.filter((line) => line.endsWith('running'))).toEqual([]);
      }, PATIENCE);
      // The count includes what other runs have left in the engine.
      expect((await windtunnel('doctor')).out).toMatch(/! Docker engine .*have left .*\d+ containers.*doctor --clean/);
      const cleaned = await windtunnel('doctor', '--clean');
      expect(cleaned.code, cleaned.err).toBe(0);
      expect(cleaned.out).toContain(`removed the network windtunnel-${folder.scenario}-`);
      expect(await remains(folder.scenario)).toEqual([]);
    },
  );

  test(
    'a node that needs more memory than it may have is said to be out of memory',
    { tags: 'nightly', timeout: TIMEOUT_MS },
    async () => {
      // Far too little. Just below its need, a node may live on and do nothing but wait for pages.
      const run = launch(folder.write({ duration: '5s' }), '--memory', '24MiB');
      const { code } = await run.ended;
      expect(code).toBe(1);
      expect(run.out().replaceAll(/\s+/g, ' ')).toContain('out of memory: its memory limit is too low');
      expect(await remains(folder.scenario)).toEqual([]);
    },
  );
});
