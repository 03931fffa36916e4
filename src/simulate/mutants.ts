// Known defects, each small and plausible. If the simulation missed one, its silence about the real
// system would prove nothing. They change the source text, so shipped code has no trace of them.

export interface Mutant {
  readonly name: string;
  readonly about: string;
  /** Path below src/, without extension. */
  readonly file: string;
  /** A text that occurs once, and its replacement. Without types, as in the published package. */
  readonly change: readonly [find: string, replacement: string];
}

export const MUTANTS: readonly Mutant[] = [
  // Reads.
  {
    name: 'reads-by-any-two',
    about: 'a leader and the follower that asks confirm its read, however many voters there are',
    file: 'reference/raft/read-index',
    change: ['isQuorum(configuration, isWitness)', 'true'],
  },
  {
    name: 'reads-while-recovering',
    about: 'a node that lost its disk vouches for its leader',
    file: 'reference/raft/read-index',
    change: ['|| recovers(state)', ''],
  },
  {
    name: 'reads-join-confirmation',
    about: 'a read joins a confirmation that is already under way',
    file: 'reference/raft/read-index',
    change: ['role.queuedReads.push({ id });', '(role.confirming?.reads ?? role.queuedReads).push({ id });'],
  },
  {
    name: 'reads-by-previous-round',
    about: 'answers to the broadcast before the read confirm it',
    file: 'reference/raft/read-index',
    change: ['confirming.round)', 'confirming.round - 1)'],
  },
  {
    name: 'reads-unconfirmed',
    about: 'a leader answers reads without asking whether it still leads',
    file: 'reference/raft/read-index',
    change: ['if (!quorumAnswered(', 'if (false && !quorumAnswered('],
  },
  {
    name: 'reads-before-own-entry',
    about: 'a new leader answers reads before it has committed anything',
    file: 'reference/raft/read-index',
    change: ['state.commitIndex >= leader.firstIndex', 'true'],
  },
  {
    name: 'reads-ahead-of-database',
    about: 'a read does not wait until its index is applied',
    file: 'reference/raft/read-index',
    change: ['first.readIndex <= state.appliedIndex', 'first.readIndex <= state.commitIndex'],
  },
  {
    name: 'reads-of-earlier-lives',
    about: 'a restarted node numbers its read requests as it did before',
    file: 'reference/raft/state',
    change: ['this.nextReadRequestId = options.random.integer(1, 2 ** 48);', 'this.nextReadRequestId = 1;'],
  },
  {
    name: 'reads-from-own-commit',
    about: 'a follower reads at its own commit index, not at that of the leader',
    file: 'reference/raft/read-index',
    change: ['else indexed(state, asked.id, message.readIndex);', 'else indexed(state, asked.id, state.commitIndex);'],
  },
  {
    name: 'reads-left-behind',
    about: 'a leader that steps down forgets the reads that wait',
    file: 'reference/raft/roles',
    change: [`if (formerLeader !== undefined) rejectUnsettledReads(state, former.name === 'leader' ? former : undefined);`, ''],
  },

  // Lost disks.
  {
    name: 'recovery-by-majority',
    about: 'a node that lost its disk votes again when a majority has confirmed the leader, not all',
    file: 'reference/raft/replication',
    change: [
      `for (const [id, other] of leader.followers) {
        if (id !== to && !isLearner(state.configuration, id) && (other.answeredRound < round || other.matchIndex < upTo)) return {};
      }`,
      `let confirmed = 1;
      for (const [id, other] of leader.followers) if (id !== to && other.answeredRound >= round) confirmed++;
      if (confirmed < Math.floor((leader.followers.size + 1) / 2) + 1) return {};`,
    ],
  },
  {
    name: 'lost-disk-votes',
    about: 'a node that lost its disk votes at once',
    file: 'reference/raft/recovery',
    change: ['return state.recovery !== undefined && !state.recovery.over;', 'return false;'],
  },
  {
    name: 'lost-disk-counts',
    about: 'a recovering node counts towards commits, and helps to confirm reads',
    file: 'reference/raft/quorum',
    change: ['progress.counts && agrees(progress)', 'agrees(progress)'],
  },
  {
    name: 'lost-disk-unnoticed',
    about: 'a node that finds no data believes that its cluster is new',
    file: 'reference/node/founding',
    change: [
      "if (stage === 'member' && this.#stage === 'new') this.#join(true);",
      "if (stage === 'member' && this.#stage === 'new') this.#join(false);",
    ],
  },
  {
    name: 'recovery-ends-early',
    about: 'a node that lost its disk votes again before it has what it had acknowledged',
    file: 'reference/raft/recovery',
    change: ['if (Math.min(follower.matchedIndex, persistence.durableIndex) < goal) return;', ''],
  },
  {
    name: 'loss-unrecorded',
    about: 'a node does not write down that it lost its disk',
    file: 'reference/node/replica',
    change: ['await record.beginRecovery(incarnation);', ''],
  },

  // Elections.
  {
    name: 'votes-twice',
    about: 'a node votes for whoever asks, also twice in a term',
    file: 'reference/raft/election',
    change: ['const free = state.votedFor === undefined || state.votedFor === message.from;', 'const free = true;'],
  },
  {
    name: 'votes-for-shorter-logs',
    about: 'a vote does not depend on the length of the log when the last terms are equal',
    file: 'reference/raft/election',
    change: ['(lastLogTerm === lastTerm && lastLogIndex >= lastIndex)', 'lastLogTerm === lastTerm'],
  },
  {
    name: 'votes-before-durable',
    about: 'messages leave before the term and vote in them are on disk',
    file: 'reference/raft/state',
    change: [
      "if (this.persistence.hardStateIsDurable) this.#effects.push({ type: 'send', message });\n    else this.#held.push(message);",
      "this.#effects.push({ type: 'send', message });",
    ],
  },
  {
    name: 'elected-by-half',
    about: 'half of the votes make a leader',
    file: 'reference/raft/roles',
    change: [
      'return isQuorum(state.configuration, (voter) => granted.has(voter));',
      'return granted.size >= Math.floor(state.configuration.voters.length / 2);',
    ],
  },
  {
    name: 'old-votes-count',
    about: 'a pre-vote of an earlier attempt makes a candidate',
    file: 'reference/raft/election',
    change: ["role.name === 'pre-candidate' && message.term === state.term + 1", "role.name === 'pre-candidate'"],
  },
  {
    name: 'disloyal-votes',
    about: 'a node that hears its leader votes for another',
    file: 'reference/raft/core',
    change: ["if (message.type === 'vote-request' && !message.isTransfer && state.hearsLeader) return false;", ''],
  },
  {
    name: 'old-terms-ignored',
    about: 'nobody tells a stale leader that its term is over',
    file: 'reference/raft/core',
    change: ['if (message.term < state.term) this.#refuseOldTerm(message);', 'if (message.term < state.term) return;'],
  },
  {
    name: 'held-messages-survive',
    about: 'what was to be said in an old term is said in the new one',
    file: 'reference/raft/state',
    change: ['if (term > this.term) this.#held.clear();', ''],
  },
  {
    name: 'stalled-disk-leads',
    about: 'a leader with a stalled disk does not step down',
    file: 'reference/raft/roles',
    change: [
      'if (owedTicks > STALLED_DISK_TIMEOUTS * settings.electionMaxTicks) becomeFollower(state, state.term, undefined);',
      '',
    ],
  },

  {
    name: 'transfer-too-early',
    about: 'a leader hands over before its heir has the whole log',
    file: 'reference/raft/transfer',
    change: ['if (matchIndex < lastIndex || (state.appliedIndex < lastIndex && !isBehind(state, leader))) return;', ''],
  },
  {
    name: 'transfer-for-ever',
    about: 'a leader whose heir does not answer takes no proposals any more',
    file: 'reference/raft/transfer',
    change: ['if (transfer === undefined || state.nowTick < transfer.deadlineTick) return;', 'if (state.nowTick >= 0) return;'],
  },

  // Leases.
  {
    name: 'lease-from-answer',
    about: 'a lease counts from the answers, not from the broadcast',
    file: 'reference/raft/lease',
    change: [
      'leader.lease = requestedLease;',
      'leader.lease = { ...requestedLease, untilMs: state.nowMs + state.settings.leaseMs };',
    ],
  },
  {
    name: 'lease-by-ticks',
    about: 'a leader measures its lease in ticks, which it misses while it is paused',
    file: 'reference/raft/core',
    change: ['state.nowMs = nowMs;', 'state.nowMs = state.nowTick * 25;'],
  },
  {
    name: 'lease-without-margin',
    about: 'a lease assumes that all clocks run alike',
    file: 'reference/raft/options',
    change: ['promisedMs / leaseClockRatio', 'promisedMs'],
  },
  {
    name: 'lease-despite-heir',
    about: 'a leader keeps its lease after it asked an heir to stand',
    file: 'reference/raft/transfer',
    change: ['leader.hasAskedHeir = true;', ''],
  },
  {
    name: 'lease-forgotten-at-restart',
    about: 'a restarted node votes at once',
    file: 'reference/raft/state',
    change: ['this.leaderHeardTick = 0;', ';'],
  },
  {
    name: 'lease-of-former-voters',
    about: 'a lease stays valid when the voters change',
    file: 'reference/raft/lease',
    change: ['&& quorumAnswered(configuration, followers, lease.round)', ''],
  },

  // Flow control.
  {
    name: 'backlog-ends-at-commit',
    about: 'entries that wait for the database do not count towards the limit',
    file: 'reference/raft/core',
    change: ['bytesAfter(state.appliedIndex)', 'bytesAfter(state.commitIndex)'],
  },
  {
    name: 'overloaded-but-applied',
    about: 'a write that was refused as overloaded enters the log',
    file: 'reference/raft/core',
    change: ['id, unappliedBytes });', 'id, unappliedBytes }); accepted.push(data);'],
  },

  // Members.
  {
    name: 'only-new-voters-decide',
    about: 'while the voters change, a majority of the new ones is enough',
    file: 'reference/raft/quorum',
    change: [
      'return isMajority(voters, agrees) && (outgoing === undefined || isMajority(outgoing, agrees));',
      'return isMajority(voters, agrees);',
    ],
  },
  {
    name: 'learners-count',
    about: 'a leader counts learners like voters',
    file: 'reference/raft/quorum',
    change: [
      'return isQuorum(configuration, (voter) => {',
      'return isQuorum({ ...configuration, voters: [...configuration.voters, ...(configuration.learners ?? [])] }, (voter) => {',
    ],
  },
  {
    name: 'configuration-survives',
    about: 'a node goes by a configuration whose entry was replaced',
    file: 'reference/raft/configuration',
    change: ['while (this.#dated.length > 1 && this.latest.index >= index) this.#dated.pop();', ''],
  },
  {
    name: 'ousted-leader-stays',
    about: 'a leader that was removed from the cluster does not step down',
    file: 'reference/raft/membership',
    change: ['if (!isVoter(configuration, state.settings.id)) makeWay(state);', ''],
  },
  {
    name: 'changes-overlap',
    about: 'the membership changes again before the last change is committed',
    file: 'reference/raft/membership',
    change: [
      "if (configurationIndex > state.commitIndex || configuration.outgoing !== undefined) return 'another change is under way';",
      '',
    ],
  },
  {
    name: 'segment-names-old-members',
    about: 'a new segment of the log does not know the latest configuration',
    file: 'reference/node/log',
    change: ['this.#configurations.append(entries);', ''],
  },
  {
    name: 'snapshot-names-old-members',
    about: 'a snapshot says who belonged to the cluster in the beginning',
    file: 'reference/node/snapshot-source',
    change: ['configuration: configurationAt(index)', 'configuration: configurationAt(0)'],
  },

  // Replication.
  {
    name: 'commits-older-terms',
    about: 'a leader commits entries of older terms by counting',
    file: 'reference/raft/replication',
    change: ['candidate > state.commitIndex && candidate >= leader.firstIndex', 'candidate > state.commitIndex'],
  },
  {
    name: 'commits-own-memory',
    about: 'a leader counts its own entries before they are on its disk',
    file: 'reference/raft/replication',
    change: ['const isOwn = state.persistence.durableIndex >= index;', 'const isOwn = true;'],
  },
  {
    name: 'acknowledges-memory',
    about: 'a follower acknowledges entries that are not on its disk',
    file: 'reference/raft/replication',
    change: [
      `const matchIndex = reportedIndex(state, follower);
  follower.ack`,
      `const matchIndex = follower.matchedIndex;
  follower.ack`,
    ],
  },
  {
    name: 'ignores-previous-entry',
    about: 'a follower appends without looking at the term of the entry before',
    file: 'reference/raft/replication',
    change: [
      'previousIndex < base.index || state.log.matches(previousIndex, previousTerm);',
      'previousIndex < base.index || state.log.termAt(previousIndex) !== undefined;',
    ],
  },
  {
    name: 'commits-unmatched',
    about: 'a follower commits what it has, not what it has of its leader',
    file: 'reference/raft/replication',
    change: [
      'state.commitUpTo(Math.min(message.commitIndex, lastMatched));',
      'state.commitUpTo(Math.min(message.commitIndex, state.log.lastIndex));',
    ],
  },
  {
    name: 'keeps-conflicts-durable',
    about: 'what was confirmed for replaced entries counts for the new ones',
    file: 'reference/raft/persistence',
    change: ['this.#durableIndex = Math.min(this.#durableIndex, index);', ''],
  },
  {
    name: 'never-resends',
    about: 'a lost request with entries is not sent again',
    file: 'reference/raft/progress',
    change: ["this.#state === 'probe' ? rejectedIndex !== this.#nextIndex - 1 : rejectedIndex >= this.#nextIndex", 'true'],
  },
  {
    name: 'leads-without-majority',
    about: 'a leader that nobody answers stays leader',
    file: 'reference/raft/roles',
    change: [
      'if (!isQuorumOfLeader(state.configuration, leader.followers, true, isHeard)) becomeFollower(state, state.term, undefined);',
      '',
    ],
  },

  // Compaction and snapshots.
  {
    name: 'compacts-unapplied',
    about: 'the log forgets what is committed, also when the database does not have it yet',
    file: 'reference/raft/snapshot',
    change: [
      'state.log.compact(index, state.settings.keptLogBytes);',
      'state.log.compact(state.commitIndex, state.settings.keptLogBytes);',
    ],
  },
  {
    name: 'compacts-undurable',
    about: 'the log forgets what a loss of power can still take from the database',
    file: 'reference/node/compaction',
    change: ['const durableIndex = await syncStore();', 'const durableIndex = appliedIndex;'],
  },
  {
    name: 'segments-deleted-early',
    about: 'a segment of the log is deleted with entries that are still needed',
    file: 'reference/node/log',
    change: ['baseIndex <= this.#compactedIndex', 'baseIndex <= this.#compactedIndex + 5'],
  },
  {
    name: 'votes-from-forgotten-log',
    about: 'a node whose log is empty after a compaction votes for anybody',
    file: 'reference/raft/log',
    change: ['?? this.#base.term;', '?? 0;'],
  },
  {
    name: 'installs-old-snapshots',
    about: 'a late snapshot takes the place of a newer database',
    file: 'reference/raft/snapshot',
    change: ['isInLog ? state.lacksState :', 'isInLog ? true :'],
  },
  {
    name: 'snapshot-before-log',
    about: 'a snapshot takes the place of the database while the log on disk still is the old one',
    file: 'reference/raft/state',
    change: ['this.receivedIndex !== undefined && this.receivedIndex <= upTo', 'this.receivedIndex !== undefined'],
  },
  {
    name: 'snapshot-unsynced',
    about: 'a snapshot is used before it is on disk',
    file: 'reference/node/snapshot-fetch',
    change: ['await file.sync();', ''],
  },
  {
    name: 'snapshot-unchecked',
    about: 'a snapshot is used although it was damaged on the way',
    file: 'reference/node/snapshot-fetch',
    change: ['if ((await checksumOf(file, bytes)) !== checksum)', 'if (false)'],
  },
  {
    name: 'snapshot-without-sessions',
    about: 'a database that is opened from a copy has forgotten which writes it has applied',
    file: 'reference/store/state-machine',
    change: [
      'if (image !== undefined) connection.database.deserialize(image);',
      "if (image !== undefined) { connection.database.deserialize(image); connection.database.exec('DELETE FROM _windtunnel_sessions'); }",
    ],
  },
  {
    name: 'leads-without-database',
    about: 'a node that has lost its database stands for election',
    file: 'reference/raft/state',
    change: ['this.recovery?.over !== false && !this.lacksState', 'this.recovery?.over !== false'],
  },
  {
    name: 'snapshot-of-unknown-term',
    about: 'a node goes on in an old term after it got what was committed in a later one',
    file: 'reference/raft/snapshot',
    change: ['if (term > state.term) becomeFollower(state, term, undefined);', ''],
  },

  // The node around consensus.
  {
    name: 'answers-before-commit',
    about: 'a client hears of success when its write is only proposed',
    file: 'reference/node/raft-host',
    change: [
      'this.#waiting.set(effect.index, { term: effect.term, request });',
      'this.#waiting.set(effect.index, { term: effect.term, request }); request.resolve({ ok: true, results: [] });',
    ],
  },
  {
    name: 'lost-writes-definite',
    about: 'a leader that steps down reports its pending writes as not applied',
    file: 'reference/node/raft-host',
    change: ["new RpcError('leadership-lost',", "new RpcError('not-leader',"],
  },
  {
    name: 'confirms-writes-early',
    about: 'the log reports a write as durable without a sync',
    file: 'reference/node/log',
    change: [
      'await file.append(frame.bytes);\n    const before = this.#clock.now();\n    await file.sync();',
      'await file.append(frame.bytes);\n    const before = this.#clock.now();',
    ],
  },
  {
    name: 'trusts-page-cache',
    about: 'a restarted node treats data in the page cache as durable',
    file: 'reference/node/log',
    change: [
      'await this.#file.write(tail.doubtfulFrom, await this.#file.read(tail.doubtfulFrom, tail.size - tail.doubtfulFrom));\n    await this.#file.sync();',
      '',
    ],
  },
  {
    name: 'resurrects-replaced-entries',
    about: 'a restart finds entries again that had been replaced',
    file: 'reference/node/log-replay',
    change: [
      'this.#entries.length = Math.max(0, first.index - baseIndex - 1);',
      'this.#entries.splice(Math.max(0, first.index - baseIndex - 1), entries.length);',
    ],
  },
  {
    name: 'forgets-votes',
    about: 'a restart finds the term and not the vote',
    file: 'reference/node/log-replay',
    change: ['this.#hardState = hardState;\n    }', 'this.#hardState = { term: hardState.term, votedFor: undefined };\n    }'],
  },
  {
    name: 'ignores-place',
    about: 'a write that was tried out enters the log behind others',
    file: 'reference/node/raft-host',
    change: ['proposals === 0 && status.term === term && status.lastIndex === after', 'status.term === term'],
  },
  {
    name: 'deadlines-definite',
    about: 'a write that did not end in time is reported as not applied',
    file: 'reference/node/node-service',
    change: [
      `new RpcError('deadline-exceeded', 'the deadline passed before the request was answered')`,
      `new RpcError('expired', 'the deadline passed before the request was answered')`,
    ],
  },
  {
    name: 'failed-sync-ignored',
    about: 'the log goes on after a sync that failed',
    file: 'reference/node/log',
    change: [
      `const failure = new LogWriteError(error);
        this.#failure = failure;
        for (const { reject } of [...taken, ...this.#waiting.splice(0)]) reject(failure);
        break;`,
      'void error;',
    ],
  },
  {
    name: 'torn-writes-accepted',
    about: 'a start does not look at the checksums of the log',
    file: 'reference/node/log-replay',
    change: [`if (!isIntact(whole, seed)) return 'the checksum of a frame is wrong';`, ''],
  },
  {
    name: 'new-segment-nameless',
    about: 'the name of a new segment is not synced',
    file: 'reference/node/log',
    change: [
      `await file.append(encodeSegmentHeader(header));
    await file.sync();
    await this.#folder.sync();`,
      `await file.append(encodeSegmentHeader(header));
    await file.sync();`,
    ],
  },
  {
    name: 'damage-unnoticed',
    about: 'a node whose database differs from that of all others keeps it',
    file: 'reference/node/replica-comparison',
    change: ['if (isQuorum(this.#options.configuration(), agrees)) this.#options.onDamage(own.index);', ''],
  },

  // Database and sessions.
  {
    name: 'repeats-writes',
    about: 'a write is applied again when its client repeats it',
    file: 'reference/store/sessions',
    change: ['if (stored === undefined) return undefined;', 'return undefined;'],
  },
  {
    name: 'forgets-sessions-at-restart',
    about: 'a restarted node does not know which writes it has applied',
    file: 'reference/store/sessions',
    change: [') WITHOUT ROWID`);\n    this.#load();', ') WITHOUT ROWID`);'],
  },
  {
    name: 'forgets-evicted-sessions',
    about: 'a late repetition looks like the first write of a new client',
    file: 'reference/store/sessions',
    change: ['oldestPending > 1 || this.#isForgotten(clientId)', 'oldestPending > 1'],
  },
  {
    name: 'keeps-failed-writes',
    about: 'the first statement of a write stays when the second fails',
    file: 'reference/store/state-machine',
    change: ["connection.internal('ROLLBACK TO command').run();", ''],
  },
  {
    name: 'applied-index-behind',
    about: 'the database does not say how far it has come when a batch is large',
    file: 'reference/store/state-machine',
    change: ["this.#connection\n.internal('UPDATE", "if (this.#uncommitted.length === 1) this.#connection.internal('UPDATE"],
  },
  {
    name: 'sessions-in-other-order',
    about: 'a restarted node evicts different sessions from its peers',
    file: 'reference/store/sessions',
    change: ['FROM _windtunnel_sessions ORDER BY last_index', 'FROM _windtunnel_sessions ORDER BY id'],
  },
];
