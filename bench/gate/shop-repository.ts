// Prepares a shop and a change to it for a gate.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runProgram } from '../../src/runtime/program.ts';

export type Edit = readonly [file: string, from: string, to: string];

export async function commitShop(cwd: string): Promise<void> {
  for (const args of [['init'], ['add', '.'], ['commit', '--no-gpg-sign', '-m', 'Add the shop']])
    await runProgram(['git', '-c', 'user.name=bench', '-c', 'user.email=bench@example.com', ...args], { cwd });
}

/** Builds the shop before and after the change, so that the gate's own builds find the engine's cache filled. */
export async function buildAndEdit(cwd: string, edit: Edit | undefined, cleanup: AsyncDisposableStack): Promise<void> {
  const build = async (side: string): Promise<void> => {
    const tag = `windtunnel-bench-gate:${process.pid}-${side}`;
    await runProgram(['docker', 'build', '--quiet', '--tag', tag, '.'], { cwd });
    cleanup.defer(async () => void (await runProgram(['docker', 'rmi', tag])));
  };
  await build('base');
  if (edit === undefined) return;
  const [file, from, to] = edit;
  writeFileSync(
    join(cwd, file),
    readFileSync(join(cwd, file), 'utf8').replace(from, () => to),
  );
  await build('head');
}
