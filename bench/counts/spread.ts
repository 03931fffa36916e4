// Shows how far other seeds move each count, which is what a harmless change of order does. Ends with 1 if any two sets of
// seeds differ by more than the count's tolerance.
//
// Usage: node bench/counts/spread.ts [FILTER [SETS]]

import { join } from 'node:path';
import type { Counts } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { discoverSuites } from '../../src/harness/benchmarks/micro/discover.ts';
import { known } from '../../src/runtime/assert.ts';
import type { SeededBenchmark } from './counted-benchmark.ts';

const [filter = '', sets = '20'] = process.argv.slice(2);

async function printSpread(id: string, benchmark: SeededBenchmark): Promise<void> {
  const before = process.cpuUsage();
  const all: Counts[] = [];
  for (let set = 0; set < Number(sets); set++) all.push(await benchmark.count(1 + 100 * set));
  const { tolerances = {} } = known(all[0], 'SETS must be a number of at least 1');
  const { user, system } = process.cpuUsage(before);
  process.stdout.write(`${id} (${Math.round((user + system) / 1_000 / all.length)} ms of CPU time)\n`);
  for (const [name, tolerance] of Object.entries(tolerances)) {
    const values = all.map(({ counted, operations }) => known(counted[name], 'every set has the count') / operations);
    const low = Math.min(...values);
    const high = Math.max(...values);
    const spread = high === low ? 0 : high / low - 1;
    if (spread > tolerance) process.exitCode = 1;
    const verdict = `${spread > tolerance ? 'BEYOND' : 'within'} ${tolerance}`;
    process.stdout.write(`  ${name}: ${low.toFixed(2)} to ${high.toFixed(2)}, ${spread.toFixed(2)} ${verdict}\n`);
  }
}

const { suites, errors } = await discoverSuites(join(import.meta.dirname, '../..'));
if (errors.length > 0) throw new AggregateError(errors, 'some benchmarks cannot be loaded');
for (const suite of suites) {
  const prepared = await suite.prepare();
  for (const benchmark of prepared.benchmarks) {
    const id = `${suite.name}/${benchmark.name}`;
    if (benchmark.kind === 'count' && id.includes(filter)) await printSpread(id, benchmark as SeededBenchmark);
  }
  await prepared.close?.();
}
