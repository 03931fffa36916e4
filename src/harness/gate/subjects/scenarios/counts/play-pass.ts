// Plays the pass of single requests on both sides. Both get the same number of rounds, because a round may add data.

import { known } from '../../../../../runtime/assert.ts';
import { createCleanup } from '../../../../../runtime/clean-up.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import { shareRouteNames } from '../../../../observe/calls/call-names.ts';
import type { Surroundings } from '../../../../compare/rounds/experiment.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import { blaming, onBothSides } from '../both-sides.ts';
import type { RunningSide } from '../running-side.ts';
import type { PassReadings } from './counted-routes.ts';

export interface PassSurroundings extends Surroundings {
  readonly onRound?: (round: number, maxRounds: number) => void;
}

/** Returns surroundings in which a pass tells how far it is. */
export function withProgress(surroundings: Surroundings, title: string, onStep?: (step: string) => void): PassSurroundings {
  return { ...surroundings, onRound: (round, maxRounds) => onStep?.(`${title}, iteration ${round} of at most ${maxRounds}`) };
}

interface PassLimit {
  readonly rounds: number;
  /** No round begins after this time, once there are `MIN_REQUESTS` rounds. */
  readonly ms: number;
}

/** Thirty rounds reach a branch that a flow takes one time in ten, with a chance of 96 %. */
const FIRST: PassLimit = { rounds: 30, ms: 10_000 };
/** Rounds that are added while a doubt remains. */
const FURTHER: PassLimit = { rounds: 20, ms: 30_000 };
/** A small gain needs many requests before its samples can name a function. */
const PROFILED: PassLimit = { rounds: 100, ms: 30_000 };
/** The profiled requests of a route should gain this much CPU time together, which is 30 samples of the coarsest profiler. */
const PROFILED_GAIN_MS = 300;
/** Fewer requests cannot tell a gain from a garbage collection. */
const MIN_PROFILED_ROUNDS = 8;
const MAX_EXTENSIONS = 4;

/** @throws ExperimentError that names the side; the signal's reason */
export async function playPassTogether(
  sides: ReadonlyMap<Side, RunningSide>,
  needsMore: (readings: PassReadings) => boolean,
  surroundings: PassSurroundings,
  maxExtensions = MAX_EXTENSIONS,
): Promise<PassReadings> {
  const passes = await onBothSides(sides, surroundings, (running) => running.beginPass());
  const play = async (limit: PassLimit): Promise<PassReadings> => {
    await repeat(() => onBothSides(passes, surroundings, (pass) => pass.playRound()), limit, surroundings);
    const readings = await onBothSides(passes, surroundings, (pass) => pass.read());
    const names = [...passes.values()].map(({ routeNames }) => routeNames);
    return shareRouteNames(known(readings.get('base'), 'BASE runs'), known(readings.get('head'), 'HEAD runs'), names);
  };
  let readings = await play(FIRST);
  for (let extensions = 0; extensions < maxExtensions && needsMore(readings); extensions++) readings = await play(FURTHER);
  const workers = await onBothSides(passes, surroundings, async (pass) => pass.countWorkers?.());
  return { base: { ...readings.base, workers: workers.get('base') }, head: { ...readings.head, workers: workers.get('head') } };
}

export interface ProfiledPass {
  readonly readings: PassReadings;
  /** Why profiles are missing. */
  readonly notes: readonly string[];
}

/**
 * Plays single requests with profilers, on one side after the other, so that neither takes the other's CPU.
 * @param start starts a side with profilers. Rejects like `playPassTogether`
 * @param gainMs the smallest gain of CPU time in one request that needs an explanation
 */
export async function playProfiledPass(
  start: (side: Side, cleanup: AsyncDisposableStack) => Promise<RunningSide>,
  gainMs: number,
  surroundings: PassSurroundings,
): Promise<ProfiledPass> {
  const play = async (side: Side, limit: PassLimit) => {
    await using cleanup = createCleanup();
    const pass = await (await start(side, cleanup)).beginPass({ isProfiled: true });
    const rounds = await repeat(() => pass.playRound(), limit, surroundings);
    const notes = (await pass.endProfiles()).map((note) => `In ${side.toUpperCase()}, ${note}.`);
    return { rounds, notes, reading: await pass.read(), names: pass.routeNames };
  };
  const wanted = Math.min(PROFILED.rounds, Math.max(MIN_PROFILED_ROUNDS, Math.ceil(PROFILED_GAIN_MS / gainMs)));
  // HEAD is the slower side, so it decides how many rounds fit.
  const head = await blaming('head', surroundings, play('head', { ...PROFILED, rounds: wanted }));
  const base = await blaming('base', surroundings, play('base', { rounds: head.rounds, ms: Infinity }));
  return {
    readings: shareRouteNames(base.reading, head.reading, [base.names, head.names]),
    notes: [...base.notes, ...head.notes],
  };
}

/** Starts one side after the other, for systems that cannot run side by side. Rejects like `playPassTogether`. */
export async function playPassApart(
  start: (side: Side, cleanup: AsyncDisposableStack) => Promise<RunningSide>,
  surroundings: PassSurroundings,
): Promise<PassReadings> {
  const play = async (side: Side, limit: PassLimit) => {
    await using cleanup = createCleanup();
    const running = await start(side, cleanup);
    const pass = await blaming(side, surroundings, running.beginPass());
    const rounds = await blaming(
      side,
      surroundings,
      repeat(() => pass.playRound(), limit, surroundings),
    );
    return { rounds, reading: { ...(await pass.read()), workers: await pass.countWorkers?.() }, names: pass.routeNames };
  };
  // BASE has stopped when a doubt shows, so it gets more rounds from the start.
  const base = await play('base', FURTHER);
  const head = await play('head', { rounds: base.rounds, ms: Infinity });
  return shareRouteNames(base.reading, head.reading, [base.names, head.names]);
}

/** Resolves with the number of rounds. */
async function repeat(
  playRound: () => Promise<unknown>,
  limit: PassLimit,
  { clock, onRound }: PassSurroundings,
): Promise<number> {
  const deadlineMs = clock.now() + limit.ms;
  let rounds = 0;
  for (; rounds < limit.rounds && (rounds < MIN_REQUESTS || clock.now() < deadlineMs); rounds++) {
    onRound?.(rounds + 1, limit.rounds);
    await playRound();
  }
  return rounds;
}
