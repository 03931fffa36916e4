import { deferred } from '../../../runtime/deferred.ts';
import { oneOf, trueOrFalse } from '../../options/options.ts';
import { PACKET_FILTER, PACKET_REFUSAL, SOCKET_RESETS } from '../../systems/network/packet-mechanisms.ts';
import { beginBlockage } from '../network/blockage.ts';
import type { Side } from '../fault-kind.ts';
import { defineNetworkFault } from '../network/network-fault.ts';
import { FEWEST_MEMBERS, planBetween, planPartition, SHAPES } from '../network/partition-shape.ts';
import { chooseMembers, onlyService, roleSelectors, type Selector, selectorProblems, servicesOf } from '../members/selector.ts';
import { bothSides, memberSelector, sideProblems } from '../network/traffic-options.ts';
import { trafficBetween } from '../network/traffic.ts';
import type { Member } from '../../systems/running-system.ts';

const WITHOUT_MAJORITY = ['majorities-ring', 'bridge'];
const OF_THE_LEADER = ['majority', 'minority', 'isolate-leader'];

export const partition = defineNetworkFault({
  kind: 'partition',
  summary:
    'blocks traffic between two groups of service instances, then restores it. Name the groups in `between`, or choose a predefined split of a cluster with `shape`',
  provenBy: 'that traffic flowed before the fault but not during it, and that no connection bypassed the partition',
  options: deferred(() => ({
    /** The two sides to separate, instead of `shape`. Each is a member, a service or 'load': ['api-1', 'postgres']. */
    between: bothSides<readonly [Side, Side]>().optional(),
    /**
     * Divides the members of one service, as in Jepsen. `halves`: at random, with a bare majority on one side. `majority`,
     * `minority`: the same, with the leader on that side. `isolate-leader`: the leader alone. `majorities-ring`: each member
     * reaches a different majority (4 members at least). `bridge`: only one member reaches both sides. `one-way`: the target
     * hears the others, but they do not hear it.
     */
    shape: oneOf(...SHAPES).optional(),
    /** The service that a shape divides, if there are several. */
    service: memberSelector<string>().optional(),
    /** `hold`: connections stay, and bytes wait. `cut`: connections break. Default 'hold'. */
    mode: oneOf('hold', 'cut').default('hold'),
    /** The member for the shape `one-way`. Default 'leader'. */
    target: memberSelector<Selector>().optional(),
    /**
     * The target's traffic that the shape `one-way` blocks. `outgoing`: it hears, but is not heard. `incoming`: it
     * sends, but does not hear. Default 'outgoing'. With `between`, it blocks only that traffic of the first side.
     * @remarks The proof says how many bytes passed the other way. With `mode: 'cut'`, connections break in both
     * directions.
     */
    direction: oneOf('outgoing', 'incoming').optional(),
    /** Whether the side without a majority is also cut off from the load. Default false. */
    clients: trueOrFalse().default(false),
  })),
  subject({ between, shape = '', target = 'leader', direction }) {
    if (between !== undefined && direction === undefined) return between.join(' and ');
    if (between !== undefined) return `one-way from ${(direction === 'incoming' ? between.toReversed() : between).join(' to ')}`;
    return shape === 'one-way' ? `one-way ${direction === 'incoming' ? 'to' : 'from'} ${target}` : shape;
  },
  selectors({ between, shape = '', service, target = 'leader' }) {
    if (between !== undefined) return between;
    if (shape === 'one-way') return [target];
    return OF_THE_LEADER.includes(shape) ? [service === undefined ? 'leader' : `leader of ${service}`] : [];
  },

  problems(path, { between, shape, service, target, direction, clients }, everybody) {
    if (between !== undefined) {
      const others = { shape, service, target, clients: clients || undefined };
      const without = Object.entries(others).flatMap(([option, value]) =>
        value === undefined
          ? []
          : [`${path}.${option} cannot be combined with \`between\`, which already decides who is cut off`],
      );
      return [...without, ...sideProblems(`${path}.between`, between, everybody)];
    }
    if (shape === undefined) {
      if (direction !== undefined) return [`${path}.direction requires shape: 'one-way', or \`between\``];
      const example = target === 'leader' ? 'isolate-leader' : 'halves';
      return [`${path} must say who is cut off: between: ['load', '${everybody[0]?.id}'], or shape: '${example}'`];
    }
    const members = divided({ shape, service, target }, everybody);
    if (members === undefined) {
      const services = servicesOf(everybody).join(', ');
      return service === undefined
        ? [`${path}.service must name the service that the shape '${shape}' divides: one of ${services}`]
        : [`${path}.service must be one of ${services}, not '${service}'`];
    }
    const problems: string[] = [];
    if (members.length < FEWEST_MEMBERS[shape])
      problems.push(`${path}.shape '${shape}' needs at least ${FEWEST_MEMBERS[shape]} members, not ${members.length}`);
    if (target !== undefined && shape !== 'one-way')
      problems.push(`${path}.target has no meaning for the shape '${shape}', which chooses the members itself: remove target`);
    else if (shape === 'one-way')
      problems.push(...selectorProblems(`${path}.target`, target ?? 'leader', members, { one: true }));
    if (direction !== undefined && shape !== 'one-way')
      problems.push(
        `${path}.direction has no meaning for the shape '${shape}', which blocks both directions: use shape: 'one-way'`,
      );
    if (clients && WITHOUT_MAJORITY.includes(shape))
      problems.push(
        `${path}.clients has no meaning for the shape '${shape}', which leaves no member without a majority: remove clients`,
      );
    return problems;
  },
  onPackets: { mechanisms: ({ mode }) => (mode === 'cut' ? [PACKET_FILTER, PACKET_REFUSAL, SOCKET_RESETS] : [PACKET_FILTER]) },
  hunted: { weight: 6, options: everyPartition },

  async begin(context) {
    const { options, system, everybody, random } = context;
    const { between, shape, mode, target = 'leader', direction, clients } = options;
    if (between !== undefined || shape === undefined) {
      const traffic = trafficBetween(between ?? ['', ''], context);
      return { ...(await beginBlockage({ ...planBetween(traffic, direction), mode }, context)), members: traffic.members };
    }
    const members = divided(options, everybody) ?? [];
    const plan = planPartition({
      shape,
      members: members.map(({ id }) => id),
      leader: system.roles?.leader(members[0]?.service),
      target: shape === 'one-way' ? chooseMembers(target, { ...context, everybody: members })[0] : undefined,
      direction,
      clients,
      random,
    });
    return { ...(await beginBlockage({ ...plan, mode }, context)), members: plan.members };
  },
});

