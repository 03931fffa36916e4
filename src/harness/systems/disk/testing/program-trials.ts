// Real programs write to a simulated disk until its power fails, and then start again.

import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, globSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { attempt } from '../../../../runtime/attempt.ts';
import { until } from './disk-trials.ts';
import { isRoot, mountAt } from './inside.ts';

interface Program {
  readonly prepare?: (folder: string) => void;
  readonly command: readonly string[];
  /** Rejects until the program is ready. */
  readonly count: () => Promise<number>;
  /** Writes until the program is gone, and calls back for each acknowledgement. */
  readonly write: (acknowledged: () => void) => Promise<unknown>;
}

const output = async (...[program = '', ...args]: string[]) => (await promisify(execFile)(program, args, { cwd: '/' })).stdout;
const NOBODY = isRoot ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : [];
export const POSTGRES = dirname(globSync('/usr/lib/postgresql/*/bin/initdb').at(-1) ?? '/missing/initdb');

/** Sends a request, and the next one after each line that matches. */
async function converse(port: number, greeting: string, request: string, answer: RegExp, onAnswer: (line: string) => unknown) {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.write(greeting + request);
  for await (const line of createInterface(socket)) {
    if (!answer.test(line)) continue;
    if (onAnswer(line) === 'enough') break;
    socket.write(request);
  }
  socket.destroy();
}

async function countLines(command: readonly string[], acknowledged: () => void) {
  const [program = '', ...args] = command;
  for await (const _ of createInterface(spawn(program, args, { cwd: '/', stdio: ['ignore', 'pipe', 'ignore'] }).stdout))
    acknowledged();
}

const redis = (appendfsync: string): Program => ({
  command: ['redis-server', '--bind', '127.0.0.1', '--save', '', '--appendonly', 'yes', '--appendfsync', appendfsync],
  count: async () => parseInt(await output('redis-cli', 'llen', 'list')),
  write: (acknowledged) => converse(6379, '', 'RPUSH list x\r\n', /^:/, acknowledged),
});

const PSQL = [`${POSTGRES}/psql`, '-h', '127.0.0.1', '-U', 'test', '-d', 'postgres', '-Atq', '-v', 'ON_ERROR_STOP=1', '-c'];
const ETCD = 'http://127.0.0.1:2379/v3/kv';
const post = async (url: string, body: object) => {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as { kvs?: { version: string }[] };
};
const NATS_GREETING = 'CONNECT {"verbose":false}\r\nSUB answer 1\r\n';
const publish = (subject: string, body: string) => `PUB ${subject} answer ${body.length}\r\n${body}\r\n`;
const SQLITE = `import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None, timeout=60)
db.executescript('pragma journal_mode=wal; pragma synchronous=full; pragma wal_autocheckpoint=20; create table if not exists t(x)')
`;

const PROGRAMS = {
  'redis always': () => redis('always'),
  'redis no': () => redis('no'),
  postgres: (): Program => ({
    prepare(folder) {
      if (isRoot) chownSync(folder, 65_534, 65_534);
      const [program, ...args] = [...NOBODY, `${POSTGRES}/initdb`, '--no-sync', '-U', 'test', '-A', 'trust', folder];
      execFileSync(program, args, { cwd: '/' });
    },
    command: [
      ...NOBODY,
      `${POSTGRES}/postgres`,
      '-D',
      '.',
      '-k',
      '.',
      '-h',
      '127.0.0.1',
      '-c',
      'dynamic_shared_memory_type=mmap',
    ],
    count: async () => Number(await output(...PSQL, 'create table if not exists t(x text); select count(*) from t')),
    write: (acknowledged) =>
      countLines(
        ['sh', '-c', `yes "insert into t values (repeat('x', 900)) returning 1;" | "$@"`, 'sh', ...PSQL.slice(0, -1)],
        acknowledged,
      ),
  }),
  etcd: (): Program => ({
    command: ['etcd', '--data-dir', 'etcd'],
    count: async () => Number((await post(`${ETCD}/range`, { key: btoa('key') })).kvs?.[0]?.version ?? 0),
    async write(acknowledged) {
      for (;;) await post(`${ETCD}/put`, { key: btoa('key'), value: btoa('x'.repeat(3000)) }).then(acknowledged);
    },
  }),
  nats: (): Program => ({
    command: ['nats-server', '-a', '127.0.0.1', '-js', '-sd', '.'],
    async count() {
      let count = NaN;
      const create = publish('$JS.API.STREAM.CREATE.s', '{"name":"s","subjects":["s"]}');
      await converse(4222, NATS_GREETING, create, /"messages"/, (line) => ((count = JSON.parse(line).state.messages), 'enough'));
      return count;
    },
    write: (acknowledged) => converse(4222, NATS_GREETING, publish('s', 'x'), /"seq"/, acknowledged),
  }),
};

