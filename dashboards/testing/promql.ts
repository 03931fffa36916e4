// Finds the metrics in a PromQL query. Knows only as much of the language as our tests need.

/** Keywords that are not followed by parentheses like functions. */
const KEYWORDS = new Set([
  'and',
  'or',
  'unless',
  'on',
  'ignoring',
  'by',
  'without',
  'group_left',
  'group_right',
  'bool',
  'offset',
  'inf',
  'nan',
]);

/** Returns the names of the selected series, in order of appearance. */
export function selectedMetrics(query: string): string[] {
  const bare = query
    .replaceAll(/\$\{\w+\}|\$__interval/g, '1')
    .replaceAll(/"(?:[^"\\]|\\.)*"/g, '""')
    .replaceAll(/\{[^}]*\}/g, ' ')
    .replaceAll(/\[[^\]]*\]/g, ' ')
    // Lists of labels contain no metrics.
    .replaceAll(/\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)/g, ' ');
  const names = [...bare.matchAll(/(?<![\w:.])([a-zA-Z_:][\w:]*)\s*(\()?/g)]
    .filter(([, name = '', call]) => call === undefined && !KEYWORDS.has(name.toLowerCase()))
    .map(([, name = '']) => name);
  return [...new Set(names)];
}

/** Returns a series' name in the catalogue. The parts of a histogram have the histogram's name. */
export function catalogueName(series: string, isHistogram: (name: string) => boolean): string {
  const stem = series.replace(/_(?:bucket|sum|count)$/, '');
  return isHistogram(stem) ? stem : series;
}
