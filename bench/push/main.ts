// Compares the CPU time that pushing metrics costs a run, in this checkout and in another one.
// Usage: npx --no-install node bench/push/main.ts OTHER_CHECKOUT. Ends with 1 if this checkout needs more than a tenth more.

import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { closeNow, listen } from '../../src/runtime/listen.ts';
import { runProgram } from '../../src/runtime/program.ts';

const ROUNDS = 5;
const MAX_RATIO = 1.1;
/** The harness alone, as for a service that is known by its URL, and with three members that report metrics. */
const MEMBER_COUNTS = [0, 3];

const [other] = process.argv.slice(2);
if (other === undefined) {
  process.stderr.write('name the checkout to compare with: npx --no-install node bench/push/main.ts OTHER_CHECKOUT\n');
  process.exit(2);
}

const receiver = createServer((request, response) => request.resume().on('end', () => response.end()));
const address = `http://127.0.0.1:${await listen(receiver)}/v1/metrics`;

async function measureMs(checkout: string, members: number): Promise<number> {
  const stdout = await runProgram([process.execPath, join(import.meta.dirname, 'minute.ts'), checkout, address, String(members)]);
  const cpuMs = Number(stdout);
  if (!(cpuMs > 0)) throw new Error(`nothing was measured in ${checkout}`);
  return cpuMs;
}

for (const members of MEMBER_COUNTS) {
  // Other work on the machine only ever adds time, so the lowest round counts.
  let otherMs = Infinity;
  let ownMs = Infinity;
  for (let round = 0; round < ROUNDS; round++) {
    otherMs = Math.min(otherMs, await measureMs(resolve(other), members));
    ownMs = Math.min(ownMs, await measureMs(resolve(import.meta.dirname, '../..'), members));
  }
  const ratio = ownMs / otherMs;
  process.stdout.write(
    `${members} members: ${ownMs.toFixed(0)} ms here, ${otherMs.toFixed(0)} ms there, ratio ${ratio.toFixed(2)}\n`,
  );
  if (ratio > MAX_RATIO) process.exitCode = 1;
}
await closeNow(receiver);
