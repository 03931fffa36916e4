// Each kind of fault has a descriptor, in a file beside this one, and a line in the registry.

import type { z } from 'zod';
import type { Duration } from '../../runtime/duration.ts';
import { ConfigurationError } from '../../runtime/exit-code.ts';
import type { Direction } from '../links/rule.ts';
import type { OptionsInput } from '../options/options.ts';
import type { MemberFailure } from '../result/schema.ts';
import type { Evidence } from './proofs/evidence.ts';
import type { Leaders } from './proofs/leaders.ts';
import type { Selector } from './members/selector.ts';
import { type Part, PARTS, type With } from '../systems/parts.ts';
import type { Member } from '../systems/running-system.ts';
import type { FaultSurroundings } from './proofs/surroundings.ts';
import type { LinkScope } from './network/traffic.ts';

/** What a fault acts on. If `befalls` is omitted, the fault affects the whole system and has no `target` option. */
export type Befalls =
  /** One or more members, chosen by the option `target`. */
  | 'members'
  /** Exactly one member. */
  | 'member'
  /** Traffic, either of the `target` with others or `between` two sides. */
  | 'links';

type Needs = readonly Part[];
/**
 * The parts of a system that a fault lists in `needs`, as a type. If the list's length is unknown, no part is guaranteed to
 * exist.
 */
type Needed<N extends Needs> = number extends N['length'] ? never : N[number];

export interface FaultContext<Options = Readonly<Record<string, unknown>>, Has extends Part = never> extends Omit<
  FaultSurroundings,
  'system' | 'interrupted'
> {
  /** The parts of the system. All parts listed in the fault's `needs` are defined. */
  readonly system: With<Has>;
  /** The fault's options, with defaults applied and durations in milliseconds. */
  readonly options: Options;
  /** Names of the members that the fault acts on. */
  readonly members: readonly string[];
  /** Returns a member's direct host:port, which bypasses network faults. `port` selects one of its named ports. */
  readonly address: (member: string, port?: string) => string;
  /** The traffic that a network fault affects, as pairs of sender and receiver. Both directions of each pair are listed. */
  readonly directions: readonly Direction[];
  /** Display names of the two sides of the traffic in `directions`. */
  readonly sides: readonly [string, string];
  readonly leaders: Leaders;
}

export interface BegunFault {
  /** Undoes the fault, if there is anything to undo. Resolves when the system is restored. */
  end?(): Promise<unknown>;
  /**
   * Returns the evidence that the fault had its effect. Called after `end`. The run is INVALID if the list is empty, or if any
   * evidence does not hold.
   */
  proof(): readonly Evidence[] | Promise<readonly Evidence[]>;
  /** The members that the fault acts on, if `begin` chose them. */
  readonly members?: readonly string[];
}

export interface Hunted {
  /**
   * Returns the sets of fault options that `windtunnel hunt` chooses from, written as in a scenario. The hunt adds `target` if
   * the fault has `befalls`, and leaves out sets that do not fit the system. Default: no options.
   */
  options?(everybody: readonly Member[]): readonly Readonly<Record<string, unknown>>[];
  /** How often the hunt chooses this kind, relative to other kinds. Default 1. */
  readonly weight?: number;
  /**
   * Whether the fault may break a correct system. If so, `windtunnel hunt` uses the fault only when --faults names it. Default
   * false.
   */
  readonly isHarsh?: boolean;
}

export interface FaultDefinition<
  Kind extends string,
  Shape extends z.ZodRawShape,
  B extends Befalls | undefined,
  N extends Needs = Needs,
> {
  /** Name of the kind, such as 'slow-disk'. */
  readonly kind: Kind;
  /** One line that says what happens. */
  readonly summary: string;
  /** A few words that say how the fault's effect is observed. */
  readonly provenBy: string;
  readonly befalls?: B;
  /** A zod schema for each option of this kind. Default: none. */
  readonly options?: Shape;
  /** Parts that the system must offer, such as ['processes']. Default: none. */
  readonly needs?: N;
  /**
   * State of the members during the fault. `out`: down, so no other fault can act on them. `disturbed`: working, so faults of
   * other kinds can act on them. `slower`: only slowed, so any other kind can still be proven. Default 'disturbed'.
   */
  readonly impact?: 'out' | 'disturbed' | 'slower';
  /** Which traffic a link fault affects if the scenario omits the option `links`. Default 'peers'. */
  readonly links?: LinkScope;
  /** Returns error messages for conflicting options. `path` is for example 'faults[0]'. */
  problems?(path: string, options: z.output<z.ZodObject<Shape>>, everybody: readonly Member[]): string[];
  /** Returns the name of the fault's target, as the scenario writes it. Default: `target`, or both sides of `between`. */
  subject?(options: z.output<z.ZodObject<Shape>>): string;
  /** Returns the member selectors, such as 'leader', that `begin` uses. Default: `target`, or both sides of `between`. */
  selectors?(options: z.output<z.ZodObject<Shape>>): readonly string[];
  /**
   * Returns what a member may do after this fault without failing the run: exit by itself, or fail to restart. Default: neither.
   */
  excuses?(options: z.output<z.ZodObject<Shape>>): readonly MemberFailure['what'][];
  /** How `windtunnel hunt` uses this kind. Default: the kind is used only if the scenario's `nemesis` option names it. */
  readonly hunted?: Hunted;
  /**
   * Returns a reason if the fault cannot begin at this moment. The nemesis (the schedule of random faults) then skips the fault.
   */
  obstacle?(options: z.output<z.ZodObject<Shape>>, surroundings: FaultSurroundings): string | undefined;
  /** Resolves when the fault is in effect. Before rejecting, this function must undo all its changes. */
  begin(context: FaultContext<z.output<z.ZodObject<Shape>>, Needed<N>>): Promise<BegunFault>;
}

