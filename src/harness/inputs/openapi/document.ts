// Reads an OpenAPI or Swagger document from a file or a URL, within limits.

import { createReadStream } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { unescape } from 'node:querystring';
import { Readable } from 'node:stream';
import { Composer, Lexer, LineCounter, Parser } from 'yaml';
import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { fit, plain } from '../../../runtime/plain-text.ts';
import { RAISE_STEP_TIMEOUT, raisedTimeoutMs } from '../../../runtime/step-timeout.ts';
import { decodeSavedText, withLineFeeds } from '../../../runtime/saved-text.ts';
import { UsageError } from '../../../runtime/exit-code.ts';

const MAX_BYTES = 32 << 20;
/** YAML has a lower limit, because it is parsed about a hundred times more slowly than JSON. */
const MAX_YAML_LENGTH = 8 << 20;
const MAX_DEPTH = 100;
const MAX_VALUES = 2_000_000;
const MAX_ALIASES = 10_000;
const MAX_REDIRECTS = 5;
/** A large application generates its document at the first request. */
const TIMEOUT_MS = 120_000;
const TOO_DEEP = `it is nested more than ${MAX_DEPTH} levels deep; remove the deeply nested schemas or examples`;

export type DocumentHeaders = Readonly<Record<string, string>>;

export type JsonObject = Readonly<Record<string, unknown>>;

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

// Real documents often break the specification in places that we do not need, so a part of the wrong type counts as missing.
export const asObject = (value: unknown): JsonObject => (isObject(value) ? value : {});
export const asList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const asText = (value: unknown): string => (typeof value === 'string' ? value : '');

/** Returns the URL of a document, or undefined if `place` is a path. */
export function parseDocumentUrl(place: string): URL | undefined {
  return /^https?:\/\//i.test(place) ? (URL.parse(place) ?? undefined) : undefined;
}

/** @param place a path or an HTTP URL @throws UsageError */
export async function readDocument(place: string, headers?: DocumentHeaders): Promise<JsonObject> {
  const url = parseDocumentUrl(place);
  try {
    return parseDocument(await readText(url ?? place, createBudget(), headers));
  } catch (error) {
    // The message of fetch is always 'fetch failed'. The credentials and the query of a URL may be secret.
    const reason = errorMessage(error instanceof TypeError ? (error.cause ?? error) : error);
    const advice = error instanceof Error && error.name === 'TimeoutError' ? `. ${RAISE_STEP_TIMEOUT}` : '';
    throw new UsageError(
      `cannot read ${url === undefined ? place : shownUrl(url.origin + url.pathname)}: ${fit(plain(reason), 300)}${advice}`,
    );
  }
}

/** The remaining budget. The files that a document refers to share one budget. */
export interface ReadBudget {
  bytes: number;
  values: number;
}

export function createBudget(): ReadBudget {
  return { bytes: MAX_BYTES, values: MAX_VALUES };
}

/** @param place a path or an HTTP URL */
export async function readText(place: string | URL, budget: ReadBudget, headers?: DocumentHeaders): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of typeof place === 'string'
    ? (createReadStream(place) as AsyncIterable<Buffer>)
    : await download(place, headers)) {
    budget.bytes -= chunk.length;
    if (budget.bytes < 0) throw new Error(`it is larger than ${MAX_BYTES >> 20} MiB; remove the paths that you do not need`);
    chunks.push(chunk);
  }
  return decodeSavedText(Buffer.concat(chunks));
}

/** Like `fetch` without redirects, but it can send a Host header, by which a proxy chooses the service. */
async function fetchWithHost(url: string, options: { headers: DocumentHeaders; signal: AbortSignal }): Promise<Response> {
  const { get } = await (url.startsWith('https:') ? import('node:https') : import('node:http'));
  const message = await new Promise<IncomingMessage>((resolve, reject) => void get(url, options, resolve).on('error', reject));
  const {
    statusCode: status = 0,
    headers: { location },
  } = message;
  return new Response(Readable.toWeb(message) as ReadableStream, { status, headers: location === undefined ? {} : { location } });
}

