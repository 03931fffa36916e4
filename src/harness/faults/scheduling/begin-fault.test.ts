// Tests what holds for the proof of every kind of fault, also of those that users write.

import { expect, test } from 'vitest';
import { beginFault } from './begin-fault.ts';
import type { Evidence } from '../proofs/evidence.ts';
import { defineFault } from '../fault-kind.ts';
import { faultKinds } from '../kinds/registry.ts';
import { world } from '../testing/world.ts';

test.each<[string, () => Evidence[], boolean, string]>([
  ['holds', () => [{ holds: true, text: 'it was seen' }], true, 'it was seen'],
  ['is-empty', () => [], false, "the fault's proof() returned no evidence"],
  [
    'holds-in-part',
    () => [
      { holds: true, text: 'one was seen' },
      { holds: false, text: 'one was not' },
    ],
    false,
    'one was not',
  ],
  [
    'throws',
    () => {
      throw new Error('no counters');
    },
    false,
    'its proof failed: no counters',
  ],
])('a proof that %s', async (name, proof, proven, observation) => {
  const kind = `proof-that-${name}`;
  const descriptor = defineFault({
    kind,
    summary: 'does nothing',
    provenBy: 'its test',
    needs: [],
    begin: async () => ({ proof }),
  });
  faultKinds.register({ descriptor }, 'begin-fault.test.ts');
  const fault = await beginFault({ kind }, world().context);
  await fault.end();
  expect(await fault.proof()).toEqual({ proven, observations: expect.arrayContaining([observation]) });
});
