// Contract tests for systems of services: a store, and two front members that ask for its value.

import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import type { With } from '../parts.ts';
import type { RunningSystem } from '../running-system.ts';
import type { LocalSystemOptions } from '../members/launched-system.ts';

type ServicesSystem = RunningSystem & With<'processes' | 'pausing' | 'data'>;

export interface SystemUnderTest {
  /**
   * Starts `store`, and `front` with two members, all of them running member-program.ts. PEER of
   * the front is the address of the store, whose data is prepared with the value 'fresh'. The first
   * member of the front leads.
   */
  readonly launch: (options: LocalSystemOptions & { readonly dataFolder: string }) => Promise<ServicesSystem>;
  /** What is left of the system: processes, containers, networks, volumes. */
  readonly remains: (systemId: string) => Promise<string[]>;
}

const TIMEOUT_MS = 120_000;
const PATIENCE = { timeout: 60_000, interval: 50 };

export function systemContract(name: string, { launch, remains }: SystemUnderTest): void {
  describe(`the contract of systems: ${name}`, () => {
    const systemId = `system-${process.pid}-${name}`;
    let folder: string;
    let system: ServicesSystem;

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'windtunnel-system-'));
      system = await launch({
        systemId,
        dataFolder: folder,
        logFolder: join(folder, 'logs'),
        clock: systemClock,
        random: new Random(freshSeed()),
        links: { seed: 1 },
        observesCalls: true,
      });
    }, TIMEOUT_MS);

    afterAll(async () => {
      await system?.stop();
      rmSync(folder, { recursive: true, force: true });
    }, TIMEOUT_MS);

    const endpointOf = (member: string) =>
      known(
        system.members.find(({ id }) => id === member),
        `there is ${member}`,
      ).endpoint;
    const ask = async (member: string, path: string, options: RequestInit = {}) => {
      const response = await fetch(`http://${endpointOf(member)}${path}`, { signal: AbortSignal.timeout(5_000), ...options });
      const text = await response.text();
      if (!response.ok) throw new Error(text);
      return text;
    };
    const events = (type: string) => system.events.filter((event) => event.type === type).map((event) => event.member);

    test('what others need starts first, and everybody reaches it', async () => {
      expect(system.members.map(({ id }) => id)).toEqual(['store', 'front-1', 'front-2']);
      expect(events('started')[0]).toBe('store');
      expect(events('started').toSorted()).toEqual(['front-1', 'front-2', 'store']);
      expect(await ask('front-1', '/peer')).toBe('fresh');
      expect(await ask('front-2', '/peer')).toBe('fresh');
      if (name === 'packets') return expect(system.notes).toEqual([expect.stringContaining('the faults act on packets')]);
      expect((await system.calls?.take())?.totals).toMatchObject(
        ['front-1', 'front-2'].map((from) => ({ from, to: 'store', name: 'GET /value', calls: 1 })),
      );
    });

    test('a member that leads is known', async () => {
      await system.roles?.waitForLeader(PATIENCE.timeout);
      expect(system.roles?.leader()).toBe('front-1');
    });

    test('what a member prints is in its log', () => {
      for (const { id } of system.members) {
        const file = join(folder, 'logs', `${id}.log`);
        expect(existsSync(file), file).toBe(true);
        expect(readFileSync(file, 'utf8')).toContain('listens on');
      }
    });

    test(
      'one link is cut and the others carry on',
      async () => {
        const links = known(system.network, 'there are links');
        const cut = await links.apply([{ from: 'front-1', to: 'store', rule: { block: 'cut' } }]);
        await expect(ask('front-1', '/peer')).rejects.toThrow('fetch failed');
        expect(await ask('front-2', '/peer')).toBe('fresh');
        expect(await ask('store', '/value')).toBe('fresh');
        await cut.lift();
        expect(await ask('front-1', '/peer')).toBe('fresh');
      },
      TIMEOUT_MS,
    );

    test(
      'a member that is killed comes back on its data and at its address',
      async () => {
        await ask('store', '/value', { method: 'PUT', body: 'written' });
        expect(await system.processes.crash('store')).toBe('SIGKILL');
        await expect(ask('front-1', '/peer')).rejects.toThrow('fetch failed');
        await system.processes.restart('store');
        expect(await ask('front-1', '/peer')).toBe('written');
      },
      TIMEOUT_MS,
    );

    test(
      'a member that lost its data begins anew',
      async () => {
        expect(await system.data.wipe('store')).toBe('SIGKILL');
        await system.processes.restart('store');
        expect(await ask('store', '/value')).toBe('fresh');
      },
      TIMEOUT_MS,
    );

    test(
      'a member that is paused does not answer, and goes on',
      async () => {
        await system.pausing.pause('store');
        expect(await system.pausing.isPaused('store')).toBe(true);
        await expect(ask('front-2', '/peer')).rejects.toThrow(/Timeout/i);
        await system.pausing.resume('store');
        expect(await system.pausing.isPaused('store')).toBe(false);
        await vi.waitFor(async () => expect(await ask('front-2', '/peer')).toBe('fresh'), PATIENCE);
      },
      TIMEOUT_MS,
    );

    test(
      'a member ends in good order when it is asked to, and starts again',
      async () => {
        expect(await system.processes.shutDown('front-2')).toBe('exit code 0');
        await system.processes.restart('front-2');
        expect(await ask('front-2', '/peer')).toBe('fresh');
      },
      TIMEOUT_MS,
    );

    test(
      'it is stopped in the opposite order, and nothing is left',
      async () => {
        expect(await remains(systemId)).not.toEqual([]);
        const before = events('exited').length;
        await system.stop();
        expect(events('exited').slice(before).at(-1)).toBe('store');
        await vi.waitFor(async () => expect(await remains(systemId)).toEqual([]), PATIENCE);
      },
      TIMEOUT_MS,
    );
  });
}
