// Types and helpers that define the built-in network faults. A fault's `begin` applies the same rules whether traffic passes
// through links (user-space proxies) or is filtered as packets in the kernel. `onPackets` describes what the fault needs in order
// to filter packets.

import type { z } from 'zod';
import { known } from '../../../runtime/assert.ts';
import type { Mechanism } from '../../systems/namespaces/mechanisms.ts';
import { forAll, toEach } from '../members/each-member.ts';
import { type Befalls, defineFault, type FaultDefinition, type FaultKind } from '../fault-kind.ts';

export interface OnPackets<Options = Readonly<Record<string, unknown>>> {
  /** Returns the kernel features that the fault uses. The harness tests them before the run. */
  mechanisms(options: Options): readonly Mechanism[];
  /** Returns error messages for options that work only on links. `path` is for example 'faults[0]'. */
  problems?(path: string, options: Options): string[];
}

export interface NetworkFaultKind<
  Kind extends string = string,
  Shape extends z.ZodRawShape = z.ZodRawShape,
  B extends Befalls | undefined = Befalls | undefined,
> extends FaultKind<Kind, Shape, B> {
  readonly onPackets: OnPackets<z.output<z.ZodObject<Shape>>>;
}

/** Like `defineFault`, for a fault that needs the part `network`. */
export function defineNetworkFault<
  const Kind extends string,
  // oxlint-disable-next-line typescript/no-empty-object-type -- no options
  Shape extends z.ZodRawShape = {},
  const B extends Befalls | undefined = undefined,
>(
  definition: Omit<FaultDefinition<Kind, Shape, B, ['network']>, 'needs'> & {
    readonly onPackets: OnPackets<z.output<z.ZodObject<Shape>>>;
  },
): NetworkFaultKind<Kind, Shape, B> {
  return { ...defineFault<Kind, Shape, B, ['network']>({ ...definition, needs: ['network'] }), onPackets: definition.onPackets };
}

/** Whether `kind` is a built-in network fault. False for faults that scenarios define, even if they need `network`. */
export function isNetworkFault(kind: FaultKind): kind is NetworkFaultKind {
  return 'onPackets' in kind;
}

/**
 * Defines an alias of a network fault. The alias acts inside its target members, with a tool of their platform. It uses neither
 * links (proxies) nor the switch container. Results and thresholds use the name that the scenario used.
 */
export function defineAlias<
  const Kind extends string,
  Shape extends z.ZodRawShape,
  const Tool extends 'packetFilter' | 'packetDelay',
>(
  original: { readonly kind: string },
  definition: Omit<FaultDefinition<Kind, Shape, 'members', [Tool]>, 'befalls'>,
): FaultKind<Kind, Shape, 'members'> {
  const summary = `alias of \`${original.kind}\` ${definition.summary}`;
  return defineFault<Kind, Shape, 'members', [Tool]>({ ...definition, summary, befalls: 'members' });
}

export interface MemberRules<Observation> {
  /** Ends the fault. For each member, calls `observe` on its network rule (a packet filter or delay), then removes the rule. */
  readonly end: () => Promise<void>;
  /** The result of `observe` for each member, such as the number of dropped packets. Empty until `end` is called. */
  readonly observed: ReadonlyMap<string, Observation>;
}

/**
 * Applies a network rule, such as a packet filter, inside each member. If that fails for one member, removes the rules from the
 * others and rethrows.
 */
export async function applyInMembers<Rule extends { lift(): Promise<void> }, Observation>(
  members: readonly string[],
  apply: (member: string) => Promise<Rule>,
  observe: (rule: Rule) => Promise<Observation>,
): Promise<MemberRules<Observation>> {
  const rules = new Map<string, Rule>();
  await toEach(
    members,
    async (member) => rules.set(member, await apply(member)),
    async (member) => rules.get(member)?.lift(),
  );
  const observed = new Map<string, Observation>();
  const endFor = async (member: string): Promise<void> => {
    const rule = known(rules.get(member), `${member} has a rule`);
    observed.set(member, await observe(rule));
    await rule.lift();
  };
  return { end: () => forAll(members, endFor), observed };
}
