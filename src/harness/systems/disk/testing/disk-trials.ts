// What the tests of a mounted disk do inside a mount namespace.

import { deepStrictEqual } from 'node:assert';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { open } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { sleep, systemClock } from '../../../../runtime/clock.ts';
import { Random } from '../../../../runtime/random.ts';
import { probeDisk } from '../probe.ts';
import type { DiskModel } from '../vocabulary.ts';
import { mountAt } from './inside.ts';
import { applyToFolder, contentsOf, drawOperation, Witness } from './random-operations.ts';

export const probe = async (_parent: string) => (await probeDisk()) ?? 'works';

export async function until(condition: () => unknown): Promise<void> {
  while (!(await condition())) await sleep(systemClock, 5);
}

const isMounted = (folder: string) => fs.readFileSync('/proc/self/mountinfo', 'utf8').includes(` ${folder} `);
const codeOf = (work: Promise<unknown>) => work.then(() => 'ok').catch((error: NodeJS.ErrnoException) => error.code);
const childrenOf = (pid: number) => fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ').map(Number);

export async function randomOperations(parent: string, model: DiskModel, seeds: number) {
  const { folder, disk } = await mountAt(parent, 'disk', { model, fsyncMs: 0 });
  let lostBytes = 0;
  for (let seed = 0; seed < seeds; seed++) {
    const random = new Random(seed);
    const mine = join(folder, String(seed));
    fs.mkdirSync(mine);
    await disk.settle();
    const witness = new Witness(join(parent, String(seed)));
    for (let step = 0; step < 300; step++) {
      const operation = drawOperation(random);
      deepStrictEqual(applyToFolder(mine, operation), witness.apply(operation), `seed ${seed}: ${JSON.stringify(operation)}`);
    }
    deepStrictEqual(contentsOf(mine), contentsOf(witness.folder));
    lostBytes += (await disk.loseUnsynced({ tornSeed: seed % 2 === 0 ? undefined : seed })).bytes;
    witness.checkSurvivors(contentsOf(mine), model);
  }
  await disk.unmount();
  return lostBytes;
}

/** Runs `work` on a real ext4, and `look` on a copy of its device as it is at that moment. */
async function onExt4<T>(parent: string, work: (folder: string) => Promise<unknown>, look: (folder: string) => T): Promise<T> {
  const place = fs.mkdtempSync(join(parent, 'ext4-'));
  execFileSync('mount', ['-n', '-t', 'tmpfs', 'images', place]);
  // The loop devices go with their mounts, and those with the namespace.
  const shell = (script: string) => execFileSync('sh', ['-ec', script], { cwd: place });
  shell('mkdir live after; truncate -s 64M image; mkfs.ext4 -q -b 4096 image; mount -n -o loop image live');
  await work(join(place, 'live'));
  shell('cp --sparse=always image copy; mount -n -o loop copy after');
  return look(join(place, 'after'));
}

export async function waysToWrite(parent: string, where: DiskModel | 'real ext4') {
  const start = async (cwd: string) => {
    const child = spawn('python3', [join(import.meta.dirname, 'ways-to-write.py')], { cwd, stdio: ['pipe', 'pipe', 'inherit'] });
    await once(child.stdout, 'data');
    return child;
  };
  const whole = (folder: string) =>
    [...contentsOf(folder)]
      .filter(([path, what]) => !path.startsWith('.') && ['n'.repeat(8192), 'link to fsync'].includes(String(what)))
      .map(([path]) => path);
  if (where === 'real ext4') return onExt4(parent, start, whole);
  const { folder, disk } = await mountAt(parent, 'disk', { model: where });
  const child = await start(folder);
  await disk.freeze();
  child.kill('SIGKILL');
  await once(child, 'exit');
  await disk.loseUnsynced();
  return whole(folder);
}

