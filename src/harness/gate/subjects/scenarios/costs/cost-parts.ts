// The two parts of the account that the gate measures apart: the operations of a calm cluster, and its faults.

import { listReplicas } from '../../../../observe/costs/cluster.ts';
import { type AimedFault, aimOf, classifyFault } from '../../../../observe/costs/fault-names.ts';
import type { CostAccount } from '../../../../result/parts/costs.ts';
import type { RunScenarioOptions } from '../../../../run/run-options.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { findUnevenLoad } from '../turn-plan.ts';
import { type FaultGroup, type FaultPlan, planCalmRun, planFaultRun, planFaults } from './cost-plan.ts';

/** The times of one look. A look at both parts and a second one at the faults fit into 90 s, with the starts of three processes. */
const LOAD_MS = 4_000;
/** The looks that follow a doubt have a longer load, so that each meets work that comes in bursts. */
const LONG_LOAD_MS = 8_000;
/** With fewer repetitions of a long fault, the looks that follow a doubt could not settle it. */
const CONFIRMING_REPEATS = 3;
const SINGLES_MS = 10_000;
const FAULTS_MS = 22_000;
const SINGLES = { rounds: 4, idleMs: 700, batchesMs: 800, maxOperations: 2_000, timeoutMs: 5_000, mayPrecedeTeardown: true };
/**
 * A leak shows only once it outgrows the free room of a heap, so the looks that follow a doubt have longer batches. Their idle periods
 * are longer too, because short ones may all meet a periodic task in one system, and all miss it in the other.
 */
const LONG_SINGLES = { ...SINGLES, rounds: 3, idleMs: 2_000, batchesMs: 2_400 };
const LONG_SINGLES_MS = 14_000;

export interface LookOrder {
  /** `search`: one sample of each fault shows whether the recovery is long enough. `confirmation`: a figure has risen. */
  readonly purpose: 'first' | 'search' | 'confirmation';
  /** The faults that need more samples. Empty in the first look. */
  readonly open: readonly AimedFault[];
  /** The shortest recovery. Default: that of the first look. */
  readonly recoveryMs?: number | undefined;
  /** A recovery goes on up to this time while the system has not recovered. Default: it does not. */
  readonly maxRecoveryMs?: number | undefined;
}

export interface CostPart {
  readonly step: string;
  readonly isAbout: (account: Pick<CostAccount, 'kind'>) => boolean;
  readonly plan: (
    order: LookOrder,
  ) => { scenario: ValidScenario } & Pick<RunScenarioOptions, 'singleOperations' | 'earlyRecovery'>;
}

export interface CostParts {
  readonly calm: CostPart;
  /** Undefined if there is no fault to play. */
  readonly disturbed: CostPart | undefined;
  readonly played: readonly AimedFault[];
  readonly skipped: readonly { readonly aim: AimedFault; readonly reason: string }[];
}

/** @param runsAtOnce whether both sides run at the same time. Otherwise each gets half of the time */
export function planCostParts(scenario: ValidScenario, seed: number, runsAtOnce: boolean): CostParts {
  const share = runsAtOnce ? 1 : 0.5;
  const calm: CostPart = {
    step: 'counting the costs of operations',
    isAbout: ({ kind }) => kind !== 'fault',
    plan: ({ purpose }) => ({
      scenario: planCalmRun(scenario, purpose === 'first' ? LOAD_MS : LONG_LOAD_MS),
      singleOperations:
        purpose === 'first' ? { ...SINGLES, limitMs: share * SINGLES_MS } : { ...LONG_SINGLES, limitMs: share * LONG_SINGLES_MS },
    }),
  };
  const faults = planFaults(scenario, seed, share * FAULTS_MS);
  const planned = faults.groups.flatMap((group) => group.faults).map(aimOf);
  const uneven = findUnevenLoad(scenario);
  if (uneven !== undefined)
    return { calm, disturbed: undefined, played: [], skipped: planned.map((aim) => ({ aim, reason: uneven })) };
  const disturbed: CostPart = {
    step: 'repeating the faults',
    isAbout: ({ kind }) => kind === 'fault',
    plan: ({ purpose, open, recoveryMs = faults.recoveryMs, maxRecoveryMs = 0 }) => {
      const plan = { ...faults, recoveryMs, groups: selectGroups(scenario, faults, open) };
      const keepsRepeats = purpose === 'confirmation';
      return {
        scenario: planFaultRun(scenario, plan, keepsRepeats ? CONFIRMING_REPEATS : 1, Math.max(recoveryMs, maxRecoveryMs)),
        earlyRecovery: { minMs: recoveryMs, keepsRepeats },
      };
    },
  };
  return { calm, disturbed: planned.length > 0 ? disturbed : undefined, played: planned, skipped: [] };
}

function selectGroups(scenario: ValidScenario, { groups }: FaultPlan, open: readonly AimedFault[]): readonly FaultGroup[] {
  const withRoles = listReplicas(scenario).flatMap(({ id, hasRoles }) => (hasRoles ? id : []));
  const classes = new Set(open.map((each) => classifyFault(each, withRoles)));
  const isOpen = ({ faults }: FaultGroup): boolean => faults.some((each) => classes.has(classifyFault(aimOf(each), withRoles)));
  const lastOpen = groups.findLastIndex(isOpen);
  if (lastOpen < 0) return groups;
  // A fault may depend on an earlier one that cannot be repeated, as a `leave` does on a `join`.
  return groups.filter((group, at) => isOpen(group) || (!group.isRepeatable && at < lastOpen));
}
