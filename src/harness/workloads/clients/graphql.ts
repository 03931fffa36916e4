// Finds the errors that GraphQL servers report with the status 200.

import { tryParseJson } from '../../../runtime/attempt.ts';
import { peek } from '../../../runtime/peek.ts';
import { findOperationName, MAX_BODY_BYTES } from '../../result/routes/find-operation.ts';

export const GRAPHQL_ERROR = 'GRAPHQL_ERROR';

export const GRAPHQL_HINT =
  'a response had GraphQL errors beside its data, and counted as a success. Give the request graphql: true to fail it, or graphql: false to accept it';
const GRAPHQL_PATH = /^[^?]*(?:graphql|\bgql\b)/i;
const NOT_JSON = 'the response is not a JSON object';
/** With this error, a server asks the client for the text of a query whose hash it does not know yet. */
export const ASKS_FOR_QUERY = 'PersistedQueryNotFound';
/** A search for bytes is faster than one for a text, which Node must encode first. */
const QUERY_KEY = Buffer.from('"query"');
const NAME_KEY = Buffer.from('"operationName"');

/** @param path includes the query */
export function isGraphqlRequest(path: string, body: Buffer | undefined): boolean {
  if (GRAPHQL_PATH.test(path)) return true;
  // The searches come before any parsing, because every request that a function makes is asked.
  if (body === undefined)
    return path.includes('query=') && isCall(Object.fromEntries(new URLSearchParams(path.slice(path.indexOf('?')))));
  if (body.length > MAX_BODY_BYTES) return false;
  return (body.includes(QUERY_KEY) || body.includes(NAME_KEY)) && isCall(tryParseJson(body.toString()));
}

function isCall(fields: unknown): boolean {
  return findOperationName(fields) !== undefined;
}

/** Whether a body may have errors. It rules out most responses without parsing them. */
export function mentionsErrors(body: Buffer): boolean {
  return body.includes('"errors"');
}

/** Returns the first error of a response or of a batch of responses. Undefined if there is none. */
export function findGraphqlError(body: string): string | undefined {
  const json = tryParseJson(body);
  return typeof json !== 'object' || json === null ? NOT_JSON : findFirstError([json].flat());
}

/** Whether a response has errors, with or without data. */
export function hasGraphqlErrors(body: string): boolean {
  return findFirstError([tryParseJson(body)].flat()) !== undefined;
}

/**
 * Like `findGraphqlError`, but only for a response without any data. An error in one field leaves the others valid (GraphQL
 * specification, "Response"), and sound servers report a field that the user may not see in that way.
 */
export function findGraphqlFailure(body: string): string | undefined {
  const lacksData = (response: unknown): boolean => Object.values(peek(response, 'data') ?? {}).every((field) => field === null);
  return findFirstError([tryParseJson(body)].flat().filter(lacksData));
}

function findFirstError(responses: readonly unknown[]): string | undefined {
  const [first] = responses.flatMap((each): unknown => peek(each, 'errors') ?? []);
  if (first === undefined) return undefined;
  const message = peek(first, 'message') ?? first;
  return typeof message === 'string' ? message : JSON.stringify(first);
}