/** The files that hold their newest content after random operations and a power failure. */
export async function randomSurvivors(parent: string, where: 'ext4' | 'real ext4', seeds: number) {
  let newest = new Map<string, Buffer | string>();
  const work = async (folder: string) => {
    for (let seed = 0; seed < seeds; seed++) {
      const random = new Random(seed);
      fs.mkdirSync(join(folder, String(seed)));
      for (let step = 0; step < 60; step++) {
        applyToFolder(join(folder, String(seed)), drawOperation(random));
        // Commits the journal. What ext4 keeps only because a commit came late is luck.
        fs.writeFileSync(join(folder, 'commit'), 'x', { flag: 'a', flush: true });
      }
    }
    newest = contentsOf(folder);
    newest.delete('lost+found');
  };
  const whole = (folder: string) => {
    const left = contentsOf(folder);
    const kept = [...newest].filter(([path, what]) => left.get(path)?.toString('latin1') === what.toString('latin1'));
    return { all: newest.size, kept: kept.map(([path]) => path) };
  };
  if (where === 'real ext4') return onExt4(parent, work, whole);
  const { folder, disk } = await mountAt(parent, 'disk', { fsyncMs: 0 });
  await work(folder);
  await disk.loseUnsynced();
  return whole(folder);
}

/** Does unusual things in a folder, and returns what it saw. */
export async function oddities(parent: string, simulated: boolean) {
  fs.chmodSync(parent, 0o755);
  const folder = simulated ? (await mountAt(parent, 'disk')).folder : parent;
  const at = (name: string) => join(folder, name);
  const shell = (script: string) => {
    const { stdout, stderr, status } = spawnSync('sh', ['-c', script], { cwd: folder, encoding: 'utf8' });
    return `${stdout}${stderr}${status}`;
  };
  const server = createServer((socket) => socket.end('hello')).listen(at('socket'));
  await once(server, 'listening');
  fs.mkdirSync(at('large'));
  for (let count = 0; count < 3000; count++) fs.writeFileSync(at(`large/${'x'.repeat(count % 200)}${count}`), '');
  fs.mkdirSync(at('bytes'));
  fs.writeFileSync(Buffer.concat([Buffer.from(at('bytes/')), Buffer.from([0xff, 0xc3, 10])]), '');
  return {
    socket: [await text(connect(at('socket'))), fs.statSync(at('socket')).isSocket()],
    large: new Set(fs.readdirSync(at('large'))).size,
    emptied: shell('rm -r large'),
    bytes: fs.readdirSync(at('bytes'), 'hex'),
    pipe: shell('mkfifo pipe; echo through > pipe & cat pipe; stat -c %F pipe'),
    unlinked: shell('echo kept > u; exec 3<>u; rm u; chmod 600 /dev/fd/3; cat /dev/fd/3; stat -Lc "%h %a" /dev/fd/3'),
    links: shell('echo x > one; ln one two; ln -s one three; echo y >> two; cat three; stat -c %h one; test one -ef two'),
    lock: shell('flock lock flock -n lock echo twice; flock -n lock echo free'),
    holes: shell(
      'yes | head -c 20000 > h; fallocate -p -o 100 -l 9000 h; fallocate -z -o 19000 -l 3000 h; fallocate -n -l 90000 h; cksum h',
    ),
    sparse: shell('truncate -s 5G s; echo end >> s; tail -c 6 s | od -c; stat -c %s s; rm s'),
    times: shell('touch -d @1000000000.5 t; touch -m -d @-5 t; stat -c "%.1X %.1Y" t'),
    long: shell(`touch ${'x'.repeat(255)}; touch ${'x'.repeat(256)}`),
    deep: shell(`p=${`${'d'.repeat(203)}/`.repeat(20)}; mkdir -p $p; touch \${p}${'f'.repeat(15)}; ls $p; rm -r ddd*`),
    program: shell('cp /bin/echo echo; ./echo runs'),
    removedFolder: shell('mkdir gone; cd gone; rmdir ../gone; ls; touch x'),
    exchange: shell(
      `echo 1 > p; mkdir q; python3 -c "import ctypes; print(ctypes.CDLL(None).renameat2(-100, b'p', -100, b'q', 2))"; cat q; ls p`,
    ),
    owners:
      process.getuid?.() === 0 &&
      shell(`mkdir own shared; chown 65534:65534 own; chgrp 7 shared; chmod 2777 shared; echo x > secret; chmod 600 secret
        setpriv --reuid 65534 --regid 65534 --clear-groups sh -c 'umask 027; touch own/f shared/f no; mkdir shared/d; cat secret'
        stat -c '%n %u %g %a' own/f shared/f shared/d`),
  };
}

