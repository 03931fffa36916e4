// Contract tests for launchers. One cluster of three nodes goes through all tests, in order.

import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import { beginFault } from '../../faults/scheduling/begin-fault.ts';
import type { With } from '../parts.ts';
import type { RunningSystem } from '../running-system.ts';
import type { LocalSystemOptions } from '../members/launched-system.ts';
import { surroundingsOf } from './surroundings.ts';

type Cluster = RunningSystem & With<'processes' | 'pausing' | 'roles'>;

export interface LauncherUnderTest {
  launch(
    options: LocalSystemOptions & { readonly nodes: number; readonly dataFolder: string; readonly faultControl: boolean },
  ): Promise<Cluster>;
  /** Resolves when a majority has the new key. Rejects if that fails. */
  write(cluster: Cluster, key: string): Promise<void>;
  /** Asks the node directly, bypassing links. Rejects if it is silent or has no value yet. */
  has(cluster: Cluster, node: string, key: string): Promise<boolean>;
  /** Message of a request to a node that is down. */
  readonly unreachable: RegExp;
  /** How a server reports an orderly end. */
  readonly goodOrder: RegExp;
  readonly cannotWipe?: true;
  /** What is left of the cluster: processes, containers, networks, volumes. */
  remains(systemId: string): Promise<string[]>;
}

const TIMEOUT_MS = 120_000;
const PATIENCE = { timeout: 60_000, interval: 100 };