export type ProgramName = keyof typeof PROGRAMS;

/** Kills a process with its group and children, and waits for their end. */
async function killFamily(group: number) {
  const members = () =>
    globSync('/proc/[0-9]*/stat').flatMap((file) => {
      const [state, parent, ownGroup] = attempt(() => readFileSync(file, 'latin1').split(') ')[1]?.split(' ')) ?? [];
      return state !== 'Z' && [Number(parent), Number(ownGroup)].includes(group) ? [Number(file.split('/')[2])] : [];
    });
  // PostgreSQL's children have groups of their own.
  process.kill(group, 'SIGSTOP');
  const pids = members();
  for (const pid of pids) attempt(() => process.kill(pid, 'SIGKILL'));
  await until(() => pids.every((pid) => !/\) [^Z]/.test(attempt(() => readFileSync(`/proc/${pid}/stat`, 'latin1')) ?? '')));
}

/** Needs a network namespace. Returns what was acknowledged and found after each power failure. */
export async function powerFailures(parent: string, name: ProgramName, rounds: number) {
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  chmodSync(parent, 0o755);
  const { folder, disk } = await mountAt(parent, 'disk');
  const program = PROGRAMS[name]();
  program.prepare?.(folder);
  const start = async () => {
    const [command = '', ...args] = program.command;
    const child = spawn(command, args, { cwd: folder, detached: true, stdio: ['ignore', 'ignore', 'pipe'] });
    let [log, found] = ['', NaN];
    child.stderr.on('data', (chunk) => (log += chunk));
    const ended = once(child, 'exit');
    await until(async () => {
      if (child.exitCode !== null) throw new Error(`${name} ended: ${log}`);
      return !Number.isNaN((found = await program.count().catch(() => NaN)));
    });
    return { found, kill: () => killFamily(child.pid as number).then(() => ended) };
  };
  let running = await start();
  await disk.settle();
  const results = [];
  for (let round = 0; round < rounds; round++) {
    let acknowledged = running.found;
    const writing = program.write(() => void acknowledged++).catch(() => {});
    await until(() => acknowledged >= running.found + 100);
    await disk.freeze();
    await running.kill();
    await writing;
    const loss = await disk.loseUnsynced({ tornSeed: name === 'redis no' || name === 'nats' ? undefined : round });
    running = await start();
    results.push({ missing: Math.max(0, acknowledged - running.found), lostBytes: loss.bytes });
  }
  return results;
}

/** Two processes share a database in WAL mode, and so locks and mapped memory. */
export async function sqlitePowerFailures(parent: string, rounds: number) {
  const { folder, disk } = await mountAt(parent, 'disk');
  const python = (script: string) => ['-u', '-c', SQLITE + script, `${folder}/db`];
  const look = () =>
    output(
      'python3',
      ...python("print(*db.execute('select count(*), (select * from pragma_integrity_check) from t').fetchone())"),
    );
  const results = [];
  let found = parseInt(await look());
  for (let round = 0; round < rounds; round++) {
    let acknowledged = found;
    const writers = [1, 2].map(() =>
      spawn('python3', python("while True: db.execute('insert into t values (randomblob(3000))'); sys.stdout.write('1')")),
    );
    for (const writer of writers) writer.stdout.on('data', (chunk: Buffer) => (acknowledged += chunk.length));
    await until(() => acknowledged >= found + 100);
    await disk.freeze();
    await Promise.all(writers.map((writer) => (writer.kill('SIGKILL'), once(writer, 'close'))));
    await disk.loseUnsynced({ tornSeed: round });
    const [count, integrity] = (await look()).trim().split(' ');
    found = Number(count);
    results.push({ missing: Math.max(0, acknowledged - found), integrity });
  }
  return results;
}
