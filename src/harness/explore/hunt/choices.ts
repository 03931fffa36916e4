// The faults that a hunt may draw for a scenario.

import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { subjectOf } from '../../faults/scheduling/begin-fault.ts';
import type { FaultKind } from '../../faults/fault-kind.ts';
import { faultProblems, faultTemplate } from '../../faults/fault-options.ts';
import { faultKind, faultKinds, isBuiltIn } from '../../faults/kinds/registry.ts';
import { meansLeader, roleSelectors, selectorProblems, servicesOf } from '../../faults/members/selector.ts';
import type { HuntTry } from '../../result/documents/hunt.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { impossibleOn } from '../../scenario/system-consistency.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { faultsIn } from '../../scenario/variant.ts';
import { factsOf } from '../../systems/registry.ts';
import type { Member } from '../../systems/running-system.ts';
import type { Choice, Template } from './plan.ts';

/** The hunted scenario, both validated and as the user wrote it. */
export interface HuntTarget {
  readonly valid: ValidScenario;
  readonly written: Scenario<string, string>;
}

export interface Wishes {
  /**
   * The kinds of faults that the hunt may draw; may include the keyword `USUAL`. Default: the kinds of the scenario's nemesis, or
   * else the kinds of `USUAL`.
   */
  readonly kinds?: readonly string[] | undefined;
  /** Whether a majority of a service, or all members, may be killed at once. */
  readonly majorities: boolean;
}

/**
 * Keyword of --faults. It stands for all kinds of faults that the system supports, except the harsh kinds, which may break even a
 * correct system.
 */
export const USUAL = 'usual';

/**
 * Returns the faults that the hunt may draw.
 * @throws ExpectedError if a requested kind cannot be drawn
 */
export function choicesFor(target: HuntTarget, { kinds, majorities }: Wishes): Choice[] {
  const { system, nemesis, faults } = target.valid;
  const { members } = factsOf(system);
  const possible = ({ kind }: { readonly kind: string }): boolean => impossibleOn(system, kind) === undefined;
  const ofNemesis = (nemesis?.mix ?? []).map(({ kind, weight }, at) => ({
    kind,
    weight,
    templates: [ownTemplate(target, 'nemesis.mix', at)],
  }));
  if (nemesis !== undefined && kinds === undefined) return ofNemesis.filter(possible);

  const usual = faultKinds.all().filter(({ hunted }) => hunted !== undefined && hunted.isHarsh !== true);
  const named = (kinds ?? []).filter((kind) => kind !== USUAL).map(kindNamed);
  const wanted = new Set([...(kinds === undefined || kinds.includes(USUAL) ? usual.filter(possible) : []), ...named]);
  return [...wanted].flatMap((descriptor) => {
    const { kind, hunted } = descriptor;
    // Also draw the faults that the scenario itself names. The system is expected to survive them, even a fault on all members.
    const ofScenario = [
      ...faults.flatMap((fault, at) => (fault.kind === kind ? [ownTemplate(target, 'faults', at)] : [])),
      ...ofNemesis.flatMap((choice) => (choice.kind === kind ? choice.templates : [])),
    ];
    const templates = possible(descriptor) ? [...templatesOf(descriptor, members, majorities), ...ofScenario] : [];
    if (templates.length > 0) return [{ kind, weight: hunted?.weight ?? 1, templates }];
    if (!named.includes(descriptor)) return [];
    const reason = impossibleOn(system, kind) ?? 'cannot be drawn for this system: name it in the scenario, with its options';
    throw new ExpectedError(`--faults: ${kind} ${reason}`);
  });
}

/** Returns the harsh kinds of faults (which may break even a correct system) that the system supports and `choices` lacks. */
export function harshKinds({ system }: ValidScenario, choices: readonly Choice[]): string[] {
  return faultKinds
    .all()
    .filter(({ kind, hunted }) => hunted?.isHarsh === true && impossibleOn(system, kind) === undefined)
    .flatMap(({ kind }) => (choices.some((choice) => choice.kind === kind) ? [] : [kind]));
}

