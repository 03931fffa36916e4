// Tests the proofs of the faults of simulated disks, with fake disks that only count.

import { describe, expect, test } from 'vitest';
import { settle } from '../../../runtime/virtual-clock.ts';
import type { DiskCounts } from '../../systems/disk/vocabulary.ts';
import { CLIENT } from '../../links/rule.ts';
import type { Parts, PowerLoss, SimulatedDisks } from '../../systems/parts.ts';
import { beginFault } from '../scheduling/begin-fault.ts';
import type { UntimedFault } from '../fault-kind.ts';
import { fakeLinks } from '../testing/fake-links.ts';
import { world } from '../testing/world.ts';

const BEFORE: DiskCounts = { writes: 9, writtenBytes: 900, fsyncs: 8, delayedFsyncs: 5, failedFsyncs: 5, refusedWrites: 5 };
const NEVER_WROTE = expect.stringContaining('n1 never wrote to its data folder') as string;

interface Course {
  /** The counts at the end of the fault. */
  readonly after?: Partial<DiskCounts>;
  /** How the member's process ends during the fault. */
  readonly ending?: string;
  readonly loss?: Partial<PowerLoss>;
  readonly parts?: Parts;
}

async function runOnDisk(fault: UntimedFault, { after, ending, loss, parts }: Course) {
  const { context, calls, clock, end } = world();
  let counts = BEFORE;
  const simulatedDisks: SimulatedDisks = {
    model: 'ext4',
    members: ['n1'],
    async cutPower(victims, beforeKill) {
      calls.push('stop the disks');
      await beforeKill?.();
      calls.push('kill');
      return victims.map(({ member }) => ({
        member,
        how: 'SIGKILL',
        writtenBytes: 900,
        bytes: 0,
        files: [],
        names: [],
        ...loss,
      }));
    },
    setFaults: async (member, faults) => void calls.push(`set ${member} ${JSON.stringify(faults)}`),
    counts: async () => counts,
    countsInService: async () => counts,
  };
  const active = await beginFault(
    { ...fault, target: 'n1' },
    { ...context, system: { ...context.system, simulatedDisks, ...parts } },
  );
  counts = { ...BEFORE, ...after };
  if (ending !== undefined) end('n1', ending);
  const ended = active.end();
  await settle();
  clock.advance(500);
  await ended;
  return { calls, ...(await active.proof()) };
}

const proofWith = (proven: boolean, ...observations: string[]) => ({
  proven,
  observations: expect.arrayContaining(observations),
});

describe.each([
  ['slow-disk', 'delayedFsyncs', '1 fsync of n1 took 50.0ms longer', '{"fsyncDelayMs":50}', '{"fsyncDelayMs":0}'],
  ['failing-fsync', 'failedFsyncs', '1 fsync of n1 failed with EIO', '{"failFsync":true}', '{"failFsync":false}'],
  ['full-disk', 'refusedWrites', '1 write of n1 failed with ENOSPC', '{"full":true}', '{"full":false}'],
])('%s', (kind, counter, observation, on, off) => {
  const fault = { kind, delay: 50 };

  test(`is proven if ${counter} rises, and undoes only its own setting`, async () => {
    expect(await runOnDisk(fault, { after: { [counter]: 6 } })).toMatchObject({
      ...proofWith(true, observation),
      calls: [`set n1 ${on}`, `set n1 ${off}`],
    });
  });

  test('is not proven if only other counts rise', async () => {
    const after = { delayedFsyncs: 6, failedFsyncs: 6, refusedWrites: 6, [counter]: 5 };
    expect(await runOnDisk(fault, { after })).toMatchObject(proofWith(false, expect.stringMatching(/^n1 .* while its /)));
  });

  test('is not proven on a disk that was never written', async () => {
    expect(await runOnDisk(fault, { after: { writtenBytes: 0 } })).toMatchObject(proofWith(false, NEVER_WROTE));
  });
});

test.each([
  ['exit code 1', true],
  ['SIGKILL', false],
  ['in good order, by SIGTERM', false],
])('a failing fsync restarts a member that ended with %s: %s', async (ending, restarts) => {
  const { calls, observations } = await runOnDisk({ kind: 'failing-fsync' }, { after: { failedFsyncs: 6 }, ending });
  expect(calls.includes('restart n1')).toBe(restarts);
  expect(observations.slice(2)).toEqual(restarts ? ['n1 ended (exit code 1)', 'n1 came back on its data'] : ['n1 kept running']);
});

describe('power-failure', () => {
  const fault = { kind: 'power-failure', torn: false };
  const files = [{ path: 'wal', bytes: 12, torn: false }];

  test.each<[Partial<PowerLoss>, boolean, string]>([
    [{}, true, 'n1 lost power, and had nothing unsynced'],
    [{ bytes: 12, files, names: ['a'] }, true, 'n1 lost power, and lost 12 unsynced bytes: 12 of wal; and 1 change of names: a'],
    [{ how: 'exit code 1' }, false, 'the process of n1 ended for another reason: exit code 1'],
    [{ writtenBytes: 0 }, false, NEVER_WROTE],
  ])('with %j is proven: %s', async (loss, proven, observation) => {
    expect(await runOnDisk(fault, { loss })).toMatchObject(proofWith(proven, observation, 'n1 came back on its data'));
  });

  test('silences the member after its disk stops and before it is killed', async () => {
    const { calls } = await runOnDisk(fault, {});
    expect(calls).toEqual(['stop the disks', 'disconnect n1', 'kill', 'reconnect n1', 'restart n1']);
  });

  test('does not start a member that another fault had stopped', async () => {
    const result = await runOnDisk(fault, { loss: { how: undefined } });
    expect(result).toMatchObject(proofWith(true, 'n1 lost power while it was down, and had nothing unsynced'));
    expect(result.calls).not.toContain('restart n1');
  });

  test('holds the links of a member that cannot be disconnected, and resets them afterwards', async () => {
    const network = fakeLinks(['n1', 'n2', 'n3', CLIENT]);
    await runOnDisk(fault, { parts: { disconnecting: undefined, network } });
    const directions = ['n2', 'n3', CLIENT].flatMap((other) => [`n1->${other}`, `${other}->n1`]);
    expect(network.calls).toEqual([
      ...directions.map((key) => `apply ${key} {"block":"hold"}`),
      ...directions.map((key) => `reset ${key}`),
      'lift',
    ]);
  });

  test('says so if nothing can silence the member', async () => {
    expect(await runOnDisk(fault, { parts: { disconnecting: undefined } })).toMatchObject(
      proofWith(true, 'without links, the others saw the connections close at once'),
    );
  });
});
