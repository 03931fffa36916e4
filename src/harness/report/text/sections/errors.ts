// The errors of a scenario, by load, code and phase.

import { formatCount } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { caughtFailureRows, type FailureRow, failureRows, phasesOfFailures } from '../figures/failures.ts';
import { operationNoun } from '../figures/figure-row.ts';
import { type Row, type Section, type Table, numberColumn, paragraph, section, textColumn } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { labelLoad } from '../load-labels.ts';

/** Labels that say whether an operation with this outcome was applied. A read that timed out is a `fail`, but the server may have run it. */
const CERTAINTY = { ok: 'ok, applied', fail: 'fail', info: 'info, maybe applied' };

/** @param maxCodes the number of error codes that are listed for each load */
export function errorSection(scenario: ScenarioResult, maxCodes = Infinity): Section {
  const title = operationNoun(scenario) === 'iteration' ? 'failed iterations' : 'errors';
  return section(title, [errorTable(failureRows(scenario), scenario, maxCodes)]);
}

/** @param maxCodes the number of error codes that are listed for each load */
export function caughtErrorSection(scenario: ScenarioResult, maxCodes: number): Section {
  return section('errors that did not fail their iteration', [errorTable(caughtFailureRows(scenario), scenario, maxCodes)]);
}

function errorTable(failures: readonly FailureRow[], scenario: ScenarioResult, maxCodes: number): Table {
  const ofLoads = [...Map.groupBy(failures, ({ load }) => load).values()];
  const shown = ofLoads.flatMap((own) => own.slice(0, maxCodes));
  const others = sum(
    ofLoads.flatMap((own) => own.slice(maxCodes)),
    ({ count }) => count,
  );
  const phases = phasesOfFailures(shown);
  const rows = shown.map(({ load, code, outcome, count, phases: counts, sample = '', stack }, at): Row => ({
    cells: [
      load === shown[at - 1]?.load ? '' : quote(labelLoad(load, scenario)),
      quote(code),
      { text: CERTAINTY[outcome], tone: outcome === 'info' ? 'doubtful' : 'faint' },
      formatCount(count),
      ...phases.map((phase) => formatCount(counts.get(phase) ?? 0)),
    ],
    below: [
      paragraph(quote(sample), { indent: 8, tone: 'faint' }),
      { kind: 'verbatim', only: 'page', label: 'where it was thrown', lines: stack?.split('\n') ?? [], isFolded: true },
    ],
  }));
  const columns = [...['load', 'code', 'outcome'].map(textColumn), ...['all', ...phases].map(numberColumn)];
  const caption = others === 0 ? '' : `and ${formatCount(others)} errors with rarer codes, which run.json and the page list`;
  return { kind: 'table', indent: 4, elasticColumn: 1, columns, rows, caption };
}
