// Reads one sample of an exposition, as freely as Prometheus and promtool do: blanks and tabs
// between the parts, a comma after the last label, and names in quotes.

export interface Sample {
  /** Metric name with its suffix: '..._total', '..._bucket'. Without quotes. */
  readonly name: string;
  /** Labels as written, without braces and blanks: 'method="read",outcome="ok"', or ''. */
  readonly labels: string;
  /** The value as written, so that nothing is lost: '0.25', '1e+06', '+Inf', 'NaN'. */
  readonly value: string;
  /** The exemplar as written, such as '{trace_id="..."} 0.25 1796000000.1'. Undefined if there is none. */
  readonly exemplar: string | undefined;
}

const QUOTED = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const BARE_NAME = String.raw`[a-zA-Z_:][\w:]*`;
/** Source of a regular expression for the name of a metric or label. */
export const NAME = `(?:${BARE_NAME}|${QUOTED})`;
/** Pattern for a sample's value. It is matched in any letter case, as in Go: prom-client writes 'Nan' when it has no data. */
const NUMBER = String.raw`[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|inf(?:inity)?)|nan`;
const PLAIN_LABEL = `${BARE_NAME}=${QUOTED}`;

const IS_BARE = new RegExp(`^${BARE_NAME}$`);
/** Matches a name with labels in the form that nearly every library writes. These labels need no rewriting. */
const PLAIN_SERIES = new RegExp(String.raw`(${BARE_NAME})(?:\{(${PLAIN_LABEL}(?:,${PLAIN_LABEL})*)\}|(?= [^ \t{]))`, 'sy');
const OPENING = new RegExp(String.raw`(${BARE_NAME})?(?:[ \t]*(\{)[ \t]*|(?=[ \t+.-]))`, 'y');
/** Matches one item between the braces: a label, or the metric's name in quotes. */
const ITEM = new RegExp(String.raw`(${NAME})[ \t]*(?:=[ \t]*(${QUOTED})[ \t]*)?(?:,[ \t]*)?`, 'sy');
/** Matches the end of a sample line: value, optional timestamp and optional exemplar. */
const TAIL = new RegExp(String.raw`[ \t]*(${NUMBER})(?:[ \t]+(?:${NUMBER}))?(?:[ \t]+#[ \t]+(\{.*))?$`, 'isy');
const LABELS = new RegExp(`(${NAME})=(${QUOTED})`, 'gs');

/** Parses a trimmed line of metrics text. Returns undefined if the line is not a sample. */
export function parseSample(line: string): Sample | undefined {
  const series = plainSeries(line) ?? anySeries(line);
  if (series === undefined) return undefined;
  const [, value, exemplar] = matchAt(TAIL, line, series.end) ?? [];
  return value === undefined ? undefined : { name: series.name, labels: series.labels, value, exemplar };
}

interface WrittenSeries extends Pick<Sample, 'name' | 'labels'> {
  /** Position in the line after the labels. */
  readonly end: number;
}

function plainSeries(line: string): WrittenSeries | undefined {
  const [, name, labels = ''] = matchAt(PLAIN_SERIES, line, 0) ?? [];
  return name === undefined ? undefined : { name, labels, end: PLAIN_SERIES.lastIndex };
}

function anySeries(line: string): WrittenSeries | undefined {
  const opening = matchAt(OPENING, line, 0);
  if (opening === null) return undefined;
  let name = opening[1];
  let end = OPENING.lastIndex;
  const labels: string[] = [];
  if (opening[2] !== undefined) {
    while (line[end] !== '}') {
      const [, key, value] = matchAt(ITEM, line, end) ?? [];
      if (key === undefined) return undefined;
      end = ITEM.lastIndex;
      if (value !== undefined) labels.push(`${nameText(unquoted(key))}=${value}`);
      else if (name === undefined && key.startsWith('"')) name = unquoted(key);
      else return undefined;
    }
    end++;
  }
  return name === undefined ? undefined : { name, labels: labels.join(','), end };
}

function matchAt(pattern: RegExp, line: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(line);
}

/** Names and values of a sample's labels, without quotes and escapes. */
export function parseLabels(labels: string): [name: string, value: string][] {
  return [...labels.matchAll(LABELS)].map(([, name = '', value = '']) => [unquoted(name), unquoted(value)]);
}

/** The number that a sample's value stands for. */
export function numberOf(value: number | string): number {
  if (typeof value === 'number') return value;
  const number = Number(value);
  if (!Number.isNaN(number) || !/inf/i.test(value)) return number;
  return value.startsWith('-') ? -Infinity : Infinity;
}

/** Removes quotes, if there are any. An unknown escape keeps its backslash, as in Prometheus. */
export function unquoted(text: string): string {
  if (!text.startsWith('"')) return text;
  return text.slice(1, -1).replaceAll(/\\([\\"n])/g, (_, escaped: string) => (escaped === 'n' ? '\n' : escaped));
}

function quoted(text: string): string {
  return `"${text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')}"`;
}

/** The name of a metric or label, in quotes if it needs them. */
export function nameText(name: string): string {
  return IS_BARE.test(name) ? name : quoted(name);
}

export function labelText(name: string, value: string): string {
  return `${nameText(name)}=${quoted(value)}`;
}

/** Formats a series as 'name{labels}'. A name that needs quotes is written inside the braces. */
export function seriesText(name: string, labels: string): string {
  if (IS_BARE.test(name)) return labels === '' ? name : `${name}{${labels}}`;
  return `{${quoted(name)}${labels === '' ? '' : ','}${labels}}`;
}
