// Measures what a run of a single request costs as a whole process, beside autocannon. It needs GNU time.

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { type Load, printed } from './peers.ts';
import type { Measurement } from './result.ts';

type Place = Pick<Load, 'url' | 'folder' | 'program'>;

/** The arguments of Node for each generator. */
export const ONE_REQUEST = {
  windtunnel: ({ program, url, folder }) => [program, 'http', url, '-n', '1', '--results', join(folder, 'start')],
  autocannon: ({ url }) => [createRequire(import.meta.url).resolve('autocannon'), '-a', '1', '-c', '1', url],
} satisfies Record<string, (place: Place) => string[]>;

/** Runs Node with `args`, for about `seconds` at most. @param codes the exit codes that are no error */
export async function measureProcess(args: readonly string[], folder: string, seconds = 1, codes = [0]): Promise<Measurement> {
  const { output: _, ...measured } = await timeCommand([process.execPath, ...args], folder, seconds, codes);
  return measured;
}

/** Like `measureProcess`, for any program. Also returns its standard output. */
export async function timeCommand(
  command: readonly string[],
  folder: string,
  seconds: number,
  codes = [0],
): Promise<Measurement & { readonly output: string }> {
  const file = join(folder, 'time.txt');
  const output = await printed('time', ['--quiet', '--format', '%e %U %S %M', '--output', file, ...command], seconds, '', codes);
  return { ...readTimeOutput(readFileSync(file, 'utf8')), output };
}

export function readTimeOutput(output: string): Measurement {
  const [seconds = NaN, user = NaN, system = NaN, kibibytes = NaN] = output.trim().split(' ').map(Number);
  return { perSecond: 1 / seconds, processorUs: (user + system) * 1e6, memoryBytes: kibibytes * 1_024 };
}
