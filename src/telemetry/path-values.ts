// Decides by its form whether a segment of a path is a value. All names of requests and calls rest on this one scale.

import { findPathTokens } from '../runtime/path-tokens.ts';
import { looksRandom, looksUnusual } from '../runtime/random-text.ts';

/**
 * How sure it is that a segment is a value. A reader chooses the level by what a mistake would cost. The load's routes lose only
 * 'certain' values, because two routes in one row can hide a regression. Calls between services lose 'likely' ones too, because
 * nobody can name them by hand. A test suite's routes also lose 'invented' ones, because a random name differs in each run, and the
 * gate could never compare its route. Names that are stored without a comparison of paths lose every 'possible' one.
 */
export type Certainty = 'certain' | 'likely' | 'invented' | 'possible';

/** Matches numbers, UUIDs, hashes and e-mail addresses. */
const ID = /^\d+$|^(?=(?:\D*\d){3}).{8}|@|%40/s;
/** A segment of this length is a title or a token, unless it is an identifier. */
export const LONG_SEGMENT = 32;
/** Matches names from source code, such as 'export_monthly_sales.json' and 'exportMonthlySales'. */
const IDENTIFIER = /^(?=.{0,80}$)[a-z]{1,20}(?:[_.A-Z][a-z]{1,20})+$/;
/** A shorter token has digits, and so matches `ID`. */
const MIN_TOKEN_LETTERS = 16;
/** Matches numbered names, and encoded or hidden text, but not 'v2' or 'oauth2'. */
const NUMBERED = /^\d|\d\d|[-_:.]\d|[%=]|\*{3}|\d.*[a-z].*\d/i;
/** Matches letters of both cases that do not begin like a word, as 'qDxFH' but not 'getHTML'. */
const MIXED_CASE = /^(?![A-Za-z][a-z]{2})(?=.*[a-z])(?=.+[A-Z])[A-Za-z\d]+$/;
const PLAIN_NAME = /^(?:[a-z_.:-]*|[A-Za-z_.:-]{0,19}|[a-z]{1,12}\d|v\d[a-z]{4,5})$/;
/** Matches five characters with a digit, and hexadecimal numbers without one. */
const SHORT_TOKEN = /^(?=.*\d).{5}|^[a-f]{6,}$/i;
const SLUG = /^[a-z\d]+(?:[-_][a-z\d]+)+$/i;
/** An API names its operations like slugs at these places, as in /api/create-order. */
const OPERATIONS_PLACE = /(?:^|\/(?:api|rpc|internal|admin|actions|v\d\w*))$/i;

/** Whether a segment is a value with at least this certainty. */
export function isPathValue(segment: string, certainty: Certainty): boolean {
  if (ID.test(segment)) return true;
  if (segment.length >= LONG_SEGMENT && !IDENTIFIER.test(segment)) return true;
  if (segment.length >= MIN_TOKEN_LETTERS && findPathTokens(`/${segment}`).length > 0) return true;
  if (certainty === 'certain') return false;
  if (NUMBERED.test(segment)) return true;
  if (certainty === 'likely') return false;
  if (looksRandom(segment)) return true;
  if (certainty === 'invented') return MIXED_CASE.test(segment) && looksUnusual(segment);
  return !(PLAIN_NAME.test(segment) || IDENTIFIER.test(segment));
}

/** Replaces the values in a path without a query, as in '/orders/{id}/items'. */
export function maskPathValues(path: string, certainty: Certainty, placeholder = '{id}'): string {
  return path.replaceAll(/[^/]+/g, (segment) => (isPathValue(segment, certainty) ? placeholder : segment));
}

/** Whether a segment may be one of the few tokens that have hardly any digits. Only values in the same place can confirm that. */
export function mayBeToken(segment: string): boolean {
  const isFileName = segment.includes('.');
  return !isFileName && (looksUnusual(segment) || SHORT_TOKEN.test(segment));
}

/** Whether a segment has the form of 'red-mug'. So has 'sign-in': only other paths can show that a slug is a value. */
export function isSlug(segment: string): boolean {
  return SLUG.test(segment);
}

/** @param prefix the path before a segment, such as '/items' */
export function mayPrecedeSlugs(prefix: string): boolean {
  return !OPERATIONS_PLACE.test(prefix);
}
