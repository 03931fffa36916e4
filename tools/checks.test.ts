// Types, lint and format. As tests they run beside the others, and count in the last line.

import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';

const ROOT = resolve(import.meta.dirname, '..');

test.each(['format:check', 'typecheck', 'lint'])(
  'npm run %s',
  (script) => {
    const { status, stdout, stderr } = spawnSync('npm', ['run', '--silent', script], { cwd: ROOT, encoding: 'utf8' });
    expect(status, `\n${stdout}${stderr}`).toBe(0);
  },
  900_000,
);
