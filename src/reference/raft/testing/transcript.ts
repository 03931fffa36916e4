// Runs a cluster of cores from lines of text and says what each node did. The files in testdata/
// hold such lines, each followed by the reviewed result. The form is that of etcd-io/raft's
// testdata.

import { assert, known } from '../../../runtime/assert.ts';
import { Random } from '../../../runtime/random.ts';
import { RaftCore } from '../core.ts';
import type { Base, Effect, Entry, HardState, Input, Message, NodeId, Recovery } from '../protocol.ts';
import { formatEffect, formatEntries, formatMessage } from '../format.ts';

interface Node {
  readonly id: NodeId;
  core: RaftCore | undefined;
  starts: number;
  /** The node's own clock. */
  nowMs: number;
  hardState: HardState;
  base: Base;
  entries: Entry[];
  appliedIndex: number;
  /** Given to the disk and not durable yet. */
  unsynced: Extract<Effect, { type: 'persist' }>[];
  slowDisk: boolean;
  slowApply: boolean;
  unapplied: Entry[];
  /** The index of a snapshot that is to be installed. */
  snapshot: number | undefined;
  recovery?: Recovery;
}

type Options = Partial<Record<'preVote' | 'checkQuorum', boolean>> &
  Partial<
    Record<'maxEntriesPerMessage' | 'maxInflightMessages' | 'maxUnappliedBytes' | 'keptLogBytes' | 'leaseClockRatio', number>
  >;

/**
 * Runs commands, one a line. Disks and state machines answer at once unless they are made slow.
 * Messages wait until they are delivered.
 * ```
 * cluster a b c [+ d e] [no-pre-vote] [no-check-quorum] [max-entries=N] [max-inflight=N]
 *         [max-unapplied=BYTES] [lease=RATIO]
 * stored a term=3 [vote=b] [log=1,1,2]  replaces a's disk and restarts a; log: terms of entries
 * tick a [N]                            until something happens, or exactly N times
 * pause a 200                           200 ms pass on a's clock, without a tick
 * deliver [a->b|->b|a->]...             messages queued on these links, or on all links
 * drop [a->b|->b|a->]...
 * duplicate [a->b|->b|a->]...           queued messages will be delivered twice
 * hold [a->b|->b|a->]... / release      queued messages wait aside, and are queued again later
 * settle                                delivers until nothing waits
 * elect a [b c]                         b and c elect a (others hear nothing), or all do. One
 *                                       heartbeat spreads the commit index. Says only who leads
 * propose a x y / read a 7
 * members a a b [+ c]                   a leads and makes a and b the voters, and c a learner
 * transfer a [b]                        a hands over to b, or to the most up-to-date follower
 * compact a 5                           a's state machine is durable up to index 5
 * snapshot a->b                         b receives a copy of a's state machine
 * forget a                              a crashes and restarts with an empty state machine
 * lose-disk a                           a restarts with nothing, and must recover
 * quietly COMMAND                       says nothing of what happens
 * slow-disk a / sync a [N]              sync ends the oldest N writes, or all
 * slow-apply a / apply a
 * crash a / restart a                   a crash loses what was not synced
 * status / log
 * ```
 */
export class TranscriptCluster {
  readonly #nodes = new Map<NodeId, Node>();
  #waiting: Message[] = [];
  #held: Message[] = [];
  #options: Options = {};
  #output: string[] = [];
  #nextProposal = 1;

  /** Runs one line and returns what happened. */
  run(line: string): string[] {
    const [command, ...words] = line.split(/\s+/) as [string, ...string[]];
    this.#output = [];
    this.#perform(command, words);
    return this.#output;
  }

