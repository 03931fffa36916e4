import { deferred } from '../../../runtime/deferred.ts';
import { known } from '../../../runtime/assert.ts';
import type { Membership } from '../../systems/parts.ts';
import { defineFault } from '../fault-kind.ts';
import { servicesOf } from '../members/selector.ts';
import { memberSelector } from '../network/traffic-options.ts';

export const join = defineFault({
  kind: 'join',
  summary:
    'adds a member (an instance) to a clustered service. The fault starts a `spare` or previously removed member without data, and calls the `join` function that you defined for the service. The member stays in the cluster afterwards',
  provenBy: 'that the member was stopped before, that it became ready, and that `join` succeeded',
  needs: ['membership'],
  options: deferred(() => ({
    /** The member to add. A service name means the first of its members that is not running. */
    target: memberSelector<string>(),
  })),
  selectors: () => [],
  problems(path, { target }, everybody) {
    const names = [...new Set([...servicesOf(everybody), ...everybody.map(({ id }) => id)])];
    return names.includes(target) ? [] : [`${path}.target must be one of ${names.join(', ')}, not '${target}'`];
  },
  obstacle: ({ target }, { system }) =>
    newcomer(target, system.membership) === undefined
      ? `${target} has no member that could join: join requires a \`spare\` member, or one that has left`
      : undefined,
  async begin({ options, system: { membership } }) {
    const member = known(newcomer(options.target, membership), 'there was no obstacle');
    const step = await membership.join(member);
    return {
      members: [member],
      proof: () => [
        { holds: true, text: `${member} did not run before, and became ready` },
        ...(step === undefined ? [] : [{ holds: true, text: step }]),
      ],
    };
  },
});

function newcomer(target: string, membership: Membership | undefined): string | undefined {
  return membership?.absent().find(({ id, service }) => id === target || service === target)?.id;
}
