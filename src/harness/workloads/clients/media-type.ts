// The request option `expectType`.

import { fit, plain } from '../../../runtime/plain-text.ts';
import type { Hop } from './hop.ts';

export const UNEXPECTED_MEDIA_TYPE = 'UNEXPECTED_MEDIA_TYPE';

/** Returns a message if a successful response has a body of none of the expected types. */
export function findMediaTypeProblem(
  expected: string | readonly string[],
  { status, headers, body }: Pick<Hop, 'status' | 'headers' | 'body'>,
): string | undefined {
  if (body.length === 0 || status >= 300) return undefined;
  const actual = withoutParameters(String(headers['content-type'] ?? ''));
  const types = [expected].flat().map(withoutParameters);
  if (types.some((type) => matches(type, actual))) return undefined;
  return `expected ${types.join(' or ')}, but the response has ${fit(plain(actual), 80) || 'no Content-Type'}`;
}

function withoutParameters(type: string): string {
  return type
    .replace(/[;,].*/s, '')
    .trim()
    .toLowerCase();
}

function matches(expected: string, actual: string): boolean {
  if (expected.endsWith('/*')) return expected === '*/*' || actual.startsWith(expected.slice(0, -1));
  return toSyntax(expected) === toSyntax(actual);
}

/** Returns 'json' for both application/json and application/hal+json, which servers use for each other. */
function toSyntax(type: string): string {
  return /(?:\/|(?<!xhtml)\+)(json|xml)$/.exec(type)?.[1] ?? type;
}
