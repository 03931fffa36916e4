// Tests the faults `join` and `leave`.

import { expect, test } from 'vitest';
import type { Membership } from '../../systems/parts.ts';
import { beginFault } from '../scheduling/begin-fault.ts';
import { world } from '../testing/world.ts';

/** A cluster in which n3 is spare. @param step the words for the service's own step, if it has one */
function cluster(step?: string) {
  const { context, calls } = world();
  const membership: Membership = {
    absent: () => [{ id: 'n3', service: 'node' }],
    async join(member) {
      calls.push(`join ${member}`);
      return step;
    },
    async leave(member) {
      calls.push(`leave ${member}`);
      return { step, how: 'exit code 0' };
    },
  };
  return { calls, context: { ...context, system: { ...context.system, membership } } };
}

test.each([
  ['join', 'n3', 'n3', undefined, ['n3 did not run before, and became ready']],
  ['join', 'node', 'n3', 'it was added', ['n3 did not run before, and became ready', 'it was added']],
  ['leave', 'n2', 'n2', undefined, ['n2 ran before, and has ended (exit code 0)']],
  ['leave', 'n2', 'n2', 'it was removed', ['it was removed', 'n2 ran before, and has ended (exit code 0)']],
])('a %s of %s acts on %s, and is proven with the step %s', async (kind, target, member, step, observations) => {
  const { context, calls } = cluster(step);
  const fault = await beginFault({ kind, target }, context);
  await fault.end();
  expect([calls, fault.members]).toEqual([[`${kind} ${member}`], [member]]);
  expect(await fault.proof()).toEqual({ proven: true, observations: ['10 operations had succeeded before', ...observations] });
});

test.each([
  ['join', 'n2', 'n2 has no member that could join'],
  ['leave', 'n3', 'n3 has not joined, or has left'],
])('a %s of %s would change nothing, and does not begin', async (kind, target, message) => {
  const { context, calls } = cluster();
  await expect(beginFault({ kind, target }, context)).rejects.toThrow(message);
  expect(calls).toEqual([]);
});