export async function faults(parent: string) {
  const { folder, disk } = await mountAt(parent, 'disk');
  const file = await open(join(folder, 'file'), 'w');
  await file.write('kept');
  await disk.setFaults({ fsyncDelayMs: 200 });
  const startMs = systemClock.now();
  await file.sync();
  const slowMs = systemClock.now() - startMs;
  await disk.setFaults({ fsyncDelayMs: 0, full: true });
  const full = [await codeOf(file.write('x', 4096)), fs.statfsSync(folder).bavail];
  await disk.setFaults({ full: false, failFsync: true });
  await file.write('lost');
  const failing = [await codeOf(file.datasync()), await codeOf(file.datasync())];
  await file.close();
  const loss = await disk.loseUnsynced();
  const counts = await disk.counts();
  await disk.unmount();
  return { slowMs, full, failing, loss, counts, left: fs.readFileSync(join(folder, 'file'), 'utf8'), mounted: isMounted(folder) };
}

/** A program is in an fsync that would take an hour, or begins one on a frozen disk, and is killed. */
export async function killedInFsync(parent: string, how: 'slow' | 'slow, then frozen' | 'frozen') {
  const { folder, disk } = await mountAt(parent, 'disk');
  fs.writeFileSync(join(folder, 'file'), '');
  await (how === 'frozen' ? disk.freeze() : disk.setFaults({ fsyncDelayMs: 3_600_000 }));
  const script =
    "import os; fd = os.open('file', os.O_WRONLY); os.write(fd, b'abc'); os.fsync(fd); print('acknowledged', flush=True)";
  const child = spawn('python3', ['-c', script], { cwd: folder });
  const said = Promise.all([text(child.stdout), text(child.stderr)]);
  await until(async () => (await disk.counts())[how === 'frozen' ? 'writes' : 'fsyncs'] === 1);
  if (how !== 'slow') await disk.freeze();
  // Gives a wrong reply the time to arrive.
  await sleep(systemClock, 100);
  child.kill('SIGKILL');
  await once(child, 'exit');
  return { said: (await said).join(''), lostBytes: (await disk.loseUnsynced()).bytes };
}

export async function settledMap(parent: string) {
  const { folder, disk } = await mountAt(parent, 'disk', { model: 'strict' });
  fs.writeFileSync(join(folder, 'file'), 'old');
  const script = "import mmap, os; m = mmap.mmap(os.open('file', os.O_RDWR), 3); m[:] = b'new'; print(flush=True); input()";
  const child = spawn('python3', ['-c', script], { cwd: folder });
  await once(child.stdout, 'data');
  await disk.settle();
  await disk.freeze();
  child.kill('SIGKILL');
  await once(child, 'exit');
  await disk.loseUnsynced();
  return fs.readFileSync(join(folder, 'file'), 'utf8');
}

export async function brokenDisk(parent: string, how: 'killed' | 'real disk full') {
  if (how === 'real disk full') execFileSync('mount', ['-n', '-t', 'tmpfs', '-o', 'size=64k', 'small', parent]);
  const failures: string[] = [];
  const { folder, disk } = await mountAt(parent, 'disk', {
    onFailure: ({ message }) => failures.push(message.replace(parent, '')),
  });
  if (how === 'killed') process.kill(childrenOf(process.pid)[0] as number, 'SIGKILL');
  else await codeOf(fs.promises.writeFile(join(folder, 'file'), Buffer.alloc(100_000)));
  await until(() => failures.length > 0);
  const later = await disk.loseUnsynced().catch((error: Error) => error.name);
  await disk.unmount();
  return { failures, later, mounted: isMounted(folder) };
}

export async function holdDisk(parent: string) {
  const { folder } = await mountAt(parent, 'disk');
  fs.writeFileSync(join(folder, 'file'), 'unsynced');
  execFileSync('mkfifo', [join(folder, 'pipe')]);
  process.kill(process.pid, 'SIGKILL');
}

export async function killedOwner(parent: string) {
  const child = spawn(process.execPath, [
    join(import.meta.dirname, 'inside.ts'),
    import.meta.url,
    'holdDisk',
    JSON.stringify([parent]),
  ]);
  // The disk's process shares this pipe, which therefore ends with it.
  const said = await text(child.stderr);
  const folder = join(parent, 'disk');
  return { said, mounted: isMounted(folder), left: [...contentsOf(folder)].map(String) };
}
