import { describe, expect, test } from 'vitest';
import { sleep } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { FailedStartError } from '../../systems/running-system.ts';
import type { ValidFault } from '../fault-kind.ts';
import { type FaultsOutcome, type PlannedFault, runFaults } from './schedule.ts';
import { fakeLinks } from '../testing/fake-links.ts';
import { membersOf, rolesOf } from '../testing/world.ts';

function schedule(
  faults: readonly ValidFault[],
  crash: (node: string) => Promise<string> = async () => 'SIGKILL',
  restart: (node: string) => Promise<void> = async () => {},
  by: PlannedFault['by'] = 'scenario',
  fallen: readonly string[] = [],
  originMs = 0,
) {
  const clock = new VirtualClock();
  const [stop, interruption] = [new AbortController(), new AbortController()];
  const seen: string[] = [];
  const carriedOut: number[] = [];
  let outcome: FaultsOutcome | undefined;
  const state = { term: 1, leader: 'n1' as string | undefined, applyMs: 0 };
  const links = fakeLinks(['n1', 'n2']);
  void runFaults({
    faults: faults.map((fault) => ({ fault, by })),
    impossible: ({ kind }) => (kind === 'wipe' ? 'nothing to wipe' : undefined),
    fallen: () => fallen,
    surroundings: {
      clock,
      everybody: membersOf({ node: 3 }),
      system: {
        members: [],
        roles: rolesOf(() => state.leader),
        network: { ...links, apply: (rules) => sleep(clock, state.applyMs).then(() => links.apply(rules)) },
        processes: {
          crash: async (node) => {
            seen.push(`crash ${node}@${clock.now()}`);
            return crash(node);
          },
          restart: async (node) => {
            seen.push(`restart ${node}@${clock.now()}`);
            await restart(node);
          },
          shutDown: async () => 'exit code 0',
          ended: () => new Promise(() => {}),
        },
        pausing: {
          pause: async (node) => {
            seen.push(`pause ${node}@${clock.now()}`);
          },
          resume: async (node) => {
            seen.push(`resume ${node}@${clock.now()}`);
          },
          isPaused: () => Promise.resolve(true),
        },
      },
      witness: { operationsSucceeded: () => 5, highestLeaderTerm: () => state.term },
      random: new Random(1),
      interrupted: interruption.signal,
    },
    clock,
    originMs,
    onStart: (atMs) => seen.push(`start@${atMs}`),
    onCarriedOut: (atMs) => carriedOut.push(atMs),
    onEnd: (atMs) => seen.push(`end@${atMs}`),
    signal: stop.signal,
  }).then((done) => (outcome = done));
  return { clock, stop, interruption, seen, carriedOut, state, records: () => outcome?.faults, skipped: () => outcome?.skipped };
}

const crashAt = (atMs: number, durationMs: number, target = 'n2'): ValidFault => ({ kind: 'crash', atMs, durationMs, target });

test('faults begin and end at their times, also when they overlap', async () => {
  const { clock, seen, records } = schedule([crashAt(100, 300, 'n2'), crashAt(200, 50, 'n3')]);
  await clock.advanceAsync(1_000);
  expect(seen).toEqual([
    'start@100',
    'crash n2@100',
    'start@200',
    'crash n3@200',
    'restart n3@250',
    'end@250',
    'restart n2@400',
    'end@400',
  ]);
  expect(records()?.map((record) => [record.nodes, record.startMs, record.endMs, record.proof.proven])).toEqual([
    [['n2'], 100, 400, true],
    [['n3'], 200, 250, true],
  ]);
  expect(clock.pendingTimers).toBe(0);
});

test('that a fault is carried out is told when it is, and of none that cannot be', async () => {
  const killed = schedule([crashAt(100, 300)], async () => {
    await sleep(killed.clock, 30);
    return 'SIGKILL';
  });
  await killed.clock.advanceAsync(1_000);
  expect([killed.seen[0], killed.carriedOut]).toEqual(['start@100', [130]]);
  const impossible = schedule([crashAt(100, 100)], () => Promise.reject(new Error('no such process')));
  await impossible.clock.advanceAsync(1_000);
  expect(impossible.carriedOut).toEqual([]);
});

test('a pause is carried out as one', async () => {
  const { clock, seen } = schedule([{ kind: 'pause', atMs: 10, durationMs: 20, target: 'n3' }]);
  await clock.advanceAsync(100);
  expect(seen).toEqual(['start@10', 'pause n3@10', 'resume n3@30', 'end@30']);
});

