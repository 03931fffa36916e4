// Runs checkouts of the releases, to record test data or to compare them with this code. See
// testdata/README.md for the commands.

import { deepStrictEqual } from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { freePorts } from '../../../harness/systems/members/free-ports.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import type { AppliedEntry } from '../../store/applied.ts';
import { type Command, encodeCommand } from '../../store/command.ts';
import { migrateStore } from '../../store/format.ts';
import { StateMachine } from '../../store/state-machine.ts';
import { EDGE_SESSIONS, EDGE_WRITES, plain } from '../../store/testing/edge-writes.ts';
import { randomSql } from '../../store/testing/random-sql.ts';
import { ask, contentOf } from './node-over-http.ts';
import { type Answers, CLUSTER_ID, packFolder, REPEATED_WRITE } from './stored-folders.ts';

interface Release {
  readonly name: string;
  readonly checkout: string;
  /** Version of its rules. */
  readonly version: number;
}

const [, , action, firstCheckout = '', secondCheckout = '', seeds = '10'] = process.argv;
const FIRST: Release = { name: 'b721629', checkout: resolve(firstCheckout), version: 0 };
const SECOND: Release = { name: '36c25bba', checkout: resolve(secondCheckout), version: 1 };
const HERE = resolve(import.meta.dirname, '../../../..');
const scratch = mkdtempSync(join(tmpdir(), 'windtunnel-releases-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));
const newFolder = () => mkdtempSync(join(scratch, 'data-'));

async function start(checkout: string, folder: string, count: number) {
  const ports = await freePorts(2 * count, new Random(freshSeed()));
  const nodes = Array.from({ length: count }, (_, at) => `n${at + 1}`).map((id, at, ids) => {
    const peers = ids.flatMap((peer, its) => (peer === id ? [] : [`--peer=${peer}=127.0.0.1:${ports[its]}`]));
    const listen = [`--listen=127.0.0.1:${ports[at]}`, `--http=127.0.0.1:${ports[count + at]}`];
    const args = ['node', `--id=${id}`, `--cluster=${CLUSTER_ID}`, `--data=${join(folder, id)}`, '--exit-with-parent'];
    const program = join(checkout, 'bin/windtunnel.js');
    const child = spawn(process.execPath, [program, ...args, ...listen, ...peers], { stdio: ['pipe', 'pipe', 'inherit'] });
    const [said, exited] = [once(child.stdout.resume(), 'data'), once(child, 'close')];
    return { said, end: (signal: NodeJS.Signals) => (child.kill(signal), exited) };
  });
  await Promise.all(nodes.map(({ said }) => said));
  return { nodes, ports: ports.slice(count), end: (signal: NodeJS.Signals) => Promise.all(nodes.map(({ end }) => end(signal))) };
}

async function write(ports: readonly number[], writes: readonly Command[]): Promise<void> {
  for (const command of writes) await ask(ports, command);
}

const answersOf = async (ports: readonly number[]): Promise<Answers> => ({
  repeatedWrite: await ask(ports, REPEATED_WRITE),
  content: await contentOf(ports),
});

/** Writes, ends all nodes, and returns their last answers. The third node misses most writes. */
async function fill(checkout: string, folder: string, count: number, writes: readonly Command[], signal: NodeJS.Signals) {
  const { nodes, ports, end } = await start(checkout, folder, count);
  await write(ports, writes.slice(0, 1));
  await nodes[2]?.end('SIGKILL');
  await write(ports, writes.slice(1));
  const answers = await answersOf(ports);
  await end(signal);
  return answers;
}

/** Like `fill`, but then puts an earlier store back, as a loss of power may. */
async function fillAndFallBehind(checkout: string, folder: string, writes: readonly Command[], at: number): Promise<Answers> {
  const [store, earlier] = [join(folder, 'n1/store.db'), join(newFolder(), 'store.db')];
  await fill(checkout, folder, 1, writes.slice(0, at), 'SIGINT');
  const suffixes = ['', '-wal', '-shm'].filter((suffix) => existsSync(store + suffix));
  for (const suffix of suffixes) cpSync(store + suffix, earlier + suffix);
  const answers = await fill(checkout, folder, 1, writes.slice(at), 'SIGKILL');
  for (const suffix of ['-wal', '-shm']) rmSync(store + suffix, { force: true });
  for (const suffix of suffixes) cpSync(earlier + suffix, store + suffix);
  return answers;
}

async function machineOf({ checkout }: Release, path: string, maxSessions: number): Promise<StateMachine> {
  const released = (await import(join(checkout, 'src/reference/store/state-machine.ts'))) as {
    StateMachine: typeof StateMachine;
  };
  return new released.StateMachine({ path, maxSessions });
}

/** Both releases wrote version 1. */
const entriesOf = (writes: readonly Command[], version = 1): AppliedEntry[] =>
  writes.map((command, at) => ({ index: at + 1, data: Uint8Array.from(encodeCommand(command)).fill(version, 0, 1) }));

async function record(): Promise<void> {
  for (const release of [FIRST, SECOND]) {
    const { name, checkout, version } = release;
    const machine = await machineOf(release, ':memory:', EDGE_SESSIONS);
    const outcomes = entriesOf(EDGE_WRITES).flatMap((entry) => machine.apply([entry]));
    const { DETERMINISTIC_FUNCTIONS } = (await import(join(checkout, 'src/reference/store/functions.ts'))) as Record<
      string,
      Set<string>
    >;
    const answers = {
      release: name,
      digest: machine.digest(),
      functions: [...(DETERMINISTIC_FUNCTIONS ?? [])].join(' '),
      outcomes,
    };
    writeFileSync(join(HERE, `src/reference/store/testdata/rules-${version}.json`), JSON.stringify(answers));
    const pack = async (how: string, make: (folder: string) => Promise<Answers>) => {
      const folder = newFolder();
      packFolder(`${name}-${how}`, folder, await make(folder));
    };
    await pack('stopped', (folder) => fill(checkout, folder, 1, EDGE_WRITES, 'SIGINT'));
    await pack('killed', (folder) => fill(checkout, folder, 1, EDGE_WRITES, 'SIGKILL'));
    await pack('behind', (folder) => fillAndFallBehind(checkout, folder, EDGE_WRITES, 1));
    await pack('three', (folder) => fill(checkout, folder, 3, EDGE_WRITES, 'SIGKILL'));
  }
  const later = [
    plain("create table Pragma_notes (v); insert into orders values (8, 'no')"),
    plain("insert into orders values (3, 'jam')"),
  ];
  const folder = newFolder();
  await fill(FIRST.checkout, folder, 1, EDGE_WRITES, 'SIGINT');
  packFolder('both-releases', folder, await fill(SECOND.checkout, folder, 1, later, 'SIGINT'));
}

function randomWrites(random: Random, count: number): Command[] {
  const sequences = new Map<string, number>();
  const writes: Command[] = [];
  while (writes.length < count) {
    const clientId = `client-${random.integer(0, 5)}`;
    const sequence = (sequences.get(clientId) ?? 0) + 1;
    sequences.set(clientId, sequence);
    const command = plain(randomSql(random));
    const inSession = { ...command, clientId, sequence, oldestPending: Math.max(1, sequence - random.integer(0, 40)) };
    writes.push(writes.length > 0 && random.chance(0.1) ? random.pick(writes.slice(-20)) : random.pick([command, inSession]));
  }
  return writes;
}

/** Cuts the writes before one that stops the release for good, or makes it draw a random row id. */
async function repeatable(release: Release, writes: readonly Command[], maxSessions: number): Promise<Command[]> {
  const machines = await Promise.all([1, 2].map(() => machineOf(release, ':memory:', maxSessions)));
  let count = 0;
  try {
    for (const entry of entriesOf(writes)) {
      const states = machines.map((machine) => [machine.apply([entry]), machine.digest()]);
      if (!isDeepStrictEqual(states[0], states[1])) break;
      count++;
    }
  } catch (error) {
    if (!String(error).includes('disk is full')) throw error;
  }
  for (const machine of machines) machine.close();
  return writes.slice(0, count);
}

/** The release applies some entries, and this code the rest. Answers and digest must be the release's. */
async function compareMachines(release: Release, random: Random): Promise<number> {
  const writes = await repeatable(release, randomWrites(random, 1_500), 4);
  const witness = await machineOf(release, ':memory:', 4);
  const expected = entriesOf(writes).flatMap((entry) => witness.apply([entry]));
  const path = join(newFolder(), 'store.db');
  const before = await machineOf(release, path, 4);
  const outcomes = before.apply(entriesOf(writes).slice(0, random.pick([0, random.integer(1, writes.length)])));
  before.close();
  migrateStore(path, (index) => ({ index, term: 0, checksum: 0 }));
  const machine = new StateMachine({ path, maxSessions: 4 });
  const entries = entriesOf(writes, release.version);
  while (outcomes.length < entries.length)
    outcomes.push(...machine.apply(entries.slice(outcomes.length, outcomes.length + random.integer(1, 60))));
  for (const [at, { sql }] of writes.entries()) deepStrictEqual({ at, sql, ...outcomes[at] }, { at, sql, ...expected[at] });
  deepStrictEqual(machine.digest(), witness.digest());
  for (const each of [machine, witness]) each.close();
  return expected.filter(({ ok }) => ok).length;
}

/** Real nodes of the release take random writes. Nodes of this code must then answer alike. */
async function compareNodes(release: Release, random: Random, seed: number): Promise<string> {
  const { checkout } = release;
  const how = ['stopped', 'three', 'killed', 'behind', 'without store'][seed % 5];
  const [folder, count] = [newFolder(), how === 'three' ? 3 : 1];
  const writes = await repeatable(release, [plain('create table notes (text)'), ...randomWrites(random, 300)], 10_000);
  const expected = await (how === 'behind'
    ? fillAndFallBehind(checkout, folder, writes, random.integer(1, writes.length))
    : fill(checkout, folder, count, writes, how === 'stopped' ? 'SIGINT' : 'SIGKILL'));
  if (how === 'without store') for (const suffix of ['', '-wal', '-shm']) rmSync(join(folder, `n1/store.db${suffix}`));
  deepStrictEqual(await fill(HERE, folder, count, [], 'SIGINT'), expected);
  return `${how}, ${Object.values(expected.content).flat(2).length} rows`;
}

if (action === 'record') await record();
else if (action === 'machines' || action === 'nodes') {
  for (let seed = 1; seed <= Number(seeds); seed++)
    for (const release of [FIRST, SECOND]) {
      const random = new Random(seed);
      const what =
        action === 'nodes'
          ? await compareNodes(release, random, seed)
          : `${await compareMachines(release, random)} writes succeeded`;
      process.stdout.write(`seed ${seed}: equal to ${release.name} (${what})\n`);
    }
} else throw new Error('arguments: record|machines|nodes CHECKOUT_OF_b721629 CHECKOUT_OF_36c25bba [SEEDS]');
