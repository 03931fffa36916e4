import { expect, test } from 'vitest';
import { type Outcome, type Table, unnamedColumn } from '../../text/layout/block.ts';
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

test('a column without a heading on the screen is left out if all its cells are empty', () => {
  const columns = ['name', 'figure', 'verdict'].map(unnamedColumn);
  const listHeads = (figure: string) => {
    const table: Table = { kind: 'table', columns, rows: [{ cells: ['parse', figure, 'slower'] }] };
    const { text } = markup`${blockTable('Changes', table, { chartColumn: { at: 2, head: 'bars', charts: ['#'] } })}`;
    return text.match(/(?<=<t[hd] [^>]*>)[^<]*/g);
  };
  expect(listHeads('')).toEqual(['name', 'bars', 'verdict', 'parse', '#', 'slower']);
  expect(listHeads('p99')).toEqual(['name', 'figure', 'bars', 'verdict', 'parse', 'p99', '#', 'slower']);
});

test.each([
  ['❌', 'outcome bad'],
  ['❔', 'outcome doubtful'],
] as const)('the banner of a gate with %s has the classes "%s"', (emoji, classes) => {
  const outcome: Outcome = { kind: 'outcome', symbol: '✗', tone: 'bad', emoji, words: '', exitCode: 1 };
  expect(outcomeBanner(outcome, undefined).text).toContain(classes);
});
