// A git repository whose commits a test writes as files.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { GatedRepository } from '../../testing/gated-repository.ts';

export type RepositoryFiles = Readonly<Record<string, string>>;

const AUTHOR = ['-c', 'user.name=t', '-c', 'user.email=t@t', '-c', 'commit.gpgSign=false'];

export class FileRepository extends GatedRepository {
  writeFiles(files: RepositoryFiles): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.folder, name)), { recursive: true });
      writeFileSync(join(this.folder, name), text);
    }
  }

  commitFiles(files: RepositoryFiles, subject = 'x'): string {
    this.writeFiles(files);
    this.git('add', '--all');
    this.git(...AUTHOR, 'commit', '--quiet', '--allow-empty', '-m', subject);
    return this.git('rev-parse', 'HEAD');
  }

  merge(branch: string): string {
    this.git(...AUTHOR, 'merge', '--quiet', '--no-ff', '-m', 'merge', branch);
    return this.git('rev-parse', 'HEAD');
  }
}
