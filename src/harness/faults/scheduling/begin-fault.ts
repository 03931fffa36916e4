import { known } from '../../../runtime/assert.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { type Part, PARTS, type Parts } from '../../systems/parts.ts';
import { LaunchError, type Member } from '../../systems/running-system.ts';
import { type Evidence, evidence } from '../proofs/evidence.ts';
import type { BegunFault, FaultKind, UntimedFault } from '../fault-kind.ts';
import type { FaultSurroundings } from '../proofs/surroundings.ts';
import { givingUp } from './giving-up.ts';
import { leadersBefore } from '../proofs/leaders.ts';
import { obstacleTo, withPresentMembers } from './presence.ts';
import { faultKind, isBuiltIn } from '../kinds/registry.ts';
import { chooseMembers, findUnknownLeader, leaderMeant, meansLeader, ROLE_ADVICE, serviceMeant } from '../members/selector.ts';
import { NO_EARLIER_TRAFFIC } from '../network/disturbance.ts';
import { type LinkScope, type Traffic, trafficBetween, trafficOf } from '../network/traffic.ts';

interface FaultProof {
  readonly proven: boolean;
  /** Sentences that say what was observed. */
  readonly observations: readonly string[];
  readonly beforeAnySuccess?: true;
}

export interface ActiveFault {
  readonly members: readonly string[];
  /** Undoes the fault. Resolves when the system is restored. */
  end(): Promise<void>;
  /** Returns the proof, which says whether the fault's effect was observed. Call this after `end`. */
  proof(): Promise<FaultProof>;
}

/** Returns only the parts of a system. A spread would miss those that a class offers as getters. */
function copyParts(system: Parts): Parts {
  const names = Object.keys(PARTS) as Part[];
  return Object.fromEntries(names.map((name) => [name, system[name]]));
}

/** Begins a fault of any kind. If the promise rejects, the fault has already been undone. */
export async function beginFault(fault: UntimedFault, whole: FaultSurroundings): Promise<ActiveFault> {
  const obstacle = obstacleTo(fault, whole);
  if (obstacle !== undefined) throw new LaunchError(obstacle);
  const surroundings = withPresentMembers(whole);
  const { system, witness, interrupted, clock } = surroundings;
  const { processes } = system;
  const kind = faultKind(fault.kind);
  for (const part of kind.needs) known(system[part], `this fault needs ${PARTS[part]}`);
  const victims = victimsOf(kind, fault, surroundings);
  const succeeded = witness.operationsSucceeded();
  const begun = await kind.begin({
    ...surroundings,
    ...victims,
    system: { ...copyParts(system), ...(processes && interrupted && { processes: givingUp(processes, interrupted, clock) }) },
    options: fault,
    leaders: leadersBefore(surroundings),
    address(member, port) {
      const { directHttpEndpoint, furtherEndpoints } = known(
        system.members.find(({ id }) => id === member),
        `no such member: ${member}`,
      );
      return port === undefined ? directHttpEndpoint : known(furtherEndpoints?.[port], `${member} has no port '${port}'`);
    },
  });
  return {
    members: begun.members ?? (kind.befalls === undefined ? [] : victims.members),
    async end() {
      await begun.end?.();
    },
    async proof() {
      const effect = await effectOf(begun);
      const all =
        succeeded === undefined ? effect.filter((each) => each !== NO_EARLIER_TRAFFIC) : [loadedBefore(succeeded), ...effect];
      return {
        proven: all.every(({ holds }) => holds),
        observations: all.map(({ text }) => text),
        ...(succeeded === 0 && { beforeAnySuccess: true }),
      };
    },
  };
}

function victimsOf({ befalls }: FaultKind, fault: UntimedFault, surroundings: FaultSurroundings): Traffic {
  const nothing = { directions: [], sides: ['', ''] } as const;
  if (befalls === undefined) return { ...nothing, members: surroundings.everybody.map(({ id }) => id) };
  if (fault.between !== undefined) return trafficBetween(fault.between, surroundings);
  const target = known(fault.target, 'the fault was validated, so it has a target');
  if (befalls === 'links') return trafficOf(target, fault['links'] as LinkScope, surroundings);
  return { ...nothing, members: chooseMembers(target, surroundings) };
}

async function effectOf(begun: BegunFault): Promise<readonly Evidence[]> {
  try {
    const found = await begun.proof();
    return found.length > 0 ? found : [{ holds: false, text: "the fault's proof() returned no evidence" }];
  } catch (error) {
    return [{ holds: false, text: `its proof failed: ${errorMessage(error)}` }];
  }
}

const NO_EARLIER_SUCCESS = 'no operation had succeeded before, so nothing was disturbed';

function loadedBefore(operations: number): Evidence {
  return evidence(operations > 0, `${operations} operations had succeeded before`, NO_EARLIER_SUCCESS);
}

/** Returns the fault's target as the scenario names it: 'leader', 'n2', 'halves', 'api-1 and postgres'. */
export function subjectOf(fault: UntimedFault): string {
  const kind = faultKind(fault.kind);
  const victims = fault.between?.join(' and ') ?? fault.target ?? 'the system';
  return kind.subject?.(fault) ?? victims;
}

/** Whether the fault needs a leader while there is none. */
export function lacksLeader(fault: UntimedFault, surroundings: FaultSurroundings): boolean {
  return selectorsOf(fault).some((selector) => meansLeader(selector) && leaderMeant(selector, surroundings) === undefined);
}

/** Says why a fault that needs a leader has none. */
export function explainNoLeader(fault: UntimedFault, surroundings: FaultSurroundings): string {
  const { system, everybody } = surroundings;
  const selector =
    selectorsOf(fault).find((each) => meansLeader(each) && leaderMeant(each, surroundings) === undefined) ?? 'leader';
  const unknown = findUnknownLeader(selector, everybody);
  if (unknown !== undefined) return `${unknown}. ${ROLE_ADVICE}`;
  const answers = system.roles?.answers?.(serviceMeant(selector, everybody));
  return `there was no leader at that moment${answers === undefined ? '' : `: ${answers.text}`}`;
}

/**
 * Returns the selectors of the leaders without which a fault certainly fails. A scenario's own kind of fault may do without the
 * leaders that it names.
 */
export function requiredLeaders(fault: UntimedFault): string[] {
  return fault['optional'] === true || !isBuiltIn(fault.kind) ? [] : selectorsOf(fault).filter(meansLeader);
}

/** Returns a reason if a fault aims at a leader that the run cannot know. Such a fault fails, or is always skipped. */
export function findUnknownLeaderOf(fault: UntimedFault, everybody: readonly Member[]): string | undefined {
  return selectorsOf(fault)
    .map((selector) => findUnknownLeader(selector, everybody))
    .find((reason) => reason !== undefined);
}

export function aimsAtLeader(fault: UntimedFault): boolean {
  return selectorsOf(fault).some(meansLeader);
}

function selectorsOf(fault: UntimedFault): readonly string[] {
  const victims = [...(fault.target === undefined ? [] : [fault.target]), ...(fault.between ?? [])];
  return faultKind(fault.kind).selectors?.(fault) ?? victims;
}
