import type { Format } from './format.ts';
import { criterion } from './criterion.ts';
import { go } from './go.ts';
import { hyperfine } from './hyperfine.ts';
import { plainJson } from './plain-json.ts';
import { pytestBenchmark } from './pytest-benchmark.ts';

export const FORMATS: readonly Format[] = [go, pytestBenchmark, criterion, hyperfine, plainJson];
