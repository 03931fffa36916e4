// Compares the CPU time and memory that a run would record on cgroup v2 with the kernel's counters. Reads the output of `guest`.

import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { type EngineStats, usageOf } from '../../src/harness/systems/docker/container-usage.ts';

type CpuCounters = Readonly<Record<'usage_usec' | 'nr_throttled', number>>;

const MIB = 2 ** 20;
const output = await text(process.stdin);

function readLine(name: string): unknown {
  const [, json] = new RegExp(`^${name}: (.+)`, 'm').exec(output) ?? [];
  assert(json !== undefined, `the guest printed no line '${name}':\n${output.slice(-3_000)}`);
  return JSON.parse(json);
}

function checkRange(name: string, value: number | undefined, min: number, max: number): void {
  process.stdout.write(`${name}: ${value}, expected ${min} to ${max}\n`);
  assert(value !== undefined && value > 0 && value >= min && value <= max, `${name} is wrong on cgroup v2`);
}

const [before, after] = [readLine('before') as CpuCounters, readLine('after') as CpuCounters];
const usage = usageOf(readLine('stats') as EngineStats, { cores: 0.2 });
checkRange('CPU seconds', usage?.cpuSeconds, before.usage_usec / 1e6, after.usage_usec / 1e6);
checkRange('throttled periods', usage?.throttledPeriods, before.nr_throttled, after.nr_throttled);
// The buffer counts, and the cached file does not.
checkRange('MiB of memory', (usage?.memoryBytes ?? 0) / MIB, 32, 40);
