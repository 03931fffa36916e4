// Plays one round of a benchmark: a fresh process for each side (BASE and HEAD), on the same core, with alternating samples.
// Other load on the machine then affects both sides equally.

import { known } from '../../../../runtime/assert.ts';
import type { Surroundings } from '../../../compare/rounds/experiment.ts';
import { BenchmarkProcess, type BenchmarkProcessOptions, type SideSettings } from './benchmark-process.ts';
import type { Injected, Sample } from './benchmark-protocol.ts';

export const SIDES = ['base', 'head'] as const;
export type Side = (typeof SIDES)[number];

const SAMPLES = 24;

/** Sampling time limit per side. Slow calls get fewer samples, but at least three. */
const MAX_SAMPLING_MS = 250;
const MIN_SAMPLES = 3;

/** Limit for a long round, in case the samples are far shorter than planned. */
const MAX_LONG_SAMPLES = 600;

/**
 * Samples that another process disturbed are repeated. The total number of samples is limited to this multiple of the wanted
 * number.
 */
const MAX_TIMES_AS_MANY = 3;

/** Disturbed samples are dropped only if at least this share of the wanted number of samples remains. */
const MIN_UNDISTURBED = 1 / 3;

/** Allocation is measured over one batch that has as many calls as this many samples, or as all if they are fewer. */
const ALLOCATION_SAMPLES = 8;

/**
 * Retained memory is measured after a fixed number of calls: as many calls as the slower side (BASE or HEAD) makes in this time.
 */
const RETAINING_MS = 90;

export interface Projects extends Readonly<Record<Side, string>> {
  /** The checkout in which the gate was started. Neither side may load modules from it. */
  readonly checkout?: string | undefined;
  /** Set if the sides are variants of a sweep. Errors then have their names. */
  readonly variants?: Readonly<Record<Side, SideSettings & { readonly name: string }>>;
}

/** Returns where and with which settings the process of a side runs. */
export function placeOfSide(projects: Projects, side: Side): Omit<BenchmarkProcessOptions, 'core' | 'clock' | 'signal'> {
  const { name = side, variables, node } = projects.variants?.[side] ?? {};
  return { side: name, folder: projects[side], checkout: projects.checkout, variables, node };
}

export interface BenchmarkSide {
  /** Benchmark file, relative to the project. */
  readonly file: string;
  /** The benchmark's key in that file. Default: `BenchmarkPair.name`. */
  readonly name?: string | undefined;
  readonly calls: number;
  readonly sampleMs: number;
  readonly injected?: Injected | undefined;
}

export interface BenchmarkPair extends Readonly<Record<Side, BenchmarkSide>> {
  readonly projects: Projects;
  readonly name: string;
  /** Whether the file's runner calls its other benchmarks once, because this one needs what they leave behind. */
  readonly callsOthers?: boolean;
  /** Minimum warm-up of each side. Default: until the benchmark stops getting faster for a moment. */
  readonly warmUpMs?: number;
}

/** Each side's samples in nanoseconds per operation, in the order in which they were taken. */
export type PairedSamples = Readonly<Record<Side, readonly number[]>>;

export interface PairedRound {
  readonly samples: PairedSamples;
  readonly memory: Readonly<Record<Side, MemoryUse>>;
}

interface MemoryUse {
  /** Bytes allocated per operation, or the noise floor if that is higher. */
  readonly allocatedBytes: number;
  /** Memory in use once the suite is prepared, Node included. */
  readonly preparedBytes: number;
  /** Memory in use after the same number of operations on both sides, Node included. */
  readonly finalBytes: number;
}

/**
 * Measures one round. Both processes have exited when the promise settles.
 * @param samplingMs sampling time of each side, for a long round (see stall-watch.ts)
 * @throws BenchmarkProcessError, or the signal's reason
 */
