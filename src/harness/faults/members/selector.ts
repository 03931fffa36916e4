import type { Roles } from '../../systems/parts.ts';
import { majorityOf } from '../../../runtime/majority.ts';
import { assert, known } from '../../../runtime/assert.ts';
import type { Random } from '../../../runtime/random.ts';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { ROLE_EXAMPLE } from '../../systems/services/role-watch.ts';
import type { Member } from '../../systems/running-system.ts';

const ROLES = ['leader', 'follower', 'random', 'all', 'majority', 'minority'] as const;
type Role = (typeof ROLES)[number];

/** A member, a service, a role, or a role in a service: 'leader of postgres'. */
export type Selector = Role | `${Role} of ${string}` | (string & {});

interface Parsed {
  /** The role to choose from `pool`. Undefined if the whole pool is selected. */
  readonly role: Role | undefined;
  /** The members that the selector chooses from. Undefined if the selector is ambiguous because it names no service. */
  readonly pool: readonly Member[] | undefined;
}

/** Parses a selector into a role and its candidate members. Returns undefined if the selector matches no member. */
function parse(selector: string, everybody: readonly Member[]): Parsed | undefined {
  const named = everybody.filter(({ id }) => id === selector);
  const pool = named.length > 0 ? named : everybody.filter(({ service }) => service === selector);
  if (pool.length > 0) return { role: undefined, pool };
  const [, word, service] = /^(\w+)(?: of (.+))?$/.exec(selector) ?? [];
  const role = ROLES.find((each) => each === word);
  if (role === undefined) return undefined;
  if (service === undefined) return { role, pool: poolOf(role, everybody) };
  const members = everybody.filter((member) => member.service === service);
  return members.length === 0 ? undefined : { role, pool: members };
}

/** Returns the candidate members for a selector that names a role but no service, such as 'leader'. */
function poolOf(role: Role, everybody: readonly Member[]): readonly Member[] | undefined {
  return role === 'all' || role === 'random' ? everybody : onlyService(everybody);
}

/** Returns the members of the only service, or of the only service that has a leader role. Otherwise returns undefined. */
export function onlyService(everybody: readonly Member[]): readonly Member[] | undefined {
  const services = servicesOf(everybody);
  const candidates = services.length === 1 ? services : services.filter((service) => withRoles(service, everybody));
  return candidates.length === 1 ? everybody.filter(({ service }) => service === candidates[0]) : undefined;
}

export function servicesOf(members: readonly Member[]): string[] {
  return [...new Set(members.map(({ service }) => service))];
}

function withRoles(service: string, everybody: readonly Member[]): boolean {
  return everybody.some((member) => member.service === service && member.hasRoles);
}

/** Says how a run learns the leader of a service. Systems that the run does not start have no such option. */
export const ROLE_ADVICE = `To find the leader of a service that the run starts, give the service a function \`role\`, such as ${ROLE_EXAMPLE}`;

function describeUnknownLeader(pool: readonly Member[]): string {
  return `the run does not know which member leads ${servicesOf(pool).join(', ')}`;
}

/** Returns a reason if a selector means the leader of a service that has no function `role`. */
export function findUnknownLeader(selector: string, everybody: readonly Member[]): string | undefined {
  if (!meansLeader(selector)) return undefined;
  const { role, pool = everybody } = parse(selector, everybody) ?? {};
  return role === undefined || pool.some(({ hasRoles }) => hasRoles) ? undefined : describeUnknownLeader(pool);
}

export interface Allowed {
  /** Whether the selector must match exactly one member. Default false. */
  readonly one?: boolean;
  /** Other values that the option may have. */
  readonly also?: readonly string[];
}

/** Returns error messages for an invalid selector. `path` names its option. */
export function selectorProblems(
  path: string,
  selector: string,
  everybody: readonly Member[],
  { one = false, also = [] }: Allowed = {},
): string[] {
  const parsed = parse(selector, everybody);
  if (parsed === undefined) {
    const names = [...possible(everybody).filter((each) => !one || meansOne(each, everybody)), ...also];
    return [`${path} must be one of ${names.join(', ')}, not '${selector}'${didYouMean(selector, names)}`];
  }
  const { role, pool } = parsed;
  if (one && !meansOne(selector, everybody)) return [`${path} must be one member, not '${selector}'`];
  if (role === undefined) return [];
  if (pool === undefined) {
    const services = servicesOf(everybody);
    const lacksRoles = (role === 'leader' || role === 'follower') && !everybody.some(({ hasRoles }) => hasRoles);
    const advice = lacksRoles ? `. The run does not know their leaders either. ${ROLE_ADVICE}` : '';
    return [`${path} must name a service, such as '${role} of ${services[0]}': there are ${services.join(', ')}${advice}`];
  }
  const cannot = `${path} cannot be '${selector}'`;
  if ((role === 'leader' || role === 'follower') && !pool.some(({ hasRoles }) => hasRoles))
    return [`${cannot}: ${describeUnknownLeader(pool)}. Name a member instead, such as '${pool[0]?.id}'. ${ROLE_ADVICE}`];
  if (role === 'follower' && pool.length === 1)
    return [`${cannot}: ${pool[0]?.id} is the only member. Use '${pool[0]?.id}' instead`];
  if (role === 'minority' && pool.length <= 2)
    return [`${cannot}: a majority of ${pool.length} is all of them. Name one member instead, such as '${pool[0]?.id}'`];
  return [];
}

