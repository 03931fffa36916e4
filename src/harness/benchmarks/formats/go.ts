// Go's benchmark format (proposal 14313, with the `Unit` lines of x/perf), also inside `go test -json`.

import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { ResultError } from '../../result/storage/error.ts';
import { type Format, refuseLine, type RunnerReading } from './format.ts';

const NAME = /^Benchmark(?!\p{Ll})(\S*)/u;
const NUMBER = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$|^[+-]?Inf$|^NaN$/i;
/** Matches the iterations and the time of a result, whatever stands around them. */
const ANY_RESULT = /\d\s+[\d.,]+ ns\/op\b/;
const FAILURE = /^\s*--- FAIL: .*|^FAIL\b.*|^panic: .*/m;

/** Go appends GOMAXPROCS to each name, unless it is 1. */
const PROCESSORS = /-\d+$/;

interface Line {
  readonly place: string;
  readonly name: string;
  readonly values: readonly (readonly [unit: string, value: number])[];
}

export const go: Format = {
  name: 'Go',
  runner: { command: /\bgo +test\b.* --?bench[ =]|\s--?test\.bench[ =]/, prints: /^Benchmark\S*\s+\d+\s+\S+ ns\/op/m },
  read({ text: printed }) {
    const text = withoutEvents(printed);
    if (!/^Benchmark(?!\p{Ll})/mu.test(text)) return undefined;
    const { lines, settings, directions } = linesOf(text);
    if (lines.length === 0) return undefined;
    const failure = FAILURE.exec(text)?.[0];
    if (failure !== undefined)
      throw new ResultError(
        'invalid',
        `the benchmarks failed: ${failure.trim()}. Fix that failure of go test, and run them again`,
      );
    // With -cpu 1,2 the GOMAXPROCS suffix tells benchmarks apart. If all names have the same suffix, it only describes the
    // machine, and is removed.
    const isOfMachine = new Set(lines.map(({ name }) => PROCESSORS.exec(name)?.[0])).size === 1;
    const readings = lines.flatMap(({ place, name, values }) =>
      values.map(([unit, value]): RunnerReading => ({
        benchmark: `${place}${(isOfMachine ? name.replace(PROCESSORS, '') : name) || 'Benchmark'}`,
        fullName: `${place}${name || 'Benchmark'}`,
        unit,
        better: directions.get(unit),
        values: [value],
      })),
    );
    return { readings, cpu: settings.get('cpu'), commit: settings.get('commit'), time: settings.get('commit-time') };
  },
};

function linesOf(text: string) {
  const lines: Line[] = [];
  const settings = new Map<string, string>();
  const directions = new Map<string, 'lower' | 'higher'>();
  // Name of the benchmark whose numbers are still to come. The benchmark's own output may lie between its name and its numbers.
  let begun: string | undefined;
  for (const line of text.split('\n').map((each) => each.trim())) {
    const [, key, setting = ''] = /^(pkg|cpu|commit|commit-time):\s+(.*)/.exec(line) ?? [];
    if (key !== undefined) settings.set(key, setting);
    const [, unit, better] = /^Unit\s+(\S+)\s(?:.*\s)?better=(lower|higher)\b/.exec(line) ?? [];
    if (unit !== undefined) directions.set(unit, better as 'lower' | 'higher');
    const named = NAME.exec(line)?.[1];
    begun = named ?? begun;
    const values = (named === undefined ? undefined : valuesOf(line.split(/\s+/).slice(1))) ?? valuesAfterText(line);
    if (begun === undefined || values === undefined) {
      if (ANY_RESULT.test(line)) refuseLine(line);
      continue;
    }
    lines.push({ place: settings.has('pkg') ? `${settings.get('pkg')}/` : '', name: begun, values });
    begun = undefined;
  }
  return { lines, settings, directions };
}

/** Reads the iterations, then pairs of value and unit. Undefined for any other line. */
function valuesOf([iterations = '', ...pairs]: readonly string[]): Line['values'] | undefined {
  if (!/^\d+$/.test(iterations) || pairs.length === 0 || pairs.length % 2 === 1) return undefined;
  const values = pairs.filter((_, at) => at % 2 === 0);
  if (!values.every((value) => NUMBER.test(value))) return undefined;
  return values.map((value, at) => [pairs[2 * at + 1] as string, Number(value)]);
}

/** Reads a result's numbers from the end of a line that may begin with the benchmark's own output. */
function valuesAfterText(line: string): Line['values'] | undefined {
  const fields = line.split(/\s+/);
  const at = fields.indexOf('ns/op');
  return at < 2 ? undefined : valuesOf(fields.slice(at - 2));
}

/** Joins the output in the events of `go test -json`, which may split a line and mix packages. */
function withoutEvents(text: string): string {
  const events = text.split('\n').flatMap((line) => {
    const event = line.startsWith('{') ? jsonObjectIn(line) : undefined;
    return event?.['Action'] === 'output' ? [event] : [];
  });
  if (events.length === 0) return text;
  return [...Map.groupBy(events, (event) => event['Package']).values()]
    .flatMap((group) => group.map((event) => String(event['Output'])))
    .join('');
}
