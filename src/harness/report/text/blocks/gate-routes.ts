// Lists the routes that only one commit of a gate has.

import { formatBytes, formatLatency, plural } from '../../../../runtime/numbers.ts';
import type { GateCause } from '../../../result/documents/causes.ts';
import type { AddedRoute, GatedScenario } from '../../../result/documents/gate.ts';
import { nameCause } from '../comparison/change.ts';
import { type Paragraph, paragraph } from '../layout/block.ts';
import { type Phrase, phrase, quote, series } from '../layout/phrase.ts';

const COUNT_TEXTS: Readonly<Record<AddedRoute['counts'][number]['quantity'], (count: number) => string>> = {
  statements: (count) => plural(count, 'query', 'queries'),
  calls: (count) => plural(count, 'call'),
  rows: (count) => plural(count, 'row'),
  'response bytes': (count) => `a response of ${formatBytes(count)}`,
};

export function routeRemarks({ addedRoutes = [], removedRoutes = [] }: GatedScenario): Paragraph[] {
  return [
    ...addedRoutes.flatMap(describeAdded),
    paragraph(series(removedRoutes.map(({ name }) => quote(name))), { label: 'removed routes' }),
  ];
}

function describeAdded({ name, counts, findings }: AddedRoute): Paragraph[] {
  const costs = counts.map(({ quantity, median }) => COUNT_TEXTS[quantity](median)).join(', ') || 'not counted';
  return [
    paragraph(phrase`${quote(name)}: ${costs}`, { label: 'new route' }),
    ...findings.map((each) => paragraph(phrase`${quote(name)} ${describeFinding(each)}`, { label: 'finding', tone: 'doubtful' })),
  ];
}

function describeFinding(cause: GateCause): Phrase {
  const { unit, head } = cause;
  if (unit === 'calls')
    return phrase`repeats ${nameCause(cause)} up to ${plural(head, 'time')}. This looks like an N+1: fetch all items at once.`;
  if (unit === 'rows') return phrase`reads ${plural(head, 'row')} with ${nameCause(cause)}.`;
  return phrase`waits ${formatLatency(head)} for ${nameCause(cause)}.`;
}
