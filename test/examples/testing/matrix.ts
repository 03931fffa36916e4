// Runs `windtunnel resilience` on a form of the fragile shop.

import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { type Resilience, resilienceSchema } from '../../../src/harness/result/documents/resilience.ts';

/** The results go into a new folder in `cwd`. */
export async function runMatrix(cwd: string, weakness: string, args: readonly string[]) {
  const folder = mkdtempSync(join(cwd, 'run-'));
  const json = join(folder, 'copy.json');
  const command = ['resilience', ...args, '--results', folder, `--reporter=json=${json}`];
  const { code, out, err } = await windtunnelIn(cwd, command, { WEAKNESS: weakness });
  const output = out + err;
  expect(existsSync(json), output).toBe(true);
  const result = resilienceSchema.parse(JSON.parse(readFileSync(json, 'utf8')));
  return { code, result, output, folder: join(folder, 'resilience', result.id) };
}

export function kindsIn({ rows }: Resilience): string[] {
  return [...new Set(rows.flatMap(({ weaknesses }) => weaknesses.map(({ kind }) => kind)))];
}
