import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { membersOf, rolesOf } from '../testing/world.ts';
import { runFaultsInTurn } from './in-turn.ts';

const RECOVERY_MS = 2_000;
const crash = (target, atMs) => ({ by: 'scenario', fault: { kind: 'crash', target, atMs, durationMs: 1_000, optional: true } });
const THRICE = [1_000, 4_000, 7_000].map((atMs) => crash('leader', atMs));

/** Returns the starts of the faults, and the time at which the last recovery has ended. */
async function play(faults, { restartMs = 0, ledFromMs = 0, restMs = 0, keepsRepeats = false } = {}) {
  const clock = new VirtualClock();
  const processes = { crash: async () => 'SIGKILL', restart: () => sleep(clock, restartMs), ended: () => new Promise(() => {}) };
  const system = { members: [], roles: rolesOf(() => (clock.now() >= ledFromMs ? 'n1' : undefined)), processes };
  const witness = { operationsSucceeded: () => 5, highestLeaderTerm: () => 1 };
  const surroundings = { clock, everybody: membersOf({ node: 3 }), system, witness, random: new Random(1) };
  const ignore = () => {};
  const listeners = { onStart: ignore, onCarriedOut: ignore, onEnd: ignore, impossible: ignore };
  const options = { faults, surroundings, clock, originMs: 0, signal: new AbortController().signal, ...listeners };
  const recovery = { minMs: RECOVERY_MS, keepsRepeats, awaitRest: () => sleep(clock, restMs) };
  const playing = runFaultsInTurn(options, recovery, 30_000).then((outcome) => [
    ...outcome.faults.map(({ startMs }) => startMs),
    clock.now(),
  ]);
  await clock.advanceAsync(40_000);
  return playing;
}

test('faults keep their times while the system recovers in time', async () => {
  expect(await play(THRICE)).toEqual([1_000, 4_000, 7_000, 10_000]);
});

test('a slow restart delays the next fault, and costs repetitions', async () => {
  expect(await play(THRICE, { restartMs: 3_000 })).toEqual([1_000, 7_000, 13_000]);
});

test('each fault is played once, however slow the restarts are', async () => {
  const faults = [crash('leader', 1_000), crash('follower', 4_000), crash('leader', 7_000)];
  expect(await play(faults, { restartMs: 8_000 })).toEqual([1_000, 12_000, 23_000]);
});

test('a fault on the leader waits for one', async () => {
  expect(await play(THRICE, { ledFromMs: 1_500 })).toEqual([1_500, 4_500, 7_500, 10_500]);
});

test('a slow recovery delays the next fault, and costs repetitions unless they are to be kept', async () => {
  expect(await play(THRICE, { restMs: 6_000 })).toEqual([1_000, 10_000]);
  expect(await play(THRICE, { restMs: 6_000, keepsRepeats: true })).toEqual([1_000, 10_000, 19_000, 28_000]);
});
