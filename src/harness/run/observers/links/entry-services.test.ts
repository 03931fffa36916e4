import { expect, test } from 'vitest';
import { memberAt } from '../../../systems/running-system.ts';
import { indexEntryMembers } from './entry-services.ts';

const members = [
  { ...memberAt('api', '127.0.0.1:4001', '127.0.0.1:5001'), furtherEndpoints: { admin: '127.0.0.1:5002' } },
  memberAt('web-1', '10.0.0.1:80'),
  memberAt('web-2', '10.0.0.1:80'),
  memberAt('worker', ''),
];

test.for([
  ['http://127.0.0.1:4001/orders', 'api'],
  ['http://localhost:5002/', 'api'],
  ['127.0.0.1:5001', 'api'],
  ['http://localhost:3000/moved', 'api'],
  ['http://example.com:3000/', undefined],
  ['http://10.0.0.1/shared', undefined],
] as const)('%s is the address of %s', ([url, member]) => {
  expect(indexEntryMembers({ members }, { movedPorts: { 3000: '127.0.0.1:4001' } })(url)).toBe(member);
});
