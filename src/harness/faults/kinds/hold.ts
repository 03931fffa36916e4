import { PACKET_FILTER } from '../../systems/network/packet-mechanisms.ts';
import { beginBlockage } from '../network/blockage.ts';
import { defineNetworkFault } from '../network/network-fault.ts';

export const hold = defineNetworkFault({
  kind: 'hold',
  summary: 'holds back all traffic without closing connections, and delivers it when the fault ends',
  provenBy: 'that traffic flowed before the fault but not during it, and that bytes were held back or packets were dropped',
  befalls: 'links',
  links: 'all',
  onPackets: { mechanisms: () => [PACKET_FILTER] },
  hunted: { options: () => [{}, { links: 'clients' }] },
  begin: (context) =>
    beginBlockage(
      {
        description: `nothing goes between ${context.sides.join(' and ')}`,
        blocked: context.directions,
        mode: 'hold',
      },
      context,
    ),
});