function kindNamed(kind: string): FaultKind {
  if (faultKinds.has(kind)) return faultKind(kind);
  const names = [USUAL, ...faultKinds.all().map((each) => each.kind)];
  throw new ExpectedError(`--faults takes ${names.join(', ')}, not '${kind}'${didYouMean(kind, names)}`);
}

export function ownTemplate({ written }: HuntTarget, list: 'faults' | 'nemesis.mix', at: number): Template {
  const path = `${list}[${at}]`;
  const own = faultsIn(written).get(path) ?? {};
  const { weight: _, ...fault } = faultTemplate.parse(own);
  // A custom fault's options may be functions or secrets. So refer to the fault in the user's file (`like`) instead of copying
  // it.
  const isPlain = isBuiltIn(fault.kind) || Object.keys(faultKind(fault.kind).options).length === 0;
  return { fault, written: isPlain ? own : { like: path } };
}

function templatesOf(descriptor: FaultKind, members: readonly Member[], majorities: boolean): Template[] {
  const { kind, hunted, befalls } = descriptor;
  if (hunted === undefined) return [];
  const victims = befalls === undefined ? [{}] : targetsOf(descriptor, members, majorities).map((target) => ({ target }));
  return (hunted.options?.(members) ?? [{}]).flatMap((options) =>
    victims.flatMap((victim) => {
      const written = { kind, ...victim, ...options };
      const { success, data } = faultTemplate.safeParse(written);
      if (!success || faultProblems(data, kind, members).length > 0) return [];
      const { weight: _, ...fault } = data;
      // Some shapes of a partition need a leader, although no option names one.
      const selectors = descriptor.selectors?.(fault) ?? [];
      if (selectors.some((each) => meansLeader(each) && selectorProblems(kind, each, members).length > 0)) return [];
      return [{ fault, written }];
    }),
  );
}

/**
 * Returns a fault's possible targets. The target 'random' is left out, so that a plan keeps hitting the same members while it is
 * shrunk.
 */
function targetsOf({ hunted, needs }: FaultKind, members: readonly Member[], majorities: boolean): string[] {
  const single = [...roleSelectors('leader', members), ...roleSelectors('follower', members), ...members.map(({ id }) => id)];
  if (hunted?.isHarsh === true) return single;
  const services = servicesOf(members);
  const inServicesOf = (least: number, role: string): string[] =>
    services
      .filter((service) => members.filter((member) => member.service === service).length >= least)
      .map((service) => (services.length === 1 ? role : `${role} of ${service}`));
  const many = majorities && needs.includes('processes') ? ['all', ...inServicesOf(3, 'majority')] : [];
  return [...single, ...inServicesOf(5, 'minority'), ...many];
}

/**
 * The hunt stops drawing a kind of fault if it was injected this many times and its effect was never observed. `TARGET_PATIENCE`
 * is the same limit for one target of that kind.
 */
const KIND_PATIENCE = 4;
const TARGET_PATIENCE = 2;

/**
 * Drops faults whose effect is never observed, such as faults on an unused disk. Such a fault makes its try (one run of the hunt)
 * invalid.
 */
export function withoutIdle(choices: readonly Choice[], tries: readonly Pick<HuntTry, 'faults'>[]): readonly Choice[] {
  const begun = tries.flatMap(({ faults }) => faults);
  const isIdle = (all: typeof begun, patience: number): boolean => all.length >= patience && all.every(({ proven }) => !proven);
  const left = choices.flatMap((choice) => {
    const ofKind = begun.filter(({ kind }) => kind === choice.kind);
    const templates = choice.templates.filter(({ fault }) => {
      const ofTarget = ofKind.filter(({ target }) => target === subjectOf(fault));
      return !isIdle(ofTarget, TARGET_PATIENCE);
    });
    return templates.length === 0 || isIdle(ofKind, KIND_PATIENCE) ? [] : [{ ...choice, templates }];
  });
  return left.length > 0 ? left : choices;
}