export async function playPairedRound(
  pair: BenchmarkPair,
  surroundings: Surroundings,
  samplingMs?: number,
): Promise<PairedRound> {
  const { random, signal, clock, core, spareCore } = surroundings;
  const { projects, name, callsOthers } = pair;
  const processes = new Map<Side, BenchmarkProcess>();
  const held = new Map<Side, Omit<MemoryUse, 'allocatedBytes'>>();
  const memoryAfter = Math.ceil(Math.min(...SIDES.map((side) => (pair[side].calls * RETAINING_MS) / pair[side].sampleMs)));
  const commandFor = (side: Side) => {
    const { calls, injected } = pair[side];
    return { calls, ...(injected !== undefined && { injected }) };
  };
  await using cleanup = new AsyncDisposableStack();
  const ready = async (side: Side, on: number | undefined) => {
    const process = new BenchmarkProcess({ ...placeOfSide(projects, side), core: on, clock, signal });
    cleanup.defer(() => process.close());
    processes.set(side, process);
    await process.ask({ do: 'prepare', file: pair[side].file, name: pair[side].name ?? name, callsOthers }, 'prepared');
    const before = await process.ask({ do: 'measure-memory' }, 'memory');
    const after = await process.ask({ do: 'warm', ...commandFor(side), memoryAfter, minMs: pair.warmUpMs }, 'warm');
    held.set(side, { preparedBytes: before.usedBytes, finalBytes: known(after.usedBytes, 'it was asked for') });
    return process;
  };
  const processOf = (side: Side) => known(processes.get(side), 'one of each side was started');
  const sample = async (side: Side) => (await processOf(side).ask({ do: 'sample', ...commandFor(side) }, 'sampled')).sample;
  const [first, second] = random.shuffle(SIDES) as [Side, Side];
  if (core === undefined || spareCore === undefined) {
    await ready(first, core);
    await ready(second, core);
  } else {
    // Both sides prepare in parallel, which halves the time. A randomly chosen side then moves to the other's core. One discarded
    // sample of each side refills the CPU caches.
    const [, moved] = await Promise.all([ready(first, core), ready(second, spareCore)]);
    await moved.moveTo(core);
    for (const side of [second, first]) await sample(side);
  }
  const samples: Record<Side, Sample[]> = { base: [], head: [] };
  const wanted = Math.min(samplesFor(pair.base, samplingMs), samplesFor(pair.head, samplingMs));
  const isEnough = (side: Side) => undisturbed(samples[side]).length >= wanted;
  // Always take one sample of each side. Sampling the same side twice in a row would favour it, because its CPU caches are still
  // warm.
  while (!SIDES.every(isEnough) && samples.base.length < MAX_TIMES_AS_MANY * wanted)
    for (const side of random.shuffle(SIDES)) samples[side].push(await sample(side));
  // Use the same number of calls on both sides, because the noise floor depends on it.
  const calls = Math.min(ALLOCATION_SAMPLES, wanted) * Math.min(pair.base.calls, pair.head.calls);
  const memoryUse = async (side: Side): Promise<MemoryUse> => {
    const allocated = await processOf(side).ask({ do: 'measure-allocation', calls }, 'allocated');
    return { allocatedBytes: allocated.bytes, ...known(held.get(side), 'it is ready') };
  };
  return {
    samples: countedOf(samples, wanted),
    memory: { base: await memoryUse('base'), head: await memoryUse('head') },
  };
}

/** Returns the number of samples that a round takes of one side. */
export function samplesFor({ sampleMs }: Pick<BenchmarkSide, 'sampleMs'>, samplingMs: number | undefined): number {
  const [maxSamples, maxMs] = samplingMs === undefined ? [SAMPLES, MAX_SAMPLING_MS] : [MAX_LONG_SAMPLES, samplingMs];
  return Math.min(maxSamples, Math.max(MIN_SAMPLES, Math.floor(maxMs / sampleMs)));
}

function undisturbed(samples: readonly Sample[]): Sample[] {
  return samples.filter(({ preempted }) => !preempted);
}

/**
 * Drops the samples that another process or thread interrupted. Keeps them if too few samples would remain, as when a benchmark's
 * own threads compete for its single core.
 */
function countedOf(samples: Readonly<Record<Side, readonly Sample[]>>, wanted: number): PairedSamples {
  const keepsAll = SIDES.some((side) => undisturbed(samples[side]).length < MIN_UNDISTURBED * wanted);
  const of = (side: Side) => (keepsAll ? samples[side] : undisturbed(samples[side])).map(({ nanoseconds }) => nanoseconds);
  return { base: of('base'), head: of('head') };
}
