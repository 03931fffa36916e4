// Leaves out the operations that fail without any fault, so that the others can still be tested.

import type { Details } from '../../result/documents/details.ts';
import type { Reason } from '../../result/parts/reasons.ts';
import type { SubjectId } from '../../result/parts/subjects.ts';
import { isChecked, type ValidScenario } from '../../scenario/valid-scenario.ts';
import { reasonsFor } from '../../verdict/decide.ts';
import { describeHealthyFailures, groupAssertions, groupCalls, mostlyFails, type Operation } from './operations.ts';
import type { Played } from './player.ts';
import type { ResilienceSession } from './session.ts';

export interface LeftOut {
  /** Loads that are not run. */
  readonly loads: readonly string[];
  /** The operations of those loads, and the requests and checks that a flow still makes, but that are not judged. */
  readonly operations: readonly Operation[];
}

/** Returns what to leave out after a healthy run with failures. Undefined if that would not help, or would leave nothing. */
export function chooseLeftOut(details: Details, { loads }: ValidScenario): LeftOut | undefined {
  const all = groupCalls(details.calls, loads);
  const wholes = groupCalls(
    details.calls.filter(({ kind }) => kind !== 'step'),
    loads,
  );
  const broken = [...new Set(wholes.filter(mostlyFails).map(({ load }) => load))];
  // The checks and thresholds of the scenario may need a checked load.
  if (Object.entries(loads).some(([name, { workload }]) => broken.includes(name) && isChecked(workload))) return undefined;
  const requests = all.filter((each) => broken.includes(each.load) || mostlyFails(each));
  if (requests.length === 0 || requests.length === all.length) return undefined;
  const checks = groupAssertions(details, loads).filter(
    (each) => each.assertion === 'check' && mostlyFails(each) && requests.some(({ load }) => load === each.load),
  );
  return { loads: broken, operations: [...requests, ...checks] };
}

export function explainLeftOut({ operations }: LeftOut): { operation: string; reason: string }[] {
  return operations
    .filter(({ assertion }) => assertion === undefined)
    .map((each) => ({
      operation: each.name,
      reason: mostlyFails(each) ? `without any fault, ${describeHealthyFailures(each)}` : 'its load fails without any fault',
    }));
}

/** Returns a session whose runs lack what is left out. */
export function leaveOut(session: ResilienceSession, leftOut: LeftOut): ResilienceSession {
  const { target } = session;
  const loads = Object.fromEntries(Object.entries(target.valid.loads).filter(([name]) => !leftOut.loads.includes(name)));
  return {
    ...session,
    target: { ...target, valid: { ...target.valid, loads } },
    async play(...args) {
      const played = await session.play(...args);
      return 'problem' in played ? played : hideOperations(played, leftOut.operations);
    },
  };
}

function hideOperations(played: Played, hidden: readonly Operation[]): Played {
  const { details, result } = played;
  const isKept = ({ load, name }: Pick<SubjectId, 'load' | 'name'>): boolean =>
    !hidden.some((each) => each.load === load && each.operation === name);
  const isAboutOthers = (reason: Reason): boolean =>
    'subjects' in reason
      ? reason.subjects.length === 0 || reason.subjects.some(isKept)
      : !('subject' in reason) || reason.subject === undefined || isKept(reason.subject);
  const calls = details.calls.filter(({ load, operation }) => isKept({ load, name: operation }));
  return {
    ...played,
    details: { ...details, calls, checks: details.checks?.filter(isKept) },
    result: { ...result, reasons: reasonsFor(result).filter(isAboutOthers) },
  };
}
