// Starts the traced service as a user would, before the run and apart from it.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export const TRACED_SERVICE = join(import.meta.dirname, 'traced-service.ts');
/** The part of its three queries. */
export const INVOICES = 'api: SELECT * FROM invoices WHERE id = ?';

/** Resolves with its origin. It ends with the test. */
export async function runningService(env: Readonly<Record<string, string>>): Promise<string> {
  const child = spawn(process.execPath, [TRACED_SERVICE], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [port] = (await once(child.stdout, 'data')) as [Buffer];
  return `http://127.0.0.1:${port.toString().trim()}`;
}