async function download(start: URL, given: DocumentHeaders = {}): Promise<AsyncIterable<Uint8Array> | []> {
  const login = `${unescape(start.username)}:${unescape(start.password)}`;
  const headers = {
    accept: 'application/json, application/yaml, */*;q=0.5',
    ...(login !== ':' && { authorization: `Basic ${Buffer.from(login).toString('base64')}` }),
    ...given,
  };
  const send = Object.keys(given).some((name) => name.toLowerCase() === 'host') ? fetchWithHost : fetch;
  const signal = AbortSignal.timeout(Math.ceil(raisedTimeoutMs(TIMEOUT_MS)));
  const options = { headers, signal, redirect: 'manual' } as const;
  let url = start;
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
    const response = await send(url.origin + url.pathname + url.search, options);
    if (response.ok) return response.body ?? [];
    await response.body?.cancel();
    const location = response.headers.get('location');
    if (location === null)
      throw new Error(
        `the server responded with HTTP ${response.status}; check the URL, or save the document and name that file`,
      );
    url = new URL(location, url);
    if (url.origin !== start.origin)
      throw new Error(`it redirects to another server; to read from there, name ${shownUrl(url.origin + url.pathname)}`);
  }
  throw new Error(`it redirects more than ${MAX_REDIRECTS} times; save the document, and name that file`);
}

/** Parses JSON or YAML. @throws Error that says why the text is not a document of a known version */
export function parseDocument(text: string): JsonObject {
  if (/^\s*</.test(text)) throw new Error('it is HTML or XML; name the JSON or YAML document, such as /openapi.json');
  const document = asObject(parseData(text, createBudget()));
  const version = document['openapi'] ?? document['swagger'];
  if (typeof version !== 'string' && typeof version !== 'number')
    throw new Error(
      "it is not an OpenAPI document, because it has no field 'openapi' or 'swagger'; name the API's description, such as openapi.json",
    );
  if (!/^[23](\.|$)/.test(String(version))) throw new Error(`its version is ${version}; use OpenAPI 3 or Swagger 2`);
  return document;
}

/** Parses JSON or YAML. */
export function parseData(text: string, budget: ReadBudget): unknown {
  const parsed = jsonObjectIn(text) ?? parseYaml(text);
  checkSize(parsed, budget);
  return parsed;
}

function parseYaml(text: string): unknown {
  if (text.length > MAX_YAML_LENGTH)
    throw new Error(`it is not valid JSON, and YAML may have at most ${MAX_YAML_LENGTH >> 20} MiB; convert the document to JSON`);
  const lines = new LineCounter();
  lines.addNewLine(0);
  const parser = new Parser(lines.addNewLine);
  // Feed the parser by hand, to stop at the first place that is too deep.
  function* tokens() {
    for (const lexeme of new Lexer().lex(withLineFeeds(text))) {
      yield* parser.next(lexeme);
      if (parser.stack.length > MAX_DEPTH + 2) throw new Error(TOO_DEEP);
    }
    yield* parser.end();
  }
  // The check for unique keys takes quadratic time.
  const [document] = new Composer({ merge: true, uniqueKeys: false, logLevel: 'silent' }).compose(tokens(), true, text.length);
  const [error] = document?.errors ?? [];
  if (error !== undefined)
    throw new Error(`it is not valid JSON or YAML: line ${lines.linePos(error.pos[0]).line}: ${error.message}`);
  return document?.toJS({ maxAliasCount: MAX_ALIASES });
}

/** Counts what a YAML alias stands for each time that it is used. */
function checkSize(document: unknown, budget: ReadBudget): void {
  const visit = (value: unknown, depth: number): void => {
    if (--budget.values < 0)
      throw new Error(`it has more than ${formatCount(MAX_VALUES)} values; remove the paths that you do not need`);
    if (typeof value !== 'object' || value === null) return;
    if (depth > MAX_DEPTH) throw new Error(TOO_DEEP);
    for (const each of Object.values(value)) visit(each, depth + 1);
  };
  visit(document, 1);
}
