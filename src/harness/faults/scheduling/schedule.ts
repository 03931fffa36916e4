import { AssertionError } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { MemberFailure, FaultWindow, SkippedFault } from '../../result/schema.ts';
import { type ActiveFault, beginFault, explainNoLeader, lacksLeader, subjectOf } from './begin-fault.ts';
import type { UntimedFault, ValidFault } from '../fault-kind.ts';
import { successorsBefore } from '../proofs/leaders.ts';
import { obstacleTo, withPresentMembers } from './presence.ts';
import type { FaultSurroundings } from '../proofs/surroundings.ts';
import { faultKind } from '../kinds/registry.ts';
import { chooseMembers } from '../members/selector.ts';
import { deletesData, excludeEachOther, isBearable, isOnMembers } from '../kinds/together.ts';

export interface PlannedFault {
  readonly fault: ValidFault;
  /** Source of the fault. Nemesis faults may be skipped. Scenario faults must happen, unless they are `optional`. */
  readonly by: 'scenario' | 'nemesis';
}

export interface FaultScheduleOptions {
  readonly faults: readonly PlannedFault[];
  /** Returns a reason if the system does not support this fault, and otherwise undefined. */
  readonly impossible: (fault: ValidFault) => string | undefined;
  /** Returns the members that are down although no active fault stopped them. Default: none. */
  readonly fallen?: () => readonly string[];
  /**
   * The context that faults run in. Each fault forks its own random stream, so skipping a fault does not change the random
   * choices of other faults.
   */
  readonly surroundings: Omit<FaultSurroundings, 'signal'>;
  readonly clock: Clock;
  /** `clock.now()` at the start of the scenario. */
  readonly originMs: number;
  /** Called just before a fault begins. In all callbacks, `atMs` counts from the start of the scenario. */
  readonly onStart: (atMs: number, fault: ScheduledFault) => void;
  /** Called when the fault is in effect, with the same `fault` object as `onStart`. Not called if the fault failed to begin. */
  readonly onCarriedOut: (atMs: number, fault: ScheduledFault, threat: ThreatToLeaders) => void;
  /** Called when the fault has ended, with the same `fault` object as `onStart`. */
  readonly onEnd: (atMs: number, fault: ScheduledFault) => void;
  /** When aborted, no further fault begins, and active faults end at once. */
  readonly signal: AbortSignal;
}

/** Names a fault in the callbacks. Receivers compare these objects by identity. */
export interface ScheduledFault {
  readonly kind: string;
  /** The target as the scenario names it. */
  readonly target: string;
  readonly name?: string;
}

/** Describes which leader elections a fault may have caused. */
export interface ThreatToLeaders {
  /** All members of the services whose leader the fault may have removed. See `successorsBefore`. */
  readonly successors: readonly string[];
  /** Rank of the fault's `impact`, 0 to 2. If faults overlap, an election is attributed to the faults with the highest rank. */
  readonly force: number;
}

/** A fault without the figures that come from the load's measurements. */
export type FaultRecord = Pick<FaultWindow, 'kind' | 'target' | 'name' | 'nodes' | 'startMs' | 'endMs' | 'proof'> & {
  /** What a member may do after this fault without failing the run. See `FaultDefinition.excuses`. */
  readonly excuses?: readonly MemberFailure['what'][];
  /** Set if the fault restarts its members when it ends. */
  readonly restarts?: true;
};

export interface FaultsOutcome {
  readonly faults: readonly FaultRecord[];
  readonly skipped: readonly SkippedFault[];
}

/**
 * Runs all faults, and resolves when they have ended. Skips faults that the system does not support, and faults whose members are
 * down permanently. Optional faults and those of the nemesis are also skipped if they conflict with an active fault, or need a
 * leader while there is none. A fault that fails for another reason is recorded as not proven.
 */
export async function runFaults(options: FaultScheduleOptions): Promise<FaultsOutcome> {
  /** The active faults, with the members that each acts on. */
  const lasting = new Map<ValidFault, readonly string[]>();
  const skipped: SkippedFault[] = [];
  const records = await Promise.all(
    options.faults.map(async ({ fault, by }, at) => {
      if (!(await waitUntil(fault.atMs, options))) return undefined;
      const { surroundings, signal } = options;
      const own = { ...surroundings, signal, random: surroundings.random.fork(String(at)) };
      // Predict the fault's members. The prediction is exact, because the fault later chooses its members with an identical fork
      // of the random stream.
      const victims = victimsOf(fault, { ...own, random: surroundings.random.fork(String(at)) });
      const fallen = options.fallen?.() ?? [];
      const reason =
        options.impossible(fault) ??
        (by === 'nemesis' || fault.optional === true
          ? (inTheWay({ fault, by }, victims, lasting) ?? reasonToSkip(fault, own, fallen))
          : goneAlready(fault, victims, fallen));
      if (reason !== undefined) {
        skipped.push({ kind: fault.kind, target: subjectOf(fault), atMs: options.clock.now() - options.originMs, reason });
        return undefined;
      }
      lasting.set(fault, victims);
      const record = await runFault(fault, own, options);
      lasting.delete(fault);
      return record;
    }),
  );
  return { faults: records.filter((record) => record !== undefined), skipped };
}