function possible(everybody: readonly Member[]): string[] {
  const services = servicesOf(everybody);
  const several = services.filter((service) => services.length > 1 && !everybody.some(({ id }) => id === service));
  return [...ROLES, ...several, ...everybody.map(({ id }) => id)];
}

/** Returns a selector of `role` for each service that has a leader: 'leader' for one such service, else 'leader of NAME'. */
export function roleSelectors(role: 'leader' | 'follower', everybody: readonly Member[]): string[] {
  const led = servicesOf(everybody.filter(({ hasRoles }) => hasRoles));
  return led.length === 1 ? [role] : led.map((service) => `${role} of ${service}`);
}

/** Whether a selector means the current leader. */
export function meansLeader(selector: string): boolean {
  return /^leader( of |$)/.test(selector);
}

/** Returns the current leader that a selector means, if any. */
export function leaderMeant(selector: string, { system, everybody }: Omit<Choice, 'random'>): string | undefined {
  return system.roles?.leader(serviceMeant(selector, everybody));
}

/** Returns the service whose leader a selector means. Undefined if it could be any service. */
export function serviceMeant(selector: string, everybody: readonly Member[]): string | undefined {
  return parse(selector, everybody)?.pool?.[0]?.service;
}

/** Whether a selector always means exactly one member. */
export function meansOne(selector: string, everybody: readonly Member[]): boolean {
  const { role, pool = [] } = known(parse(selector, everybody), 'the selector was validated');
  return role === undefined || role === 'all' ? pool.length === 1 : role !== 'majority' && role !== 'minority';
}

/**
 * Whether two selectors overlap. 'majority' and 'minority' count as all members of their service. 'leader', 'follower' and
 * 'random' are resolved only when the fault begins, so they overlap only with a selector that covers all their candidates.
 */
export function mayMeet(one: string, other: string, everybody: readonly Member[]): boolean {
  const [first, second] = [one, other].map((selector) => {
    const { role, pool = [] } = known(parse(selector, everybody), 'the selector was validated');
    return { ids: pool.map(({ id }) => id), isDrawn: role === 'leader' || role === 'follower' || role === 'random' };
  }) as [{ ids: string[]; isDrawn: boolean }, { ids: string[]; isDrawn: boolean }];
  const common = first.ids.filter((id) => second.ids.includes(id)).length;
  const covers = (drawn: typeof first) => !drawn.isDrawn || common === drawn.ids.length;
  return common > 0 && covers(first) && covers(second) && !(first.isDrawn && second.isDrawn && common > 1);
}

export interface Choice {
  readonly system: { readonly roles?: Pick<Roles, 'leader'> | undefined };
  readonly everybody: readonly Member[];
  readonly random: Random;
}

/**
 * Returns the current members for a selector, at least one. 'majority' is the leader plus enough others for a bare majority.
 * 'minority' is the largest group whose loss still leaves a majority. Throws AssertionError if no member matches.
 */
export function chooseMembers(selector: string, { system, everybody, random }: Choice): string[] {
  const parsed = known(parse(selector, everybody), `no such member: ${selector}`);
  const pool = known(parsed.pool, `'${selector}' must name a service`);
  const names = pool.map(({ id }) => id);
  const leader = () => {
    const [service] = servicesOf(pool);
    return system.roles?.leader(service);
  };
  const some = (count: number, first: readonly string[]) => {
    const rest = random.shuffle(names.filter((name) => !first.includes(name)));
    const chosen = [...first, ...rest].slice(0, count);
    return names.filter((name) => chosen.includes(name));
  };
  switch (parsed.role) {
    case undefined:
    case 'all':
      return names;
    case 'majority':
      return some(
        majorityOf(names.length),
        names.filter((name) => name === leader()),
      );
    case 'minority':
      assert(names.length > 2, `${names.length} members are too few for the target 'minority', which needs at least 3`);
      return some(names.length - majorityOf(names.length), []);
    case 'random':
      return [random.pick(names)];
    case 'leader':
      return [known(leader(), 'a fault on the leader begins only while there is one')];
    case 'follower': {
      const leading = leader();
      return [random.pick(names.filter((name) => name !== leading))];
    }
  }
}
