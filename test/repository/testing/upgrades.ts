// Finds what an upgrade takes from a user who has the result of a release, and runs the same job today.

import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { compareRuns } from '../../../src/harness/compare/recorded/compare.ts';
import { trendsOf } from '../../../src/harness/compare/trends/trends.ts';
import { trendName } from '../../../src/harness/result/documents/trends.ts';
import type { Run } from '../../../src/harness/result/schema.ts';
import { toComparisonDocument } from '../../../src/harness/result/documents/comparison-document.ts';

export function readStoredText(path: string): string {
  const bytes = readFileSync(path);
  return (path.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString();
}

/** Removes what depends on the speed of the machine, or on its git repository. The set-up of the run remains. */
function withoutMachine(run: Run, id: string): Run {
  const scenarios = run.scenarios.map((each) => ({ ...each, invalid: [], lateness: undefined }));
  return { ...run, id, environment: { ...run.environment, git: undefined, machineName: 'one' }, scenarios };
}

/** Returns the figures of the stored run that `compare` does not compare with today's, each with the reason. */
export function findUncompared(stored: Run, today: Run): string[] {
  const { measurements, onlyInBase, exit } = toComparisonDocument(
    compareRuns(withoutMachine(stored, 'stored'), withoutMachine(today, 'today')),
  );
  const incomparable = measurements.filter(({ verdict }) => verdict === 'incomparable');
  return [
    ...incomparable.map(({ name, metric, reason }) => `${name} ${metric}: ${reason}`),
    ...onlyInBase.map((name) => `${name}: only in the stored run`),
    ...(exit.code === 0 ? [] : [`exit code ${exit.code}: ${exit.reasons.join('; ')}`]),
  ];
}

/** Returns the series of `history` that the stored run has a point in, and that today's run does not continue. */
export function findEndedSeries(stored: Run, today: Run): string[] {
  const { series } = trendsOf([withoutMachine(stored, 'stored'), withoutMachine(today, 'today')], { refused: [] });
  return series.filter(({ points }) => points.every(({ id }) => id === 'stored')).map(trendName);
}