/** Returns the members that a fault acts on. Returns none for a fault on traffic, or if the target matches no member now. */
export function victimsOf(fault: UntimedFault, surroundings: FaultSurroundings): readonly string[] {
  const { target } = fault;
  if (target === undefined || !isOnMembers(fault)) return [];
  return attempt(() => chooseMembers(target, withPresentMembers(surroundings))) ?? [];
}

/**
 * Returns a reason to skip a fault that conflicts with an active fault. Nemesis faults never overlap. Optional faults may
 * overlap, but not on the same member.
 */
function inTheWay(
  { fault, by }: PlannedFault,
  victims: readonly string[],
  lasting: ReadonlyMap<ValidFault, readonly string[]>,
): string | undefined {
  const [other] =
    [...lasting].find(([each, held]) =>
      by === 'nemesis'
        ? !isBearable(each, fault)
        : excludeEachOther(each, fault) && held.some((member) => victims.includes(member)),
    ) ?? [];
  return other && `the ${other.kind} of ${subjectOf(other)} had not ended yet`;
}

/**
 * Returns a reason to skip a fault whose members are all down permanently. A wipe is not skipped, because the members may be able
 * to start once their data is deleted.
 */
function goneAlready(fault: ValidFault, victims: readonly string[], fallen: readonly string[]): string | undefined {
  const isGone = victims.length > 0 && victims.every((member) => fallen.includes(member));
  return isGone && !deletesData(fault) ? `${victims.join(', ')} had not come back` : undefined;
}

/**
 * Returns a reason to skip an optional fault. This is decided only when the fault begins, because the members' roles are not
 * known earlier.
 */
function reasonToSkip(fault: ValidFault, surroundings: FaultSurroundings, fallen: readonly string[]): string | undefined {
  if (fallen.length > 0) return `${fallen.join(', ')} had not come back`;
  return lacksLeader(fault, surroundings) ? explainNoLeader(fault, surroundings) : obstacleTo(fault, surroundings);
}

const FORCES = { slower: 0, disturbed: 1, out: 2 };
/** A network fault that takes longer than this to begin may get a warning. Only an overloaded machine is this slow. */
const SLOW_BEGINNING_MS = 1_000;

async function runFault(fault: ValidFault, surroundings: FaultSurroundings, options: FaultScheduleOptions): Promise<FaultRecord> {
  const { clock, originMs, signal } = options;
  const startMs = clock.now() - originMs;
  // Report the start before the fault is in effect, so that even its earliest effects on the load are attributed to it.
  const scheduled = { kind: fault.kind, target: subjectOf(fault), ...(fault.name !== undefined && { name: fault.name }) };
  options.onStart(startMs, scheduled);
  let active: ActiveFault | undefined;
  let problem: string | undefined;
  let doubt: string | undefined;
  const withoutLeader = lacksLeader(fault, surroundings) ? explainNoLeader(fault, surroundings) : undefined;
  try {
    const successorsOf = successorsBefore(withPresentMembers(surroundings), surroundings);
    active = await beginFault(fault, surroundings);
    doubt = doubtAbout(fault, clock.now() - originMs - fault.atMs);
    const threat = { successors: successorsOf(active.members), force: FORCES[faultKind(fault.kind).impact] };
    options.onCarriedOut(clock.now() - originMs, scheduled, threat);
    await waitUntil(fault.atMs + fault.durationMs, options);
  } catch (error) {
    problem = `the fault could not be carried out: ${withoutLeader !== undefined && error instanceof AssertionError ? withoutLeader : errorMessage(error)}`;
  }
  try {
    await active?.end();
  } catch (error) {
    problem = `the fault could not be undone: ${errorMessage(error)}`;
  }
  const endMs = clock.now() - originMs;
  options.onEnd(endMs, scheduled);
  const proof = (await active?.proof()) ?? { proven: false, observations: [] };
  const observations = [...proof.observations, doubt, problem].filter((each) => each !== undefined);
  if (signal.aborted) observations.push('the fault was cut short');
  const kind = faultKind(fault.kind);
  const excuses = kind.excuses?.(fault);
  return {
    ...scheduled,
    ...(excuses && { excuses }),
    ...(kind.needs.includes('processes') && { restarts: true as const }),
    nodes: [...(active?.members ?? [])],
    startMs,
    endMs,
    proof: {
      ...proof,
      proven: proof.proven && problem === undefined,
      observations,
      ...(doubt !== undefined && { doubt, doubtKind: 'slow-start' }),
      ...(signal.aborted && { cutShort: true }),
    },
  };
}

/**
 * Returns a warning if a network fault was slow to begin. The fault's effect is observed only after its rules are applied, so the
 * proof then covers only a part of the planned duration.
 * @param beginningMs counts from the planned start, because a fault that starts late still ends on time
 */
function doubtAbout({ kind, durationMs }: ValidFault, beginningMs: number): string | undefined {
  if (!faultKind(kind).needs.includes('network') || beginningMs <= Math.max(SLOW_BEGINNING_MS, durationMs / 2)) return undefined;
  return `the fault took ${formatDuration(beginningMs)} to begin, so requests in that time may not have been affected`;
}

/** Sleeps until `atMs` after the start of the scenario. Returns false if the signal was aborted first. */
async function waitUntil(atMs: number, { clock, originMs, signal }: FaultScheduleOptions): Promise<boolean> {
  try {
    await sleep(clock, Math.max(0, originMs + atMs - clock.now()), signal);
    return true;
  } catch {
    return false;
  }
}
