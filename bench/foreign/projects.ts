// Small projects in other languages, as git repositories whose working tree can be made slower.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const PROJECTS = {
  go: { source: 'pricing/pricing.go', command: 'go test -run NONE -bench . -benchtime 50ms -count 3 -benchmem ./...' },
  python: { source: 'src/shop/__init__.py', command: 'pytest --benchmark-max-time 0.15 --benchmark-json {output}' },
} as const;

export interface Project extends Disposable {
  readonly folder: string;
}

/** The working tree does `factor` times the work of HEAD. */
export function makeProject(name: keyof typeof PROJECTS, factor: number): Project {
  const folder = mkdtempSync(join(tmpdir(), 'foreign-project-'));
  cpSync(join(import.meta.dirname, name), folder, { recursive: true });
  const git = (...args: string[]) => execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@t', ...args], { cwd: folder });
  git('init', '--quiet');
  git('add', '--all');
  git('commit', '--quiet', '--no-gpg-sign', '-m', 'Begin');
  const source = join(folder, PROJECTS[name].source);
  writeFileSync(source, readFileSync(source, 'utf8').replace('steps = 1000', `steps = ${Math.round(1_000 * factor)}`));
  return { folder, [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
}
