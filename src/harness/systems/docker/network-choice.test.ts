import { expect, test } from 'vitest';
import { chooseNetwork } from './network-choice.ts';

const packetFaults = { mechanisms: [], problems: [] };

test.for([
  [undefined, {}, 'direct'],
  ['links', { prefersLinks: true }, 'direct'],
  [undefined, { packetFaults }, 'packets or links'],
  [undefined, { packetFaults, prefersLinks: true }, 'links'],
  ['packets', { packetFaults, prefersLinks: true }, 'packets'],
  ['links', { packetFaults }, 'links'],
  [undefined, { needsLinks: true }, 'links'],
] as const)('network %s with %j is %s', ([asked, context, choice]) => {
  expect(chooseNetwork(asked, context)).toBe(choice);
});
