import { expect, test } from 'vitest';
import { type Outcome, unnamedColumn } from '../../text/layout/block.ts';
import { quoteLink } from '../../text/layout/phrase.ts';
import { markup } from './markup.ts';
import { blockTable, outcomeBanner } from './page-renderer.ts';

test('rows share a footnote, and the texts of their cells cannot become markup', () => {
  const harm = '"><img>';
  const cell = { text: quoteLink(harm, `#${harm}`), tooltip: harm, aside: harm };
  const row = { cells: [cell], note: { name: 'a', text: 'cut short' }, details: ['a cause'] };
  const { text } = markup`${blockTable('Changes', { kind: 'table', columns: [unnamedColumn('name')], rows: [row, row] })}`;
  expect(text.match(/<sup>1<\/sup>|a cause|cut short/g)).toEqual([
    '<sup>1</sup>',
    'a cause',
    '<sup>1</sup>',
    'a cause',
    'cut short',
  ]);
  expect(text).toMatch(/>name<\/th>[^]*<a href="#/);
  expect(text).not.toContain('<img');
});

test.each([
  ['❌', 'outcome bad'],
  ['❔', 'outcome doubtful'],
] as const)('the banner of a gate with %s has the classes "%s"', (emoji, classes) => {
  const outcome: Outcome = { kind: 'outcome', symbol: '✗', tone: 'bad', emoji, words: '', exitCode: 1 };
  expect(outcomeBanner(outcome, undefined).text).toContain(classes);
});
