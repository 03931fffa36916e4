import { expect, test } from 'vitest';
import { beginFault } from './scheduling/begin-fault.ts';
import { defineFault, type FaultContext, type FaultDefinition } from './fault-kind.ts';
import { withOldNames } from './old-names.ts';
import { faultKinds } from './kinds/registry.ts';
import { fakeLinks } from './testing/fake-links.ts';
import { world } from './testing/world.ts';

/** As release 36c25bba allowed it. */
const everything: FaultDefinition<'old-fault', Record<string, never>, 'members'> = {
  kind: 'old-fault',
  summary: 'does everything',
  provenBy: 'what the system answered',
  befalls: 'members',
  needs: ['process-control', 'pausing', 'data-folder', 'links', 'roles', 'clock', 'disk', 'containers', 'packet-filter'],
  async begin({ system }: FaultContext) {
    const answers = [system.nodes[1]?.directHttpEndpoint, system.leader(), system.elects, await system.crash('n1')];
    await system.restart('n1');
    await system.pause('n2');
    answers.push(await system.isPaused('n2'), (await system.links?.counters())?.length === 2);
    await system.resume('n2');
    answers.push(await system.shutDown('n2'), await system.wipe('n3'));
    await system.waitForRejoin('n3', 1);
    await system.inject('n1', { inject: 'clock-skew', offsetMs: 1, drift: 1 });
    answers.push(`${(await system.inject('n1', { inject: 'none', of: 'slow-disk' })).before.syncs}`);
    await system.containers?.disconnect('n1');
    await system.containers?.dropPackets('n1', 0.5);
    await system.containers?.delayPackets?.('n1', { delayMs: 1, jitterMs: 1 });
    return { proof: () => [{ holds: system.containers?.cannotDropPackets === undefined, text: answers.join(', ') }] };
  },
};

test('a fault of an earlier release reaches every part by its old name', async () => {
  const { context, calls } = world({ leader: 'n1' });
  const kind = defineFault(everything);
  expect(kind.needs.join(' ')).toBe('processes pausing data network roles clocks disks disconnecting packetFilter');
  faultKinds.register({ kind }, 'old.ts');
  const system = { ...context.system, network: fakeLinks(['n1', 'n2']) };
  const proof = await (await beginFault({ kind: 'old-fault', target: 'n1' }, { ...context, system })).proof();
  expect(proof.proven).toBe(true);
  expect(proof.observations[1]).toBe('127.0.0.1:2, n1, true, SIGKILL, true, true, exit code 0, SIGKILL, 0');
  expect(calls.join(', ')).toBe(
    'crash n1, restart n1, pause n2, resume n2, shut down n2, wipe n3, wait for n3, inject clock-skew n1, inject none n1, disconnect n1, drop 0.5 of the packets of n1, delay by 1 to 2 ms the packets of n1',
  );
});

test('an old name whose part is missing says what it needs', async () => {
  const system = withOldNames({ members: [] });
  expect([system.links, system.containers, system.leader()]).toEqual([undefined, undefined, undefined]);
  await expect(system.wipe('n1')).rejects.toThrow('this fault needs services whose data can be deleted');
  await expect(system.inject('n1', { inject: 'full-disk' })).rejects.toThrow('needs a program whose writes can be delayed');
});
