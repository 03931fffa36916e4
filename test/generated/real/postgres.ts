// The settings of PostgreSQL, and an empty data folder that each system copies. `initdb` would take a second of CPU time each.

import { existsSync, renameSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { widened } from '../../../src/harness/systems/members/find-program.ts';
import { runProgramSync } from '../../../src/runtime/program.ts';
import { makeTemporaryFolder } from '../../../src/runtime/temporary-folder.ts';

export const POSTGRES_FLAGS = [
  '--fsync=off',
  '--autovacuum=off',
  '--shared_buffers=16MB',
  '--log_statement=all',
  '--logging_collector=on',
  '--log_filename=statements',
  '--log_rotation_size=0',
  '--log_rotation_age=0',
];

/** Returns the data folder, and creates it at first use. It stays in the temporary folder, because written projects need it. */
export function preparePostgresTemplate(): string {
  const { uid } = userInfo();
  const options = { cwd: '/', env: { ...process.env, PATH: widened(process.env['PATH']) } };
  const template = join(tmpdir(), `generated-postgres-${uid}-${crc32(runProgramSync(['postgres', '--version'], options))}`);
  if (existsSync(template)) return template;
  const folder = makeTemporaryFolder('initdb');
  try {
    // PostgreSQL refuses to run as root.
    if (uid === 0) runProgramSync(['chown', 'postgres', folder]);
    const asUser = uid === 0 ? ['runuser', '-u', 'postgres', '--'] : [];
    const flags = ['--auth=trust', '--username=postgres', '--no-sync', '--no-locale', '--encoding=UTF8', '--wal-segsize=1'];
    runProgramSync([...asUser, 'initdb', ...flags, folder], options);
    renameSync(folder, template);
  } catch (error) {
    rmSync(folder, { recursive: true, force: true });
    // Another process may have been faster.
    if (!existsSync(template)) throw error;
  }
  return template;
}
