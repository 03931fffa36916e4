// Images for a cluster that has no registry.

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { known } from '../../../../../../runtime/assert.ts';
import { pathOf } from './layout.ts';

const run = promisify(execFile);

/** Copies an image of the Docker engine into the cluster in `folder`. */
export function importFromDocker(folder: string, image: string): Promise<void> {
  return importArchive(folder, (archive) => run('docker', ['save', '--output', archive, image]));
}

/**
 * Makes an image of programs of this machine, which it has in /bin, and of their libraries. It has
 * nothing else, not even a shell.
 */
export function importPrograms(folder: string, image: string, programs: readonly string[], command: readonly string[] = []) {
  return importArchive(folder, async (archive, work) => {
    const paths = programs.map((program) => known(pathOf(program), `${program} is on the PATH`));
    const linked = await Promise.all(paths.map((path) => run('ldd', [path]).catch(() => ({ stdout: '' }))));
    const libraries = new Set(linked.flatMap(({ stdout }) => stdout.match(/\/\S+(?= \(0x)/g) ?? []));
    const renames = paths.map((path, at) => `--transform=s|^${path.slice(1)}$|bin/${programs[at]}|`);
    const files = [...paths, ...libraries].map((path) => path.slice(1));
    await run('tar', ['-chf', join(work, 'layer.tar'), '--hard-dereference', '-C', '/', ...renames, ...files]);
    const digest = createHash('sha256').update(await readFile(join(work, 'layer.tar')));
    const config = {
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      os: 'linux',
      config: { Env: ['PATH=/bin'], Cmd: command },
      rootfs: { type: 'layers', diff_ids: [`sha256:${digest.digest('hex')}`] },
    };
    await writeFile(join(work, 'config.json'), JSON.stringify(config));
    await writeFile(
      join(work, 'manifest.json'),
      JSON.stringify([{ Config: 'config.json', RepoTags: [image], Layers: ['layer.tar'] }]),
    );
    await run('tar', ['-cf', archive, '-C', work, 'manifest.json', 'config.json', 'layer.tar']);
  });
}

async function importArchive(folder: string, write: (archive: string, work: string) => Promise<unknown>): Promise<void> {
  const work = await mkdtemp(join(tmpdir(), 'windtunnel-image-'));
  try {
    const archive = join(work, 'image.tar');
    await write(archive, work);
    await run('ctr', ['--address', join(folder, 'containerd.sock'), '--namespace', 'k8s.io', 'images', 'import', archive]);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}