export function launcherContract(name: string, launcher: LauncherUnderTest): void {
  describe(`the contract of launchers: ${name}`, () => {
    const systemId = `contract-${process.pid}-${name.replaceAll(/\W/g, '')}`;
    const clock = systemClock;
    let folder: string;
    let cluster: Cluster;

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'windtunnel-contract-'));
      const startedMs = clock.now();
      cluster = await launcher.launch({
        systemId,
        nodes: 3,
        dataFolder: join(folder, 'data'),
        logFolder: join(folder, 'logs'),
        clock,
        random: new Random(freshSeed()),
        links: { seed: 1 },
        faultControl: true,
      });
      await cluster.roles.waitForLeader(PATIENCE.timeout);
      process.stdout.write(`${name}: three nodes and a leader after ${Math.round(clock.now() - startedMs)} ms\n`);
    }, TIMEOUT_MS * 2);

    afterAll(async () => {
      await cluster?.stop();
      rmSync(folder, { recursive: true, force: true });
    }, TIMEOUT_MS);

    /** On a busy machine, an election may be under way at any time. */
    const leader = () => cluster.roles.waitForLeader(PATIENCE.timeout);
    const otherLeader = (than: string) =>
      vi.waitFor(() => {
        expect(cluster.roles.leader()).toBeDefined();
        expect(cluster.roles.leader()).not.toBe(than);
      }, PATIENCE);
    const everywhere = (key: string) =>
      vi.waitFor(async () => {
        for (const { id } of cluster.members) expect(await launcher.has(cluster, id, key), `${key} on ${id}`).toBe(true);
      }, PATIENCE);
    const write = (key: string) => vi.waitFor(() => launcher.write(cluster, key), PATIENCE);
    const exits = (node: string) => cluster.events.filter((event) => event.type === 'exited' && event.member === node);

    test(
      'starts every node, one of them leads, and what is written reaches all',
      async () => {
        expect(cluster.members.map(({ id }) => id)).toEqual(['n1', 'n2', 'n3']);
        expect(cluster.events.filter(({ type }) => type === 'started')).toHaveLength(3);
        expect(['n1', 'n2', 'n3']).toContain(await leader());
        await write('first');
        await everywhere('first');
      },
      TIMEOUT_MS,
    );

    test(
      'what a node prints is in its log',
      () => {
        for (const { id } of cluster.members) {
          const file = join(folder, 'logs', `${id}.log`);
          expect(existsSync(file), file).toBe(true);
          expect(readFileSync(file, 'utf8').length).toBeGreaterThan(0);
        }
      },
      TIMEOUT_MS,
    );

    test(
      'a leader that is killed is replaced, and comes back on its data',
      async () => {
        const killed = await leader();
        expect(await cluster.processes.crash(killed)).toBe('SIGKILL');
        expect(exits(killed)).toMatchObject([{ expected: true, how: 'SIGKILL' }]);
        await otherLeader(killed);
        await expect(launcher.has(cluster, killed, 'first')).rejects.toThrow(launcher.unreachable);
        await write('without it');
        await cluster.processes.restart(killed);
        await everywhere('first');
        await everywhere('without it');
      },
      TIMEOUT_MS,
    );

    test(
      'a leader that is paused neither answers nor ends; it is replaced, and goes on when it is resumed',
      async () => {
        const paused = await leader();
        expect(await cluster.pausing.isPaused(paused)).toBe(false);
        await cluster.pausing.pause(paused);
        expect(await cluster.pausing.isPaused(paused)).toBe(true);
        await expect(cluster.pausing.pause(paused)).rejects.toThrow(`${paused} is paused already`);
        const before = exits(paused).length;
        await otherLeader(paused);
        await cluster.pausing.resume(paused);
        expect(await cluster.pausing.isPaused(paused)).toBe(false);
        expect(exits(paused)).toHaveLength(before);
        await write('after the pause');
        await everywhere('after the pause');
      },
      TIMEOUT_MS,
    );

    test(
      'a node ends in good order when it is asked to, is killed when paused, and starts again',
      async () => {
        const node = cluster.members.map(({ id }) => id).find((id) => id !== cluster.roles.leader()) as string;
        expect(await cluster.processes.shutDown(node)).toMatch(launcher.goodOrder);
        await cluster.processes.restart(node);
        await expect(cluster.processes.restart(node)).rejects.toThrow(`${node} is running already`);
        await cluster.pausing.pause(node);
        expect(await cluster.processes.crash(node)).toBe('SIGKILL');
        await cluster.pausing.resume(node);
        await cluster.processes.restart(node);
        await write('after all that');
        await everywhere('after all that');
      },
      TIMEOUT_MS,
    );

    if (launcher.cannotWipe) test('the data of a node cannot be deleted', () => expect(cluster.data).toBeUndefined());
    else
      test(
        'a node whose data was deleted has it again when it has caught up',
        async () => {
          const node = cluster.members.map(({ id }) => id).find((id) => id !== cluster.roles.leader()) as string;
          const data = known(cluster.data, 'the launcher can delete data');
          expect(await data.wipe(node)).toBe('SIGKILL');
          await cluster.processes.restart(node);
          await data.waitForRejoin?.(node, PATIENCE.timeout);
          await everywhere('after all that');
        },
        TIMEOUT_MS,
      );

    test(
      'a partition around the leader lets nothing through, and the others elect another one',
      async () => {
        const isolated = await leader();
        const partition = { kind: 'partition', shape: 'isolate-leader', mode: 'hold', clients: false };
        const fault = await beginFault(partition, surroundingsOf(cluster));
        await otherLeader(isolated);
        await write('on the other side');
        await fault.end();
        expect(await fault.proof()).toMatchObject({ proven: true });
        expect((await fault.proof()).observations.join('\n')).toContain('not one byte passed');
        await everywhere('on the other side');
      },
      TIMEOUT_MS,
    );

    test(
      'what cannot be done is said: to a node that is down, or that there is not',
      async () => {
        const node = cluster.members[0]?.id as string;
        await cluster.processes.crash(node);
        await expect(cluster.pausing.pause(node)).rejects.toThrow(`${node} is not running`);
        if (cluster.disks) await expect(cluster.disks.inject(node, { inject: 'full-disk' })).rejects.toThrow(/n1/);
        expect(() => cluster.processes.crash('n9')).toThrow('no such member: n9');
      },
      TIMEOUT_MS,
    );

    test(
      'when it is stopped nothing is left',
      async () => {
        expect(await launcher.remains(systemId)).not.toEqual([]);
        await cluster.stop();
        await vi.waitFor(async () => expect(await launcher.remains(systemId)).toEqual([]), PATIENCE);
      },
      TIMEOUT_MS,
    );
  });
}
