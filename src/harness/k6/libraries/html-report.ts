// A local equivalent of the HTML reporter for k6. It is a plain page, because every run also writes a page of its own.

import { escapeMarkup } from '../../../runtime/escape-markup.ts';
import type { Exports } from '../loading/instances.ts';
import { checksOf, formatValues, fullNameOf, metricsOf, type SummaryData, thresholdsOf } from './summary-values.ts';

const STYLE =
  'body{font:16px system-ui;margin:2rem}table{border-collapse:collapse}th,td{border-bottom:1px solid #ccc;padding:.3rem .8rem;text-align:left}';

function section(title: string, columns: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const row = (tag: string, cells: readonly (string | number)[]): string =>
    `<tr>${cells.map((cell) => `<${tag}>${escapeMarkup(String(cell))}</${tag}>`).join('')}</tr>`;
  return rows.length === 0
    ? ''
    : `<h2>${title}</h2>\n<table>\n${[row('th', columns), ...rows.map((cells) => row('td', cells))].join('\n')}\n</table>\n`;
}

function htmlReport(data: SummaryData, { title = 'Load test' }: { readonly title?: string } = {}): string {
  return [
    `<!doctype html>\n<html lang="en">\n<meta charset="utf-8">\n<title>${escapeMarkup(title)}</title>\n<style>${STYLE}</style>\n<h1>${escapeMarkup(title)}</h1>\n`,
    section(
      'Thresholds',
      ['metric', 'threshold', 'result'],
      thresholdsOf(data).map(({ metric, threshold, ok }) => [metric, threshold, ok ? 'passed' : 'failed']),
    ),
    section(
      'Checks',
      ['check', 'passed', 'failed'],
      checksOf(data.root_group).map((check) => [fullNameOf(check), check.passes, check.fails]),
    ),
    section(
      'Metrics',
      ['metric', 'values'],
      metricsOf(data).map(([name, metric]) => [name, formatValues(metric)]),
    ),
    '</html>\n',
  ].join('');
}

export function htmlReporter(): Exports {
  return { htmlReport };
}
