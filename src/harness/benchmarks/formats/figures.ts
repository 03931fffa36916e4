// Reads the output of another benchmark runner, whichever format it has.

import { stripVTControlCharacters } from 'node:util';
import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { medianOf } from '../../../runtime/median.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { parseJson } from '../../result/storage/checked-json.ts';
import { ResultError } from '../../result/storage/error.ts';
import { quantileRanks95 } from '../../result/statistics/quantile-ranks.ts';
import type { Origin, RunnerReading } from './format.ts';
import { figureId } from './names.ts';
import { FORMATS } from './registry.ts';
import { type Scale, scaleOf } from './units.ts';

/** Larger output is refused. pytest-benchmark writes some 30 bytes for each call that it timed. */
export const MAX_OUTPUT_BYTES = 256 * 2 ** 20;

/** One measured quantity of one benchmark. */
export interface Figure extends Pick<Scale, 'unit' | 'label' | 'isMemory'> {
  /** The benchmark's name, followed by the label of its unit (such as 'B/op'), if there is one. */
  readonly id: string;
  readonly benchmark: string;
  /** The benchmark's name with Go's suffix or cargo's target, which `benchmark` has only where it needs them. */
  readonly fullName: string;
  readonly better: 'lower' | 'higher';
  /** The median, in `unit`; at least 0. */
  readonly value: number;
  /** The 95 % interval. A figure from a single value has none. */
  readonly interval95?: [number, number];
}

export interface Figures extends Origin {
  readonly figures: readonly Figure[];
  /** Figures that cannot be judged. */
  readonly skipped: readonly { readonly id: string; readonly reason: string }[];
}

/**
 * Returns undefined if the text has no known format.
 * @param source names the text in messages
 * @throws ResultError if the text has a known format but is unusable, or is broken JSON
 */
export function readFigures(printed: string, source: string): Figures | undefined {
  const text = stripVTControlCharacters(printed).replaceAll(/\r\n?/g, '\n');
  const output = { text, json: jsonObjectIn(text) ?? parseWithNonFinite(text) };
  const found = FORMATS.flatMap((format) => {
    try {
      return format.read(output) ?? [];
    } catch (error) {
      if (!(error instanceof ResultError)) throw error;
      throw new ResultError(error.code, `${source}, read as ${format.name}: ${error.message}`, { cause: error });
    }
  });
  if (found[0] !== undefined) {
    const { readings: _, ...origin } = found[0];
    const readings = found.flatMap((each) => each.readings);
    return { ...origin, ...figuresOf(readings, source) };
  }
  if (/^\s*(\[\s*)?\{\s*["\n]/.test(text) && !text.includes('"Action":')) parseJson(text, source);
  return undefined;
}

/** Parses JSON with a bare NaN or Infinity, as Google Benchmark and Python write it. Such a number becomes null. */
function parseWithNonFinite(text: string): unknown {
  if (!/^\s*[[{]/.test(text)) return undefined;
  const stringOrNonFinite = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|-?\b(?:NaN|Infinity|nan|inf)\b/g;
  return jsonObjectIn(text.replaceAll(stringOrNonFinite, (match) => (match.startsWith('"') ? match : 'null')));
}

/** Describes a benchmark that failed although its runner ended with 0, if the runner printed one. */
export function findPrintedFailure(printed: string): string | undefined {
  const plain = stripVTControlCharacters(printed);
  return FORMATS.map((format) => format.findFailure?.(plain)).find((failure) => failure !== undefined);
}

/** Turns readings into figures. Readings of the same name are samples of one figure, as with Go's -count. */
function figuresOf(readings: readonly RunnerReading[], source: string): Pick<Figures, 'figures' | 'skipped'> {
  const scaled = readings.map((reading) => {
    const scale = scaleOf(reading.unit);
    const benchmark = hideSecrets(reading.benchmark);
    return { reading, scale, benchmark, id: figureId(benchmark, scale.label) };
  });
  const figures: Figure[] = [];
  const skipped: Figures['skipped'][number][] = [];
  for (const [id, group] of Map.groupBy(scaled, (each) => each.id)) {
    const { reading, scale, benchmark } = group[0] as (typeof group)[number];
    const timed = runnerOfCommand(benchmark);
    if (timed !== undefined) throw new ResultError('invalid', `${source}: ${fixedTimeText(benchmark, timed)}`);
    const values = group.flatMap((each) => each.reading.values.map((value) => value * each.scale.factor)).sort((a, b) => a - b);
    const better = reading.better ?? scale.better;
    if (better === undefined)
      skipped.push({
        id,
        reason: `print the line 'Unit ${reading.unit} better=lower', or better=higher, so that this unit can be compared`,
      });
    else if (!values.every((value) => value >= 0 && value < Infinity))
      throw new ResultError(
        'invalid',
        `${source}: '${id}' has a value that is negative or not finite. Correct that benchmark, and run it again`,
      );
    else {
      const { unit, label, isMemory, factor } = scale;
      const own = reading.interval95?.map((end) => end * factor) as [number, number] | undefined;
      const ends = () => quantileRanks95(values.length, 0.5).map((rank) => values[rank - 1]) as [number, number];
      const interval95 = values.length > 1 ? ends() : own;
      const fullName = hideSecrets(reading.fullName ?? reading.benchmark);
      figures.push({
        id,
        benchmark,
        fullName,
        unit,
        label,
        isMemory,
        better,
        value: medianOf(values),
        ...(interval95 && { interval95 }),
      });
    }
  }
  return { figures, skipped };
}

/** Says which formats exist, or how to make the runner that printed `text` write one. */
export function formatAdvice(text: string): string {
  const plain = stripVTControlCharacters(text);
  const known = FORMATS.find(({ runner }) => runner?.advice !== undefined && runner.prints.test(plain));
  return known === undefined
    ? `the formats are ${FORMATS.map(({ name }) => name).join(', ')}`
    : `this is the table of ${known.name}: ${known.runner?.advice}`;
}

function runnerOfCommand(command: string): string | undefined {
  return FORMATS.find(({ runner }) => runner?.command.test(command))?.name;
}

/** If the command is itself a benchmark runner, returns the reason why its duration is meaningless. */
export function whyNotTimed(command: string, printed = ''): string | undefined {
  const plain = stripVTControlCharacters(printed);
  const name = runnerOfCommand(command) ?? FORMATS.find(({ runner }) => runner?.prints.test(plain))?.name;
  return name && fixedTimeText(command, name);
}

function fixedTimeText(command: string, runner: string): string {
  return `'${command}' runs benchmarks (${runner}) for a fixed time, so slower code may even end sooner: give it to gate --command, which reads its figures`;
}