test('an interrupt undoes what lasts and begins nothing more', async () => {
  const { clock, stop, seen, records } = schedule([crashAt(100, 60_000), crashAt(5_000, 100)]);
  await clock.advanceAsync(1_000);
  stop.abort();
  await clock.advanceAsync(0);
  expect(seen).toEqual(['start@100', 'crash n2@100', 'restart n2@1000', 'end@1000']);
  expect(records()?.length).toBe(1);
  expect(records()?.[0]?.proof.observations).toContain('the fault was cut short');
  expect(clock.pendingTimers).toBe(0);
});

test.each([
  [900, 1_000, undefined],
  [4_000, 10_000, undefined],
  [4_000, 3_000, 'the fault took 4.0s to begin, so requests in that time may not have been affected'],
])('a partition that needs %i ms to begin, and is to last %i, has the doubt: %s', async (applyMs, durationMs, doubt) => {
  const { clock, state, records } = schedule([{ kind: 'partition', between: ['n1', 'n2'], mode: 'hold', atMs: 100, durationMs }]);
  state.applyMs = applyMs;
  await clock.advanceAsync(20_000);
  const { observations = [], doubt: found } = records()?.[0]?.proof ?? {};
  expect(observations).toContain('nothing goes between n1 and n2');
  expect([found, observations.find((each) => each.includes('to begin'))]).toEqual([doubt, doubt]);
});

test('a partition that starts late is shorter than planned, and has the same doubt', async () => {
  const partition: ValidFault = { kind: 'partition', between: ['n1', 'n2'], mode: 'hold', atMs: 100, durationMs: 4_000 };
  // The schedule gets its first turn 2.5 s into the scenario, as when a busy machine stalls the thread.
  const { clock, records } = schedule([partition], undefined, undefined, 'scenario', [], -2_500);
  await clock.advanceAsync(20_000);
  expect(records()?.[0]).toMatchObject({
    startMs: 2_500,
    endMs: 4_100,
    proof: { doubtKind: 'slow-start', doubt: expect.stringContaining('took 2.4s to begin') },
  });
});

test('only Ctrl-C ends the wait for a member that does not come back', async () => {
  const { clock, stop, interruption, seen, records } = schedule([crashAt(100, 100)], undefined, () => new Promise(() => {}));
  await clock.advanceAsync(1_000);
  // After a threshold has ended the load, the final reads still need the member.
  stop.abort();
  await clock.advanceAsync(59_000);
  expect(records()).toBeUndefined();
  interruption.abort();
  await clock.advanceAsync(10_000);
  expect(seen.at(-1)).toBe('end@65000');
  expect(records()?.[0]?.proof.observations).toContain('n2 was still starting when the run was interrupted');
  expect(records()?.[0]?.proof.proven).toBe(false);
  expect(clock.pendingTimers).toBe(0);
});

test('a fault that cannot be carried out or undone is one without proof, not the end of the run', async () => {
  const impossible = schedule([crashAt(100, 100)], () => Promise.reject(new Error('no such process')));
  await impossible.clock.advanceAsync(1_000);
  expect(impossible.records()?.[0]?.proof).toEqual({
    proven: false,
    observations: ['the fault could not be carried out: no such process'],
  });
  expect(impossible.seen.at(-1)).toBe('end@100');

  const lasting = schedule([crashAt(100, 100)], undefined, () => Promise.reject(new Error('does not start')));
  await lasting.clock.advanceAsync(1_000);
  expect(lasting.records()?.[0]?.proof.proven).toBe(false);
  expect(lasting.records()?.[0]?.proof.observations).toContain('the fault could not be undone: does not start');
});

test('a fault on the leader needs one', async () => {
  const { clock, state, records } = schedule([crashAt(100, 100, 'leader')]);
  state.leader = undefined;
  await clock.advanceAsync(1_000);
  expect(records()?.[0]?.proof).toMatchObject({ proven: false });
});