  #perform(command: string, words: string[]): void {
    const first = words[0] ?? '';
    switch (command) {
      case 'cluster':
        return this.#cluster(words);
      case 'stored':
        return this.#stored(first, words.slice(1));
      case 'tick':
        return this.#tick(first, words[1]);
      case 'pause':
        this.#node(first).nowMs += Number(words[1]);
        return undefined;
      case 'deliver':
        return this.#take(words).forEach((message) => this.#deliver(message));
      case 'drop':
        return this.#take(words).forEach((message) => this.#say(`lost: ${formatMessage(message)}`));
      case 'hold':
        this.#held.push(...this.#take(words));
        return undefined;
      case 'release':
        this.#waiting.push(...this.#held.splice(0));
        return undefined;
      case 'quietly':
        this.#perform(first, words.slice(1));
        this.#output = [];
        return undefined;
      case 'lose-disk':
        return this.#loseDisk(this.#node(first));
      case 'settle':
        while (this.#waiting.length > 0) this.#deliver(known(this.#waiting.shift(), 'not empty'));
        return undefined;
      case 'duplicate':
        this.#waiting.push(...this.#take(words).flatMap((message) => [message, message]));
        return undefined;
      case 'elect':
        return this.#elect(first, words.slice(1));
      case 'propose': {
        const proposals = words.slice(1).map((word) => ({ id: this.#nextProposal++, data: Buffer.from(word) }));
        return this.#step(this.#node(first), { type: 'propose', proposals }, `${first} is asked to write`);
      }
      case 'read':
        return this.#step(this.#node(first), { type: 'read-index', id: Number(words[1]) }, `${first} is asked to read`);
      case 'transfer':
        return this.#step(
          this.#node(first),
          { type: 'transfer-leadership', to: words[1] },
          `${first} is asked to hand over`,
          true,
        );
      case 'members': {
        const at = words.indexOf('+');
        const [voters, learners] = at < 0 ? [words.slice(1), []] : [words.slice(1, at), words.slice(at + 1)];
        const title = `${first} is asked to change who belongs to the cluster`;
        return this.#step(this.#node(first), { type: 'change-configuration', voters, learners }, title, true);
      }
      case 'compact':
        return this.#step(this.#node(first), { type: 'compact', index: Number(words[1]) }, `${first} can do without the log`);
      case 'snapshot':
        return this.#snapshot(first);
      case 'forget':
        this.#node(first).appliedIndex = 0;
        return this.#start(this.#node(first));
      case 'slow-disk':
        this.#node(first).slowDisk = true;
        return undefined;
      case 'slow-apply':
        this.#node(first).slowApply = true;
        return undefined;
      case 'sync':
        return this.#sync(this.#node(first), Number(words[1] ?? Number.POSITIVE_INFINITY));
      case 'apply':
        return this.#apply(this.#node(first));
      case 'crash':
        this.#node(first).core = undefined;
        return undefined;
      case 'restart':
        return this.#start(this.#node(first));
      case 'status':
        return this.#nodes.forEach((node) => this.#say(statusOf(node)));
      case 'log':
        return this.#nodes.forEach((node) => this.#say(`${node.id} has on disk ${formatEntries(node.entries)}`));
      default:
        throw new Error(`unknown command '${command}'`);
    }
  }

  #cluster(words: string[]): void {
    this.#nodes.clear();
    this.#waiting = [];
    this.#held = [];
    const limit = (name: string) => words.find((word) => word.startsWith(name))?.slice(name.length);
    this.#options = {
      preVote: !words.includes('no-pre-vote'),
      checkQuorum: !words.includes('no-check-quorum'),
      maxEntriesPerMessage: Number(limit('max-entries=') ?? 1_024),
      maxInflightMessages: Number(limit('max-inflight=') ?? 64),
      maxUnappliedBytes: Number(limit('max-unapplied=') ?? 16 << 20),
      keptLogBytes: 0,
      ...(limit('lease=') !== undefined && { leaseClockRatio: Number(limit('lease=')) }),
    };
    const names = words.filter((word) => /^[a-z+]$/.test(word));
    const voters = names.includes('+') ? names.slice(0, names.indexOf('+')) : names;
    // Nodes after the + don't belong to the cluster yet.
    for (const id of names.filter((name) => name !== '+')) {
      const hardState = { term: 0, votedFor: undefined };
      const base = { index: 0, term: 0, configuration: { voters } };
      const disk = { hardState, base, entries: [], appliedIndex: 0, unsynced: [], unapplied: [], snapshot: undefined };
      this.#nodes.set(id, { id, core: undefined, starts: 0, nowMs: 0, ...disk, slowDisk: false, slowApply: false });
    }
    for (const node of this.#nodes.values()) this.#start(node);
    this.#output = [];
  }

  #stored(id: string, words: string[]): void {
    const node = this.#node(id);
    const settings = new Map(words.map((word) => word.split('=') as [string, string]));
    const terms = (settings.get('log') ?? '').split(',').filter((term) => term !== '');
    node.hardState = { term: Number(settings.get('term')), votedFor: settings.get('vote') };
    node.base = { ...node.base, index: 0, term: 0 };
    node.appliedIndex = 0;
    node.entries = terms.map((term, at) => ({
      index: at + 1,
      term: Number(term),
      kind: 'command',
      data: Buffer.from(`old${term}`),
    }));
    this.#start(node);
    this.#output = [];
  }

