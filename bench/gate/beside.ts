// Times the gate of a harmless change to ten routes, with this checkout and with another release.

import { cpSync, rmSync } from 'node:fs';
import { loadavg } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { systemClock } from '../../src/runtime/clock.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { EXIT } from '../../src/runtime/exit-code.ts';
import { startProgram } from '../../src/runtime/program.ts';
import { unpackPackage } from '../peers/peers.ts';
import { copyShop, POSTGRES_CLIENT } from './copy-shop.ts';
import { buildAndEdit, commitShop } from './shop-repository.ts';

const FORMS: Readonly<Record<string, readonly string[]>> = { counts: ['--counts-only'], full: [], grow: ['--grow'] };
/** The guide recommends these flags, which releases before 0.21 do not take. */
const RECOMMENDED = ['--min-change', '5ms'];

/** Prints a line for each form. Both programs are bundled packages, and each has run once before it is timed. */
export async function measureBeside(peer: string, forms: readonly string[]): Promise<void> {
  const unknown = forms.find((name) => FORMS[name] === undefined);
  if (unknown !== undefined) throw new Error(`the form must be one of ${Object.keys(FORMS).join(', ')}, not '${unknown}'`);
  await using cleanup = new AsyncDisposableStack();
  const cwd = copyShop(join(import.meta.dirname, 'small-shop'), [POSTGRES_CLIENT]);
  cleanup.defer(() => rmSync(dirname(cwd), { recursive: true, force: true }));
  cpSync(join(import.meta.dirname, 'ten-routes'), cwd, { recursive: true });
  await commitShop(cwd);
  await buildAndEdit(cwd, ['api.mjs', 'version: 1', 'version: 2'], cleanup);
  const own = await unpackPackage(dirname(cwd));
  // The first gate of a release builds the image of its links.
  for (const program of [resolve(peer), own]) await timeGate(program, cwd, ['--counts-only']);
  for (const [name, flags] of Object.entries(FORMS).filter(([each]) => forms.length === 0 || forms.includes(each))) {
    const peerMs = await timeGate(resolve(peer), cwd, flags);
    for (const added of name === 'full' ? [[], RECOMMENDED] : [RECOMMENDED]) {
      const ownMs = await timeGate(own, cwd, [...flags, ...added]);
      const times = `${formatDuration(ownMs)} beside ${formatDuration(peerMs)}, ratio ${(ownMs / peerMs).toFixed(2)}`;
      process.stdout.write(`${[name, ...added].join(' ')}: ${times}, load average ${loadavg()[0]?.toFixed(1)}\n`);
    }
  }
}

async function timeGate(program: string, cwd: string, flags: readonly string[]): Promise<number> {
  const args = ['gate', 'compose.yaml', '--script', 'load.js', '--base', 'HEAD', '--results', '../results', ...flags];
  const startMs = systemClock.now();
  const { code } = await startProgram([process.execPath, program, ...args], { cwd, stdio: ['ignore', process.stderr, 'inherit'] })
    .ended;
  if (code !== EXIT.passed) throw new Error(`${program} ${args.join(' ')} ended with exit code ${code}`);
  return systemClock.now() - startMs;
}
