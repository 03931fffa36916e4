import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type LabelledRecord, openMetricsOf } from '../../observe/metrics/openmetrics.ts';
import { readMetricsRecord } from '../../observe/metrics/record.ts';
import { ResultError } from '../../result/storage/error.ts';
import { resultFamilies } from '../../observe/stack/result-metrics.ts';
import { showResult } from '../text/verdict/shown-result.ts';
import { html } from './html.ts';
import type { Reporter } from './reporter.ts';

/** Approximate number of characters per write. */
const PIECE = 1 << 16;

/** Reporter that exports the recorded metrics of all scenarios as OpenMetrics text, labelled with scenario, run and commit. */
export const openMetrics: Reporter = {
  name: 'openmetrics',
  makes: 'the record of metrics',
  defaultFile: 'openmetrics.txt',
  async render(run, { resultPath }) {
    const folder = dirname(resultPath);
    const commit = run.environment.git?.commit;
    const records: LabelledRecord[] = [];
    for (const scenario of run.scenarios) {
      const { name, metricsFile } = scenario;
      if (metricsFile === undefined) continue;
      const labels = { scenario: name, run: run.id, ...(commit !== undefined && { commit }) };
      const file = join(folder, metricsFile);
      if (!existsSync(file))
        throw new ResultError('missing', `${file} does not exist: the metrics of this run were not kept with it`);
      const shown = showResult(run, scenario, join(folder, html.defaultFile));
      records.push({ record: await readMetricsRecord(file), labels, result: (period) => resultFamilies(shown, period) });
    }
    if (records.length === 0) throw new ResultError('missing', `no metrics were recorded in ${folder}: run its scenarios again`);
    return inPieces(openMetricsOf(records));
  },
};

function* inPieces(lines: Iterable<string>): Generator<string> {
  let piece = '';
  for (const line of lines) {
    piece += line;
    if (piece.length < PIECE) continue;
    yield piece;
    piece = '';
  }
  if (piece !== '') yield piece;
}
