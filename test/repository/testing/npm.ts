import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Runs npm with its cache preferred. Rejects if it fails. */
export function npm(cwd: string, ...args: string[]): Promise<{ stdout: string; stderr: string }> {
  return promisify(execFile)('npm', [...args, '--no-audit', '--no-fund', '--prefer-offline', '--loglevel=warn'], { cwd });
}