/**
 * Returns the option sets that `windtunnel hunt` chooses from: each partition shape within each service, and each leader or
 * member cut off from all others.
 */
function everyPartition(everybody: readonly Member[]): Record<string, unknown>[] {
  const services = servicesOf(everybody);
  const shapes = services.flatMap((service) =>
    SHAPES.flatMap((shape) => [{ shape }, { shape, clients: true }]).map((each) => ({
      ...each,
      ...(services.length > 1 && { service }),
    })),
  );
  const alone = services.length > 1 ? [...roleSelectors('leader', everybody), ...everybody.map(({ id }) => id)] : [];
  const pairs = everybody.length === 1 ? everybody.map(({ id }) => ['load', id]) : alone.map((one) => [one, 'all']);
  return [...shapes, ...pairs.map((between) => ({ between }))].flatMap((each) => [each, { ...each, mode: 'cut' }]);
}

/** Returns the members that a shape divides. A target that has no peers in its service is cut off from the other services. */
function divided(
  { shape, service, target }: { shape?: string | undefined; service?: string | undefined; target?: string | undefined },
  everybody: readonly Member[],
): readonly Member[] | undefined {
  const isAlone = everybody.filter((member) => member.service === target).length === 1;
  if (service === undefined) return shape === 'one-way' && isAlone ? everybody : onlyService(everybody);
  const members = everybody.filter((member) => member.service === service);
  return members.length === 0 ? undefined : members;
}
