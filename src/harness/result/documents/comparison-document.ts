// Gives the rows of a comparison the fields and the words of results/comparison.schema.json.

import type { Comparison, ComparisonDocument } from './comparison.ts';
import type { RecordedCostRow, RecordedCountRow, RecordedTimeRow, SurveyRow } from './recorded-rows.ts';

type Stored<List extends keyof Comparison> = Extract<ComparisonDocument[List], unknown[]>[number];

const TIME_WORDS = { slower: 'slower', faster: 'faster', undecided: 'inconclusive', same: 'same' } as const;
const COUNT_WORDS = { slower: 'more', faster: 'fewer', undecided: 'same', same: 'same' } as const;
const COST_WORDS = { slower: 'worse', faster: 'better', undecided: 'no clear change', same: 'no clear change' } as const;

export function toComparisonDocument({ requests, survey, cluster, ...comparison }: Comparison): ComparisonDocument {
  return {
    ...comparison,
    measurements: comparison.measurements.map(storeTime),
    ...(requests && { requests: requests.map(storeCount) }),
    ...(survey && { survey: survey.map(storeSurveyTime) }),
    ...(cluster && { cluster: cluster.map(storeCost) }),
  };
}

function storeTime(row: RecordedTimeRow): Stored<'measurements'> {
  const { type: _type, part: _part, figure: _figure, isTotal: _isTotal, experiment, stored, isIncomparable, ...fields } = row;
  return { name: experiment, ...stored, ...fields, verdict: isIncomparable === true ? 'incomparable' : TIME_WORDS[row.verdict] };
}

function storeCount(row: RecordedCountRow): Stored<'requests'> {
  const { experiment, stored, figure, base, head, hasMoved, reason, causes } = row;
  const verdict = hasMoved === true ? 'changed' : COUNT_WORDS[row.verdict];
  return { scenario: experiment, ...stored, quantity: figure, base, head, verdict, reason, causes };
}

function storeSurveyTime({ experiment, load, part, figure, base, head, verdict }: SurveyRow): Stored<'survey'> {
  return { scenario: experiment, load, row: part, figure, base, head, verdict: TIME_WORDS[verdict] };
}

function storeCost({ type: _type, experiment, part, figure, verdict, reason, ...fields }: RecordedCostRow): Stored<'cluster'> {
  return { scenario: experiment, account: part, name: figure, ...fields, verdict: COST_WORDS[verdict], doubt: reason };
}
