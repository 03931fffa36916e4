import { expect, test } from 'vitest';
import { findLinkNeed, recordLinkUse } from './link-need.ts';

const PLAIN = { faults: [], system: { kind: 'processes' } };

test.each([
  [{}, undefined],
  [{ faults: [{ kind: 'crash' }] }, undefined],
  [{ faults: [{ kind: 'error-status' }] }, 'faults'],
  [{ faults: [{ kind: 'of-a-user' }] }, 'faults'],
  [{ nemesis: { mix: [{ kind: 'partition' }] } }, 'faults'],
  [{ recordDetails: true }, 'recordDetails'],
  [{ system: { network: 'links' } }, 'network'],
])('%j needs links for: %s', (options, need) => expect(findLinkNeed({ ...PLAIN, ...options })).toBe(need));

test('links that only read calls count if a service connected through them', () => {
  const uses = [[], [{ from: 'api', to: 'db' }]].map((dependencies) => recordLinkUse(PLAIN, {}, { dependencies }, undefined));
  expect(uses).toEqual([{ used: false }, { used: true }]);
});