  #loseDisk(node: Node): void {
    assert(node.base.index === 0, 'only a whole log says who founded the cluster');
    node.hardState = { term: 0, votedFor: undefined };
    node.entries = [];
    node.appliedIndex = 0;
    node.recovery = { incarnation: (node.recovery?.incarnation ?? 0) + 1, over: false };
    this.#start(node);
  }

  #start(node: Node): void {
    node.unsynced = [];
    node.unapplied = [];
    node.snapshot = undefined;
    node.slowDisk = false;
    node.slowApply = false;
    node.core = new RaftCore({
      id: node.id,
      random: new Random(++node.starts),
      hardState: node.hardState,
      base: node.base,
      entries: node.entries,
      appliedIndex: node.appliedIndex,
      // A fixed timeout of 15 ticks, so that the transcript decides who stands for election.
      electionTimeoutMs: { min: 150, max: 150 },
      ...this.#options,
      ...(node.recovery && { recovery: node.recovery }),
    });
    this.#say(statusOf(node));
  }

  #snapshot(way: string): void {
    const [from, to] = way.split('->').map((id) => this.#node(id)) as [Node, Node];
    const { term } = known(from.core, `${from.id} is down`).status;
    const index = from.appliedIndex;
    const last = known(from.entries.find((entry) => entry.index === index) ?? from.base, 'applied entries are on disk');
    const base = { index, term: last.term, configuration: known(from.core, 'it is up').configurationAt(index) };
    const title = `${to.id} has received a snapshot of ${from.id}`;
    this.#step(to, { type: 'snapshot-received', snapshot: { base, term } }, title, true);
  }

  #elect(id: string, voters: string[]): void {
    const isIn = (node: NodeId) => node === id || voters.length === 0 || voters.includes(node);
    const settle = () => {
      while (this.#waiting.length > 0) {
        const message = known(this.#waiting.shift(), 'not empty');
        if (isIn(message.from) && isIn(message.to)) this.#deliver(message);
      }
    };
    this.#tick(id, undefined);
    settle();
    this.#tick(id, undefined);
    settle();
    this.#output = [statusOf(this.#node(id))];
  }

  #tick(id: string, times: string | undefined): void {
    const node = this.#node(id);
    const most = Number(times ?? 1_000);
    for (let ticks = 1; ticks <= most; ticks++) {
      const said = this.#output.length;
      node.nowMs += 10;
      this.#step(node, { type: 'tick' }, `${id} ticks, number ${ticks}`);
      if (times === undefined && this.#output.length > said) return;
    }
  }

  /** Removes and returns the waiting messages on these links, or all if none are given. */
  #take(ways: string[]): Message[] {
    const isOn = ({ from, to }: Message) =>
      ways.length === 0 ||
      ways.some((way) => {
        const [sender, receiver] = way.split('->');
        assert(receiver !== undefined, `a way is written a->b, ->b or a->, not '${way}'`);
        return (sender === '' || sender === from) && (receiver === '' || receiver === to);
      });
    const taken = this.#waiting.filter(isOn);
    this.#waiting = this.#waiting.filter((message) => !isOn(message));
    return taken;
  }

  #deliver(message: Message): void {
    const node = this.#node(message.to);
    if (node.core === undefined) this.#say(`lost: ${formatMessage(message)}`);
    else this.#step(node, { type: 'message', message }, `${message.to} receives ${message.type} of ${message.from}`, true);
  }

  #step(node: Node, input: Input, title: string, always = false): void {
    const effects = known(node.core, `${node.id} is down`).step(input, node.nowMs);
    if (effects.length > 0 || always) this.#say(title);
    for (const effect of effects) {
      this.#say(`  ${formatEffect(effect).replace(`send ${node.id}->`, 'send ')}`);
      if (effect.type === 'send') this.#waiting.push(effect.message);
      else if (effect.type === 'persist') node.unsynced.push(effect);
      else if (effect.type === 'apply') node.unapplied.push(...effect.entries);
      else if (effect.type === 'install-snapshot') node.snapshot = effect.index;
      else if (effect.type === 'compacted') this.#delete(node, effect.index);
    }
    if (!node.slowDisk && effects.some(({ type }) => type === 'persist')) this.#sync(node, Number.POSITIVE_INFINITY);
    if (!node.slowApply && effects.some(({ type }) => type === 'apply' || type === 'install-snapshot')) this.#apply(node);
    if (node.recovery && effects.some(({ type }) => type === 'recovered')) {
      node.recovery = { ...node.recovery, over: true };
      this.#step(node, { type: 'recovery-recorded' }, `${node.id} has recorded its recovery`);
    }
  }

  #delete(node: Node, upTo: number): void {
    const last = known(
      node.entries.find(({ index }) => index === upTo),
      'what is compacted is on disk',
    );
    node.entries = node.entries.filter(({ index }) => index > upTo);
    const configuration = known(node.core, 'it compacts').configurationAt(upTo);
    node.base = { index: upTo, term: last.term, configuration };
  }

  #sync(node: Node, most: number): void {
    const written = node.unsynced.splice(0, Math.min(most, node.unsynced.length));
    for (const { hardState, base, entries } of written) {
      if (hardState !== undefined) node.hardState = hardState;
      if (base !== undefined) {
        node.base = base;
        node.entries = [];
      }
      const first = entries[0];
      if (first !== undefined) node.entries = [...node.entries.filter(({ index }) => index < first.index), ...entries];
    }
    const sequence = written.at(-1)?.sequence;
    if (sequence !== undefined) this.#step(node, { type: 'persisted', sequence }, `${node.id} has on disk #${sequence}`);
  }

  #apply(node: Node): void {
    const index = node.unapplied.at(-1)?.index ?? node.snapshot;
    node.unapplied = [];
    node.snapshot = undefined;
    if (index === undefined) return;
    node.appliedIndex = index;
    this.#step(node, { type: 'applied', index }, `${node.id} has applied ${index}`);
  }

  #node(id: string): Node {
    return known(this.#nodes.get(id), `no node '${id}'`);
  }

  #say(line: string): void {
    this.#output.push(line);
  }
}