describe('a fault of the nemesis is skipped, with the reason, and nothing else is', () => {
  const nemesis = (faults: readonly ValidFault[], restart?: (node: string) => Promise<void>) =>
    schedule(faults, undefined, restart, 'nemesis');

  test('when nobody leads whom it could befall', async () => {
    const { clock, state, seen, records, skipped } = nemesis([
      crashAt(100, 100, 'leader'),
      { kind: 'partition', shape: 'isolate-leader', mode: 'hold', clients: false, atMs: 300, durationMs: 100 },
      crashAt(500, 100, 'n3'),
    ]);
    state.leader = undefined;
    await clock.advanceAsync(1_000);
    expect(skipped()).toEqual([
      { kind: 'crash', target: 'leader', atMs: 100, reason: 'there was no leader at that moment' },
      { kind: 'partition', target: 'isolate-leader', atMs: 300, reason: 'there was no leader at that moment' },
    ]);
    // The load does not learn of faults that did not begin.
    expect(seen).toEqual(['start@500', 'crash n3@500', 'restart n3@600', 'end@600']);
    expect(records()).toMatchObject([{ target: 'n3', proof: { proven: true } }]);
  });

  test('when the target cannot have it', async () => {
    const { clock, seen, skipped } = nemesis([{ ...crashAt(100, 100), kind: 'wipe' }]);
    await clock.advanceAsync(1_000);
    expect(skipped()).toEqual([{ kind: 'wipe', target: 'n2', atMs: 100, reason: 'nothing to wipe' }]);
    expect(seen).toEqual([]);
  });

  test('when the one before it takes longer to be undone than planned', async () => {
    const comesBack = Promise.withResolvers<void>();
    const { clock, records, skipped } = nemesis([crashAt(100, 100, 'n2'), crashAt(500, 100, 'leader')], () => comesBack.promise);
    await clock.advanceAsync(700);
    comesBack.resolve();
    await clock.advanceAsync(100);
    expect(skipped()).toEqual([{ kind: 'crash', target: 'leader', atMs: 500, reason: 'the crash of n2 had not ended yet' }]);
    expect(records()).toMatchObject([{ target: 'n2', startMs: 100, endMs: 700 }]);
  });

  test('not when it cannot be carried out for a reason of its own: that is one without proof', async () => {
    const { clock, records, skipped } = nemesis([{ kind: 'slow-disk', target: 'n2', delay: 5, atMs: 100, durationMs: 100 }]);
    await clock.advanceAsync(1_000);
    expect(skipped()).toEqual([]);
    expect(records()?.[0]?.proof).toMatchObject({ proven: false });
  });
});

describe('an optional fault', () => {
  const optional = (atMs: number, target: string): ValidFault => ({
    kind: 'pause',
    atMs,
    durationMs: 100,
    target,
    optional: true,
  });

  test('may overlap another one, but not on its member', async () => {
    const { clock, records, skipped } = schedule([crashAt(100, 500, 'n1'), optional(200, 'leader'), optional(300, 'n2')]);
    await clock.advanceAsync(1_000);
    expect(records()?.map(({ nodes }) => nodes)).toEqual([['n1'], ['n2']]);
    expect(skipped()).toMatchObject([{ target: 'leader', reason: 'the crash of n1 had not ended yet' }]);
  });

  test('is skipped while nobody leads', async () => {
    const { clock, state, skipped } = schedule([optional(200, 'leader')]);
    state.leader = undefined;
    await clock.advanceAsync(1_000);
    expect(skipped()).toMatchObject([{ reason: 'there was no leader at that moment' }]);
  });
});

test('a member that does not start again leaves its crash proven', async () => {
  const { clock, records } = schedule([crashAt(100, 100)], undefined, () => Promise.reject(new FailedStartError('bad log')));
  await clock.advanceAsync(1_000);
  expect(records()).toMatchObject([{ restarts: true, proof: { proven: true } }]);
  expect(records()?.[0]?.proof.observations).toContain('n2 did not start again');
});

test('a fault on a member that has ended for good is skipped, and one on another member is not', async () => {
  const { clock, records, skipped } = schedule([crashAt(100, 50), crashAt(200, 50, 'n3')], undefined, undefined, 'scenario', [
    'n2',
  ]);
  await clock.advanceAsync(1_000);
  expect(records()).toMatchObject([{ nodes: ['n3'] }]);
  expect(skipped()).toMatchObject([{ target: 'n2', reason: 'n2 had not come back' }]);
});

test('a nemesis leaves all members alone once one has ended for good', async () => {
  const { clock, records, skipped } = schedule([crashAt(100, 50, 'n3')], undefined, undefined, 'nemesis', ['n2']);
  await clock.advanceAsync(1_000);
  expect(records()).toEqual([]);
  expect(skipped()).toMatchObject([{ target: 'n3', reason: 'n2 had not come back' }]);
});

test('the times of a fault count from the origin of the run, not from that of the clock', async () => {
  const { clock, seen, carriedOut, records } = schedule([crashAt(100, 50)], undefined, undefined, 'scenario', [], 500);
  await clock.advanceAsync(1_000);
  expect(seen).toEqual(['start@100', 'crash n2@600', 'restart n2@650', 'end@150']);
  expect([carriedOut, records()]).toMatchObject([[100], [{ startMs: 100, endMs: 150 }]]);
});
