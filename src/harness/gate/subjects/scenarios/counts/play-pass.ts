// Plays the pass of single requests on both sides. Both get the same number of rounds, because a round may add data.

import { known } from '../../../../../runtime/assert.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { createCleanup } from '../../../../../runtime/clean-up.ts';
import type { CountingPass } from '../../../../run/turns.ts';
import type { RouteNames } from '../../../../links/route-names.ts';
import { MIN_REQUESTS } from '../../../../observe/calls/attribution.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import { addressKey } from '../../../../survey/replays.ts';
import { followPlan, type RoundBatch, type RoundProgress } from '../../../../survey/round-plan.ts';
import { shareRouteNames } from '../../../../observe/calls/call-names.ts';
import type { Surroundings } from '../../../../compare/rounds/experiment.ts';
import type { IterationAddress } from '../../../../workloads/action.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import { blaming, onBothSides } from '../both-sides.ts';
import type { RunningSide } from '../running-side.ts';
import type { PassReading, PassReadings } from './counted-routes.ts';
import { listFirstOnlyRoutes } from './first-requests.ts';
import { listPolls, suspectOwnJobs } from './worker-counts.ts';

export interface PassSurroundings extends Surroundings {
  readonly onRound?: (text: string) => void;
}

/** Returns surroundings in which a pass tells how far it is. */
export function withProgress(surroundings: Surroundings, title: string, onStep?: (step: string) => void): PassSurroundings {
  return { ...surroundings, onRound: (text) => onStep?.(`${title}, ${text}`) };
}

export interface PassBatch extends RoundBatch {
  /** The `routeKey`s of the routes that need pauses around their requests. Default: all do. */
  readonly focus?: ReadonlySet<string>;
  /** An earlier iteration to play in place of new ones. */
  readonly replay?: IterationAddress;
}

export interface PassPlan {
  readonly first: PassBatch;
  readonly planMore?: (readings: PassReadings, progress: RoundProgress) => PassBatch | undefined;
  /** Default false. */
  readonly readsPlans?: boolean;
  /** Whether requests without pauses need a CPU time. */
  readonly measuresCpu?: boolean;
  /** Returns undefined if no more single jobs are needed, and otherwise the `evidence` of a `Wait`. Default: workers are not counted. */
  readonly countJobEvidence?: (readings: PassReadings) => number | undefined;
  /** Whether a route's own count has risen, which explains why its service makes more calls. Default false. */
  readonly hasRisenRoute?: (readings: PassReadings) => boolean;
}

type Passes = ReadonlyMap<Side, CountingPass>;

/** Thirty rounds reach a branch that a flow takes one time in ten, with a chance of 96 %. */
export const FULL_PASS: RoundBatch = { rounds: 30, ms: 10_000 };
/** The rounds of a system that cannot be asked for more, or that are added to confirm a CPU time. */
export const FURTHER: RoundBatch = { rounds: 20, ms: 30_000 };
/** A small gain needs many requests before its samples can name a function. */
const PROFILED: RoundBatch = { rounds: 100, ms: 30_000 };
/** The profiled requests of a route should gain this much CPU time together, which is 30 samples of the coarsest profiler. */
const PROFILED_GAIN_MS = 300;
/** Fewer requests cannot tell a gain from a garbage collection. */
const MIN_PROFILED_ROUNDS = 8;

/** @throws ExperimentError that names the side; the signal's reason */
export async function playPassTogether(
  sides: ReadonlyMap<Side, RunningSide>,
  plan: PassPlan,
  surroundings: PassSurroundings,
): Promise<PassReadings> {
  const passes = await onBothSides(sides, surroundings, (running) => running.beginPass({ readsPlans: plan.readsPlans }));
  let readings: PassReadings | undefined;
  const planMore = async (progress: RoundProgress): Promise<PassBatch | undefined> => {
    const read = await onBothSides(passes, surroundings, (pass) => pass.read());
    readings = shareNames(known(read.get('base'), 'BASE runs'), known(read.get('head'), 'HEAD runs'), listNames(passes));
    return plan.planMore?.(readings, progress);
  };
  await followPlan(surroundings.clock, { first: plan.first, planMore }, createPlayer(passes, plan, surroundings));
  const ofRequests = known(readings, 'each batch is read');
  if (plan.countJobEvidence === undefined) return ofRequests;
  const ownJobs = suspectOwnJobs(ofRequests, (side) => passes.get(side)?.jobs?.countOwnCalls());
  if (ownJobs.length > 0 && plan.hasRisenRoute?.(ofRequests) !== true)
    for (const { jobs } of passes.values()) jobs?.includeOwnCalls(ownJobs);
  return addJobs(ofRequests, passes, plan.countJobEvidence, surroundings);
}

/** The function that it returns plays one round on both sides. A round with a focus also goes without think time, if that works. */
function createPlayer(
  passes: Passes,
  { measuresCpu }: PassPlan,
  surroundings: PassSurroundings,
): (round: number, batch: PassBatch) => Promise<void> {
  let usualFailures = 0;
  let keepsThinkTime = false;
  return async (round, { focus: routes, replay }) => {
    surroundings.onRound?.(`iteration ${round}`);
    // Requests without pauses could queue jobs faster than a worker finishes them.
    const hasJobs = [...passes.values()].some(({ jobs }) => jobs?.hasJobs);
    const focus = routes === undefined || hasJobs ? undefined : { routes, keepsThinkTime, ...(measuresCpu && { measuresCpu }) };
    const failures = sum((await onBothSides(passes, surroundings, (pass) => pass.playRound(focus, replay))).values());
    // A replay may fail although the flow needs no think time.
    if (replay !== undefined) return;
    if (focus === undefined) usualFailures = Math.max(usualFailures, failures);
    keepsThinkTime ||= failures > usualFailures;
  };
}

