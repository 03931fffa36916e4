// Turns Stryker's JSON report into a score and a list of survivors.

import { type Mutant, mutantKey, type Position } from './mutants.ts';

type ReportedMutant = Omit<Mutant, 'fileName'> & { readonly status: string };

export interface MutationReport {
  readonly files: Readonly<Record<string, { readonly source: string; readonly mutants: readonly ReportedMutant[] }>>;
}

export interface Score {
  readonly mutants: number;
  /** Mutants that failed a test, hung, or broke the loading of a test file. */
  readonly killed: number;
  readonly timeouts: number;
  /** One line for each mutant that was not killed. */
  readonly survivors: readonly string[];
}

const MAX_CODE_LENGTH = 90;

function shorten(code: string): string {
  const line = code.replaceAll(/\s+/g, ' ');
  return line.length > MAX_CODE_LENGTH ? `${line.slice(0, MAX_CODE_LENGTH)}...` : line;
}

function formatSurvivor(path: string, source: string, { location: { start, end }, replacement, status }: ReportedMutant): string {
  const lines = source.split('\n').slice(start.line - 1, end.line);
  const original = [...lines.slice(0, -1), lines.at(-1)?.slice(0, end.column - 1)].join('\n').slice(start.column - 1);
  const note = status === 'NoCoverage' ? ' (no test runs it)' : '';
  return `${path}:${start.line}:${start.column}${note}  ${shorten(original)}  ->  ${shorten(replacement)}`;
}

function isInSample(fileName: string, mutant: ReportedMutant, keys: ReadonlySet<string>): boolean {
  const fromZero = ({ line, column }: Position): Position => ({ line: line - 1, column: column - 1 });
  const { start, end } = mutant.location;
  return keys.has(mutantKey({ ...mutant, fileName, location: { start: fromZero(start), end: fromZero(end) } }));
}

export function computeScore({ files }: MutationReport, sample: readonly Mutant[]): Score {
  const keys = new Set(sample.map(mutantKey));
  const all = Object.entries(files).flatMap(([path, { source, mutants }]) =>
    mutants
      .filter((mutant) => isInSample(path, mutant, keys))
      .toSorted((a, b) => a.location.start.line - b.location.start.line)
      .map((mutant) => ({ path, source, mutant })),
  );
  const withStatus = (...statuses: string[]): typeof all => all.filter(({ mutant }) => statuses.includes(mutant.status));
  const survivors = withStatus('Survived', 'NoCoverage').map(({ path, source, mutant }) => formatSurvivor(path, source, mutant));
  const killed = withStatus('Killed', 'Timeout', 'RuntimeError').length;
  return { mutants: killed + survivors.length, killed, timeouts: withStatus('Timeout').length, survivors };
}
