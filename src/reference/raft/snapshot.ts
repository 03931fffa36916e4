// Log compaction (dissertation chapter 5). A node that lacks compacted entries
// gets a snapshot, a copy of another node's state machine. The host handles its bytes; the core
// knows only its place in the log.

import { assert } from '../../runtime/assert.ts';
import type { Snapshot } from './protocol.ts';
import { becomeFollower } from './roles.ts';
import type { State } from './state.ts';

/** The result of the entries up to `index` must be durable in the state machine. */
export function compact(state: State, index: number): void {
  assert(index <= state.appliedIndex, `compacts up to ${index}, but only ${state.appliedIndex} is applied`);
  const before = state.log.base.index;
  state.log.compact(index, state.settings.keptLogBytes);
  const { base } = state.log;
  if (base.index === before) return;
  if (state.role.name === 'leader') for (const progress of state.role.followers.values()) progress.logBegins(base.index);
  state.emit({ type: 'compacted', index: base.index });
}

/**
 * Installs or discards a snapshot. It may be late: messages may have overtaken it, or the node may
 * have restarted.
 */
export function onSnapshotReceived(state: State, { base, term }: Snapshot): void {
  // A leader of an earlier term may lack what the snapshot holds.
  if (term > state.term) becomeFollower(state, term, undefined);
  const isInLog = state.log.matches(base.index, base.term);
  const isUseful = isInLog ? state.lacksState : base.index > state.commitIndex;
  if (!isUseful || state.receivedIndex !== undefined) {
    state.emit({ type: 'discard-snapshot', index: base.index });
    return;
  }
  if (!isInLog) {
    // The log's entries from that index on were never committed.
    if (state.role.name !== 'follower') becomeFollower(state, state.term, undefined);
    state.restartLog(base);
  }
  state.commitUpTo(base.index);
  state.receivedIndex = base.index;
}
