// The invariants that the simulation checks, each with a sentence that explains it.

export const INVARIANTS = {
  'election safety': 'A term has one leader at most.',
  'leader append-only': 'A leader never changes entries of its own log.',
  'log matching': 'Two logs that have an entry of the same index and term are the same up to there.',
  'leader completeness': 'A leader has every entry that was committed in earlier terms.',
  'state machine safety': 'No two nodes commit different entries at the same index, and none takes back what is committed.',
  'commits its own term': 'A leader commits entries of older terms only together with one of its own.',
  'committed is durable': 'An entry is committed when a majority has it on disk, and applied when the node itself has.',
  'said when durable': 'A node tells others only what it would still know after a loss of power.',
  'keeps what was durable':
    'After a restart a node finds on its disk what had been reported as durable, and nothing that was never written.',
  'one vote per term': 'A node votes for one candidate in a term at most.',
  'votes for the complete': 'A node votes only for a candidate whose log is as complete as its own.',
  'elected by a majority':
    'A node starts an election only after winning a pre-vote, and becomes leader only with a majority of the votes.',
  'loyal to its leader': 'A node that still gets messages from its leader votes for no other candidate.',
  'hands over':
    'A leader that is asked to hand over does so to a node that has its whole log. Normally that is immediate; otherwise the leader soon resumes.',
  'knows its cluster':
    'The log says who belongs to the cluster, also where it was compacted. One change is committed before the next one begins. A leader that was removed steps down.',
  'leads with a majority': 'A leader steps down if it gets no responses from a majority.',
  'leads with its disk': 'A leader whose disk is stalled steps down, so that a healthy node can lead.',
  'hard state never regresses': 'The term never falls, and a vote that was given is never changed.',
  'forgets nothing':
    'What a node deletes from its log is in its database, durably. A node that lost its database gets another one before it leads.',
  'applies in order': 'Every committed entry is applied once, in the order of the log.',
  'reads are confirmed':
    'A read index is given out only if a majority has confirmed the term of the leader since the request, or has promised not to vote until then.',
  'bounded backlog':
    'A leader takes a proposal if, and only if, the entries that it has not applied are below its limit in bytes.',
  'reads see what was visible': 'A read sees everything that was acknowledged or read before it began.',
  'recovers from a lost disk':
    'A node that lost its disk votes again only when its lost votes and entries can no longer affect safety.',
  'histories are linearizable':
    'What clients saw could have been seen if each operation had taken effect at one moment between its call and its answer.',
  'answers are right': 'The answer to a write reports what that write did, even after a retry.',
  'tried out before': 'A write that may take long is applied to the same database state on which the leader tested it.',
  'equal databases': 'All nodes have the same database at the same index.',
  'available again': 'When all faults have ended, the cluster serves within seconds, and every node catches up.',
  undisturbed: 'A node that was cut off and comes back does not depose the leader.',
  'time goes on': 'No node loops endlessly while the simulated clock stands still.',
  'no node fails': 'No message, crash or client makes a node fail by itself.',
} as const;

export type InvariantName = keyof typeof INVARIANTS;

export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
  readonly invariant: InvariantName;

  constructor(invariant: InvariantName, detail: string) {
    super(detail);
    this.invariant = invariant;
  }
}

export function fail(invariant: InvariantName, detail: string): never {
  throw new InvariantViolation(invariant, detail);
}
