// Checks that the time to turn a recording into a flow grows no faster than the recording, for each shape of recording.
// Run it with `node bench/har/main.ts [SIZE]`. It ends with 1 if a shape grows faster.

import { flowSource } from '../../src/harness/inputs/har/flow-source.ts';
import { readRecording } from '../../src/harness/inputs/har/recording.ts';
import { SHAPES, writeHar } from '../../src/harness/inputs/har/testing/shapes.ts';
import { formatBytes } from '../../src/runtime/numbers.ts';

const SIZE = Number(process.argv[2] ?? 1_000);
const GROWTH = 8;
/** Linear growth gives a ratio of 8, and quadratic growth 64. The margin is for caches and garbage collection. */
const MAX_RATIO = 20;
const ROUNDS = 3;

/** Returns the least CPU time of several rounds. */
function measureMs(har: string): number {
  const rounds = Array.from({ length: ROUNDS }, () => {
    const before = process.threadCpuUsage();
    flowSource(readRecording(har, 'visit.har'), 'visit', 'module');
    const { user, system } = process.threadCpuUsage(before);
    return (user + system) / 1_000;
  });
  return Math.min(...rounds);
}

for (const [name, make] of Object.entries(SHAPES)) {
  const large = writeHar(make(GROWTH * SIZE));
  // The large recording comes first, so that the small one is not measured with cold code.
  const largeMs = measureMs(large);
  const ratio = largeMs / measureMs(writeHar(make(SIZE)));
  const figures = `${formatBytes(large.length)} in ${largeMs.toFixed(0)} ms, ${ratio.toFixed(1)} times the time of an eighth`;
  process.stdout.write(`${name}: ${figures}${ratio > MAX_RATIO ? ': TOO SLOW' : ''}\n`);
  if (ratio > MAX_RATIO) process.exitCode = 1;
}
