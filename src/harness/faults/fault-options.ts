import { z } from 'zod';
import { duration, matching, oneOf, options, positive, trueOrFalse } from '../options/options.ts';
import type { FaultKind, UntimedFault, ValidFault } from './fault-kind.ts';
import { faultKind, faultKinds } from './kinds/registry.ts';
import type { Member } from '../systems/running-system.ts';
import { selectorProblems } from './members/selector.ts';
import { bothSides, memberSelector, sideProblems } from './network/traffic-options.ts';

const TIMES = {
  at: duration({ zero: 'allowed' }),
  duration: duration({ zero: 'refused' }),
  optional: trueOrFalse().optional(),
  name: matching(
    /^[\p{L}\p{N}][\p{L}\p{N} ._-]{0,39}(?<! )$/u,
    "a name of up to 40 letters, digits, spaces and '._-'",
  ).optional(),
};
const WEIGHT = { weight: positive().default(1) };

export const fault = anyKind(TIMES).transform(
  ({ at: atMs, duration: durationMs, ...same }) => ({ ...same, atMs, durationMs }) as ValidFault,
);

/** Schema of a fault that the nemesis (the schedule of random faults) may choose. */
export const faultTemplate = anyKind(WEIGHT).transform((input) => input as UntimedFault & { readonly weight: number });

/** Schema of a fault that a test begins and ends itself. */
export const untimedFault = anyKind({}).transform((input) => input as UntimedFault);

/** Returns a schema that accepts a fault of any registered kind. @param common options that all kinds have */
function anyKind(common: z.ZodRawShape) {
  return faultKinds.schema(
    'kind',
    (kind) => options({ kind: z.literal(kind.kind), ...common, ...victimOptions(kind), ...kind.options }),
    "a fault such as { kind: 'crash', ... }",
  );
}

function victimOptions({ befalls, links = 'peers' }: FaultKind): z.ZodRawShape {
  if (befalls === undefined) return {};
  if (befalls !== 'links') return { target: memberSelector() };
  return {
    target: memberSelector().optional(),
    links: oneOf('peers', 'clients', 'all').default(links),
    between: bothSides().optional(),
  };
}

/** Returns error messages for conflicting options. `path` is for example 'faults[0]'. */
export function faultProblems(fault: UntimedFault, path: string, everybody: readonly Member[]): string[] {
  const kind = faultKind(fault.kind);
  const ofVictims = victimProblems(kind, fault, path, everybody);
  const { name } = fault;
  // A threshold's tag `fault` selects by kind too.
  if (typeof name === 'string' && name !== fault.kind && faultKinds.has(name))
    return [`${path}.name cannot be '${name}', which is another kind of fault`];
  return [...ofVictims, ...(kind.problems?.(path, fault, everybody) ?? [])];
}

function victimProblems({ befalls }: FaultKind, fault: UntimedFault, path: string, everybody: readonly Member[]): string[] {
  if (befalls === undefined) return [];
  if (everybody.length === 0)
    return [
      `${path} (${fault.kind}) acts on members, but the run knows no member of this system. Let the run start the system, or name its services with external({ services, processes })`,
    ];
  const { target, between, links } = fault;
  if (between !== undefined) {
    if (target === undefined) return sideProblems(`${path}.between`, between, everybody);
    return [`${path} must have either a target or \`between\`, not both`];
  }
  if (target === undefined) return [`${path} needs a target: target: 'leader', or between: ['load', 'leader']`];
  const problems = selectorProblems(`${path}.target`, target, everybody, { one: befalls === 'member' });
  if (problems.length > 0) return problems;
  if (links === 'peers' && everybody.length === 1)
    return [`${path}.links cannot be 'peers' in a system of one member: set links: 'clients'`];
  return [];
}
