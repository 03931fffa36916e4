// Reads from a request its route, its idempotency key, and whether it writes.

import type { RequestHead } from '../protocols/http-labels.ts';
import { maskPathValues } from '../../../telemetry/path-values.ts';

const MAX_ROUTE_LENGTH = 200;

/** Headers that carry an idempotency key, the most telling first. A conditional request is safe to repeat too. */
const KEY_HEADERS = [/idempoten|dedup/, /client-?token|request-?token/, /^if-(?:none-)?match$/, /request-?id$/];
const KEY_FIELD = /(?:idempoten\w*|dedup\w*|request[_-]?(?:id|token)|client[_-]?token|nonce)(?:[_-](?:key|id))?["']?\s*[:=>]/i;

/** RFC 9110, section 9.2.2, with the safe methods of WebDAV and the method QUERY. */
const IDEMPOTENT_METHODS = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE', 'QUERY', 'PROPFIND', 'REPORT', 'SEARCH']);
const READ_VERBS = new Set(
  (
    'get list search msearch mget query find lookup fetch read count check validate verify describe watch range quote ' +
    'estimate calculate preview suggest introspect predict resolve'
  ).split(' '),
);

export function requestPath({ target }: RequestHead): string {
  return target.replace(/^\w+:\/\/[^/]*/, '').replace(/[?#].*/s, '');
}

/** Returns the method and the path, with `{id}` for each segment that may be a value. */
export function describeRoute(head: RequestHead): string {
  const path = requestPath(head);
  const route = `${head.method} ${head.protocol === 'grpc' ? path : maskPathValues(path, 'possible')}`;
  return route.length > MAX_ROUTE_LENGTH ? `${route.slice(0, MAX_ROUTE_LENGTH - 1)}*` : route;
}

/** Returns the idempotency key of a header. A key in the query or the body is returned with all the text around it. */
export function findIdempotencyKey({ target, headers }: RequestHead, body: string): string | undefined {
  const [telling, ...others] = KEY_HEADERS.map((pattern) => headers.find(({ name }) => pattern.test(name))?.value);
  const text = `${target}\n${body}`;
  return telling ?? (KEY_FIELD.test(text) ? text : others.find((value) => value !== undefined));
}

/**
 * Whether a repeat of the request may have its effect twice. That is not so for an idempotent method, for a GraphQL query, and
 * for a POST whose last segment begins with a verb of reading, such as /products/_search or /shop.Stock/GetLevel.
 */
export function isWrite(head: RequestHead, body: string): boolean {
  if (IDEMPOTENT_METHODS.has(head.method)) return false;
  if (/"query"\s*:\s*"(?:\s|\\n)*(?:query\b|\{)/.test(body)) return false;
  return !isReadByName(`${head.method} ${requestPath(head)}`);
}

/** Whether only the verb in its path says that a request changes nothing. @param route such as 'POST /products/_search' */
export function isReadByName(route: string): boolean {
  const [method = '', path = ''] = route.split(' ');
  if (IDEMPOTENT_METHODS.has(method)) return false;
  const name = path.split(/[/:]/).findLast(Boolean) ?? '';
  const [, verb = ''] = /^_?(?:[Bb]atch[_-]?)?([A-Za-z][a-z]*)/.exec(name) ?? [];
  return READ_VERBS.has(verb.toLowerCase()) && !/OrCreate|And[A-Z]|[_-](?:and|or|out|in)\b|^Check(?:Out|In)/.test(name);
}
