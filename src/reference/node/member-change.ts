// Membership changes by an operator, one node at a time. Repeating a change has no further effect.

import type { Configuration, NodeId } from '../raft/protocol.ts';
import type { MemberChange } from '../rpc/backend.ts';
import { RpcError } from '../rpc/errors.ts';

/** @throws RpcError `invalid-request` */
export function membersAfter({ verb, node }: MemberChange, { voters, learners = [] }: Configuration): Configuration {
  const without = (ids: readonly NodeId[]) => ids.filter((id) => id !== node);
  const isVoter = voters.includes(node);
  switch (verb) {
    case 'add':
      return { voters, learners: isVoter ? learners : [...without(learners), node] };
    case 'promote':
      if (!isVoter && !learners.includes(node))
        throw new RpcError('invalid-request', `${node} does not belong to the cluster: add it first`);
      return { voters: [...without(voters), node], learners: without(learners) };
    case 'remove':
      if (isVoter && voters.length === 1)
        throw new RpcError('invalid-request', `${node} is the only voter, so it cannot be removed`);
      return { voters: without(voters), learners: without(learners) };
  }
}
