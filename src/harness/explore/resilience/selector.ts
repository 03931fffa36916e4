// Parses and matches the selectors of --only, --skip, --optional and --accept, such as 'db:silent' or 'cache=GET /price'.

import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { ScenarioError } from '../../options/options.ts';
import { type OperationId, listOperationNames } from './operations.ts';
import { type Row, rowWords, stopsOneMember } from './rows.ts';
import { BASIC_FAILURES } from './failures/registry.ts';

/** The word that selects `BASIC_FAILURES`. */
export const BASIC = 'basic';

export interface RowSelector {
  readonly text: string;
  readonly words: readonly string[];
  readonly operation: string | undefined;
}

/**
 * @param option name of the option, for messages
 * @param known the words that a selector may have
 * @throws ScenarioError for any other word
 */
export function parseSelector(given: string, option: string, known: readonly string[]): RowSelector {
  // Results quote a selector, so its text must not have the secrets of a URL.
  const text = given.replace(/(?<==.*\b[A-Z]+ )(\/|https?:).*/s, (url) => shownUrl(url));
  const [path = '', operation] = given.split(/=(.*)/s);
  const words = path.split(':').map((word) => word.trim());
  const unknown = words.find((word) => !known.includes(word));
  if (unknown === undefined) return { text, words, operation: operation?.trim() };
  throw new ScenarioError([`${option} '${text}': '${unknown}' is not one of ${known.join(', ')}${didYouMean(unknown, known)}`]);
}

/** Returns the words by which a selector can name a row. A deployment is also named by its service. */
export function namesOf(row: Row): string[] {
  const isBasic = BASIC_FAILURES.includes(row.failure);
  return [...(stopsOneMember(row.failure) && row.from !== row.to ? [row.to] : []), ...rowWords(row), ...(isBasic ? [BASIC] : [])];
}

/** Whether the selector's words occur among `words` in the same order. */
export function matchesWords(selector: RowSelector, words: readonly string[]): boolean {
  let next = 0;
  return selector.words.every((word) => (next = words.indexOf(word, next) + 1) > 0);
}

/** Whether the selector names no operation, or names this operation or its load. */
export function matchesOperation({ operation: wanted }: RowSelector, id: OperationId | undefined): boolean {
  return wanted === undefined || (id !== undefined && listOperationNames(id).includes(wanted));
}

export function isAmong(row: Row, selectors: readonly RowSelector[]): boolean {
  return selectors.some((selector) => matchesWords(selector, namesOf(row)));
}
