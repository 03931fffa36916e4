// Finds the errors that GraphQL servers report with the status 200.

import { attempt } from '../../../runtime/attempt.ts';
import { findOperationName } from '../../result/routes/find-operation.ts';

export const GRAPHQL_ERROR = 'GRAPHQL_ERROR';

export const GRAPHQL_HINT =
  'a response had GraphQL errors, and counted as a success. Give the request graphql: true to fail it, or graphql: false to accept it';
const NOT_JSON = 'the response is not a JSON object';

/** Whether a request looks like GraphQL, and its response has errors. Most other responses are ruled out without parsing. */
export function hasUnjudgedErrors(url: URL, json: unknown, body: Buffer): boolean {
  const isGraphql = /graphql|\bgql\b/i.test(url.pathname) || (json !== undefined && findOperationName(json) !== undefined);
  if (!isGraphql || !body.includes('"errors"')) return false;
  const error = findGraphqlError(body.toString());
  return error !== undefined && error !== NOT_JSON;
}

/** Returns the first error of a response or of a batch of responses. Undefined if there is none. */
export function findGraphqlError(body: string): string | undefined {
  const json = attempt((): unknown => JSON.parse(body));
  if (typeof json !== 'object' || json === null) return NOT_JSON;
  const [first] = [json].flat().flatMap((each) => (each as { readonly errors?: unknown } | null)?.errors ?? []) as unknown[];
  if (first === undefined) return undefined;
  const message = typeof first === 'object' && first !== null && 'message' in first ? first.message : first;
  return typeof message === 'string' ? message : JSON.stringify(first);
}