async function addJobs(
  ofRequests: PassReadings,
  passes: Passes,
  countEvidence: NonNullable<PassPlan['countJobEvidence']>,
  surroundings: PassSurroundings,
): Promise<PassReadings> {
  let totals = await onBothSides(passes, surroundings, async ({ jobs }) => jobs?.countTotals());
  const readSide = (side: Side): PassReading => ({
    ...ofRequests[side],
    workers: totals.get(side),
    jobs: passes.get(side)?.jobs?.read() ?? [],
  });
  const read = (): PassReadings => shareNames(readSide('base'), readSide('head'), listNames(passes));
  if (countEvidence(read()) !== undefined)
    totals = await onBothSides(passes, surroundings, async ({ jobs }) => jobs?.separateTimers());
  const first = read();
  if (countEvidence(first) === undefined) return first;
  const polls = listPolls(first);
  const planMore = async ({ rounds }: RoundProgress): Promise<RoundBatch | undefined> => {
    const evidence = countEvidence(read());
    return evidence === undefined ? undefined : { ...FULL_PASS, rounds, wait: { stake: 'verdict', evidence } };
  };
  await followPlan(surroundings.clock, { first: { rounds: MIN_REQUESTS }, planMore }, (round) => {
    surroundings.onRound?.(`the jobs of iteration ${round}`);
    return onBothSides(passes, surroundings, async ({ jobs }) => jobs?.playRound(polls));
  });
  return read();
}

function listNames(passes: Passes): RouteNames[] {
  return [...passes.values()].map(({ routeNames }) => routeNames);
}

function shareNames(base: PassReading, head: PassReading, names: readonly RouteNames[]): PassReadings {
  const requests = shareRouteNames(base, head, names);
  const unpaced =
    requests.base.unpaced && requests.head.unpaced && shareRouteNames(requests.base.unpaced, requests.head.unpaced, names);
  const warmUp = shareRouteNames({ single: base.countedWarmUp ?? [] }, { single: head.countedWarmUp ?? [] }, names);
  const jobs = shareRouteNames({ single: base.jobs ?? [] }, { single: head.jobs ?? [] }, names);
  const join = (side: Side): PassReading => ({
    ...requests[side],
    ...(unpaced && { unpaced: unpaced[side] }),
    countedWarmUp: warmUp[side].single,
    jobs: jobs[side].single,
  });
  return { base: join('base'), head: join('head') };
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
  const play = async (side: Side, limit: RoundBatch) => {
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
  { readsPlans }: Pick<PassPlan, 'readsPlans'> = {},
): Promise<PassReadings> {
  const play = async (side: Side, limit: RoundBatch) => {
    await using cleanup = createCleanup();
    const running = await start(side, cleanup);
    const pass = await blaming(side, surroundings, running.beginPass({ readsPlans }));
    const rounds = await blaming(
      side,
      surroundings,
      repeat(() => pass.playRound(), limit, surroundings),
    );
    const reading = await blaming(side, surroundings, replayFirstIterations(pass));
    const ofJobs = await blaming(side, surroundings, sampleJobs(pass, surroundings));
    return { rounds, reading: { ...reading, ...ofJobs }, names: pass.routeNames };
  };
  // BASE has stopped when a doubt shows, so it gets more rounds from the start.
  const base = await play('base', FURTHER);
  const head = await play('head', { rounds: base.rounds, ms: Infinity });
  return shareNames(base.reading, head.reading, [base.names, head.names]);
}

/** Lets new users repeat the routes that only the warm-up has sent, and resolves with the reading after that. */
async function replayFirstIterations(pass: CountingPass): Promise<PassReading> {
  const reading = await pass.read();
  const addresses = listFirstOnlyRoutes({ base: reading, head: reading }).flatMap(({ head }) => head.requests[0]?.address ?? []);
  if (addresses.length === 0) return reading;
  for (const address of new Map(addresses.map((each) => [addressKey(each), each])).values())
    for (let played = 0; played < MIN_REQUESTS; played++) await pass.playRound(undefined, { ...address, isNewUser: true });
  return pass.read();
}

async function sampleJobs(
  { jobs }: CountingPass,
  surroundings: PassSurroundings,
): Promise<Pick<PassReading, 'workers' | 'jobs'>> {
  await jobs?.countTotals();
  const workers = await jobs?.separateTimers();
  if (jobs === undefined || workers === undefined || workers.calls.length === 0) return { workers };
  const polls = new Set(workers.ongoing.map(callKey));
  await repeat(() => jobs.playRound(polls), { ...FURTHER, rounds: FULL_PASS.rounds }, surroundings);
  return { workers, jobs: jobs.read() };
}

/** Resolves with the number of rounds. */
function repeat(playRound: () => Promise<unknown>, first: RoundBatch, { clock, onRound }: PassSurroundings): Promise<number> {
  return followPlan(clock, { first }, (round) => {
    onRound?.(`iteration ${round} of at most ${first.rounds}`);
    return playRound();
  });
}