function statusOf({ id, core }: Node): string {
  if (core === undefined) return `${id} is down`;
  const { role, term, leader, baseIndex, commitIndex, appliedIndex, lastIndex, durableIndex } = core.status;
  const match = [...core.followers].map(([follower, { state, matchIndex }]) => `${follower}:${state}@${matchIndex}`);
  const progress = match.length === 0 ? '' : ` followers ${match.join(' ')}`;
  const durable = durableIndex === lastIndex ? '' : ` (durable ${durableIndex})`;
  const begin = baseIndex === 0 ? '' : `log after ${baseIndex}, `;
  return `${id} is ${role} in term ${term}, leader ${leader ?? 'unknown'}, ${begin}last ${lastIndex}${durable}, commit ${commitIndex}, applied ${appliedIndex}${progress}`;
}

/**
 * Runs a transcript and replaces what was expected by what happened. A block has command lines,
 * four dashes, and the expected lines up to an empty one. Everything else is prose.
 */
export function replay(transcript: string): string {
  const cluster = new TranscriptCluster();
  const result: string[] = [];
  let commands: string[] = [];
  let skipping = false;
  for (const line of transcript.split('\n')) {
    if (skipping && line !== '') continue;
    skipping = false;
    result.push(line);
    if (line === '----') {
      const happened = commands.flatMap((command) => cluster.run(command));
      result.push(...(happened.length === 0 ? ['nothing'] : happened));
      commands = [];
      skipping = true;
    } else if (line !== '' && !line.startsWith('#')) {
      commands.push(line);
    }
  }
  assert(commands.length === 0, `no expectation after '${commands.at(-1)}'`);
  return result.join('\n');
}