/** A fault definition with its defaults filled in. `FaultInput` reads the type parameters `Shape` and `B` from it. */
export interface FaultKind<
  Kind extends string = string,
  Shape extends z.ZodRawShape = z.ZodRawShape,
  B extends Befalls | undefined = Befalls | undefined,
> extends FaultDefinition<Kind, Shape, B> {
  readonly describes: 'fault';
  readonly options: Shape;
  readonly needs: readonly Part[];
  readonly impact: 'out' | 'disturbed' | 'slower';
}

/**
 * Defines a kind of fault. Scenario files may export their own.
 * @throws ConfigurationError if `needs` names an unknown part
 * @example
 * ```ts
 * import { defineFault } from '@windtunnel/harness/scenario';
 * export const flush = defineFault({
 *   kind: 'flush-cache',
 *   summary: 'the cache is emptied',
 *   provenBy: 'the status of the response',
 *   async begin({ address }) {
 *     const { ok, status } = await fetch(`http://${address('api')}/cache`, { method: 'DELETE' });
 *     return { proof: () => [{ holds: ok, text: `it answered ${status}` }] };
 *   },
 * });
 * ```
 */
export function defineFault<
  const Kind extends string,
  // oxlint-disable-next-line typescript/no-empty-object-type -- no options
  Shape extends z.ZodRawShape = {},
  const B extends Befalls | undefined = undefined,
  const N extends Needs = Needs,
>(definition: FaultDefinition<Kind, Shape, B, N>): FaultKind<Kind, Shape, B> {
  const { options = {} as Shape, needs = [], impact = 'disturbed' } = definition;
  for (const part of needs) {
    if (Object.hasOwn(PARTS, part)) continue;
    const parts = Object.keys(PARTS).join(', ');
    throw new ConfigurationError(`the fault '${definition.kind}' needs '${part}', which no system has. The parts are: ${parts}`);
  }
  return { ...definition, describes: 'fault', options, needs, impact };
}

/** One end of the traffic that a fault acts on. 'load' stands for the load. */
export type Side = Selector | 'load';

interface OnTarget {
  /**
   * A member ('n1'), a service ('postgres') with all its members, the current 'leader', a
   * 'follower', a 'random' member, 'all', a bare 'majority' with the leader, or the largest
   * 'minority'. If several services have roles: 'leader of postgres'.
   */
  readonly target: Selector;
}

type OnLinks =
  | (OnTarget & {
      /**
       * The target's traffic to disturb: with other members ('peers'), with the load ('clients'),
       * or 'all'. Default 'peers', for `hold` 'all'.
       */
      readonly links?: LinkScope;
      readonly between?: undefined;
    })
  | {
      /** Replaces `target`: two ends, each as in `target` or 'load': ['api-1', 'postgres']. */
      readonly between: readonly [Side, Side];
      readonly target?: undefined;
      readonly links?: undefined;
    };

interface Victims {
  readonly members: OnTarget;
  readonly member: OnTarget;
  readonly links: OnLinks;
}

/** Options that users write for a fault, without its times. */
export type FaultInput<Descriptor> =
  Descriptor extends FaultKind<infer Kind, infer Shape, infer B>
    ? { readonly kind: Kind } & OptionsInput<Shape> & (B extends Befalls ? Victims[B] : unknown)
    : never;

export interface Times {
  /** When the fault begins, from the start of the scenario. */
  readonly at: Duration;
  /** Time until the fault is undone. */
  readonly duration: Duration;
  /**
   * Whether to skip the fault if it cannot begin on time: there is no leader, another fault is active on its member, or a member
   * is still down. Default false: such a run is INVALID.
   */
  readonly optional?: boolean;
  /** Names the fault's row in the report, and selects it in thresholds, as in `response_time{fault:slow-db}`. */
  readonly name?: string;
}

/** A fault as plain data, with defaults and with durations in milliseconds. */
export interface UntimedFault {
  readonly kind: string;
  readonly target?: string;
  readonly between?: readonly [string, string];
  readonly [option: string]: unknown;
}

export interface ValidFault extends UntimedFault {
  readonly atMs: number;
  readonly durationMs: number;
  readonly optional?: boolean | undefined;
  readonly name?: string | undefined;
}
