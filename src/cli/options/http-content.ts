// Builds the headers and body of `windtunnel http` from its flags, with curl's semantics.

import { isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { isJson } from '../../runtime/attempt.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { decodeSavedText, encodingOf } from '../../runtime/saved-text.ts';
import { withHeaders } from '../../harness/workloads/http/options.ts';
import { findUses, flag, type Invocation, list, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { cookieHeaderOf } from './http-cookies.ts';
import { type FormField, formOf } from './http-form.ts';
import type { CURL_OPTIONS } from './curl-options.ts';

const FORM = 'application/x-www-form-urlencoded';
const DATA_FLAGS = ['data', 'data-raw', 'data-binary', 'data-urlencode', 'json'] as const;

type CurlInvocation = Invocation<typeof CURL_OPTIONS>;

export interface Content {
  readonly headers: Readonly<Record<string, string>>;
  /** The body is a string if it is valid UTF-8, which is more readable in a saved scenario. */
  readonly body: string | Buffer | undefined;
  /** The value of the data flags, if --get sends it in the URL's query instead of the body. */
  readonly query?: string;
}

export interface Target {
  readonly url: URL;
  /** 'name:password' for basic authentication. */
  readonly user: string | undefined;
  readonly http2: boolean;
}

/** @throws UsageError */
export async function contentOf(invocation: CurlInvocation, { url, user, http2 }: Target): Promise<Content> {
  const { given, removed } = await headersOf(invocation);
  const implied = Object.entries(await impliedHeaders(invocation, url)).filter(([name]) => !removed.has(name));
  const login = user === undefined ? {} : { authorization: `Basic ${Buffer.from(user).toString('base64')}` };
  // To remove the User-Agent, set it to '', because the workload otherwise adds its default User-Agent.
  const all = withHeaders(
    withHeaders({ ...Object.fromEntries(implied), ...(removed.has('user-agent') && { 'user-agent': '' }) }, given),
    login,
  );
  // Drop headers that depend on the body or are forbidden in HTTP/2. A browser's "Copy as cURL" includes such headers.
  const stray = http2 ? /^(content-length|connection|keep-alive|proxy-connection|upgrade)$/i : /^content-length$/i;
  const headers = Object.fromEntries(Object.entries(all).filter(([name]) => !stray.test(name)));
  const type = Object.entries(headers).find(([name]) => name.toLowerCase() === 'content-type')?.[1];
  const bytes = await bodyOf(invocation, type);
  const fields = fieldsOf(invocation);
  if (fields.length > 0) {
    if (bytes !== undefined) throw new UsageError('--form cannot be used with --data or --json: a request has one body');
    const { body, boundary } = await formOf(fields, (path) => read('form', `@${path}`));
    const multipart = `${type?.replace(/;\s*boundary=[^;]*/i, '') ?? 'multipart/form-data'}; boundary=${boundary}`;
    return { headers: withHeaders(headers, { 'content-type': multipart }), body: readable(body) };
  }
  if (bytes === undefined) return { headers, body: undefined };
  // As with curl, the body is sent all the same, because a test may want the service to refuse it.
  if (invocation.options['json'] !== undefined && !isJson(decodeSavedText(bytes)))
    process.stderr.write(
      `windtunnel: the body of --json is not valid JSON, and is sent as it is. Check its quotes: '{"item":"tea"}'\n`,
    );
  if (flag(invocation, 'get')) return { headers, body: undefined, query: bytes.toString() };
  const needsType = type === undefined && !removed.has('content-type');
  return { headers: needsType ? { ...headers, 'content-type': contentTypeOf(bytes) } : headers, body: readable(bytes) };
}

function readable(bytes: Buffer): string | Buffer {
  return isUtf8(bytes) ? bytes.toString() : bytes;
}

function fieldsOf(invocation: CurlInvocation): FormField[] {
  return findUses(invocation, ['form', 'form-string']).map(({ name, value = '' }) => ({
    text: value,
    isLiteral: name !== 'form',
  }));
}

/** Returns the headers implied by flags such as --cookie and --json. -H overrides them. */
async function impliedHeaders(invocation: CurlInvocation, url: URL): Promise<Record<string, string>> {
  const json = invocation.options['json'] === undefined ? undefined : 'application/json';
  const all = {
    'user-agent': text(invocation, 'user-agent'),
    referer: text(invocation, 'referer'),
    cookie: await cookieHeaderOf(list(invocation, 'cookie'), url),
    'accept-encoding': flag(invocation, 'compressed') ? 'deflate, gzip, br, zstd' : undefined,
    'content-type': json,
    accept: json,
  };
  return Object.fromEntries(Object.entries(all).flatMap(([name, value]) => (value === undefined ? [] : [[name, asSent(value)]])));
}

/** Encodes a header value as UTF-8, like curl. Node sends one byte for each character of a header. */
function asSent(value: string): string {
  return Buffer.from(value).toString('latin1');
}

/** Parses the -H flags. `removed` has the lower-case names of headers that -H 'Name:' suppresses. */
async function headersOf(invocation: CurlInvocation): Promise<{ given: Record<string, string>; removed: Set<string> }> {
  const given: Record<string, string> = {};
  const removed = new Set<string>();
  for (const line of await headerLines(invocation)) {
    const [, name, rest] = /^([^:;=\s]+)(?::(.*)|;)$/s.exec(line) ?? [];
    if (name === undefined) throw new UsageError(`--header takes 'Name: value', not '${beginningOf(line)}'`);
    if (rest?.trim() === '') {
      removed.add(name.toLowerCase());
      continue;
    }
    const value = asSent(rest?.trim() ?? '');
    const known = Object.keys(given).find((other) => other.toLowerCase() === name.toLowerCase());
    // Several headers with the same name are equivalent to one header that lists all their values (RFC 9110, section 5.3).
    const separator = name.toLowerCase() === 'cookie' ? '; ' : ', ';
    given[known ?? name] = known === undefined ? value : `${given[known]}${separator}${value}`;
  }
  return { given, removed };
}

/** Shortens a malformed header to its beginning for an error message, because the rest may be a secret. */
function beginningOf(line: string): string {
  return line.replace(/^([a-z-]{0,20}).*/is, (whole, name: string) => (name === whole ? whole : `${name}...`));
}

async function headerLines(invocation: CurlInvocation): Promise<string[]> {
  const lines: string[] = [];
  for (const word of list(invocation, 'header')) {
    if (!word.startsWith('@')) lines.push(word);
    else lines.push(...(decodeSavedText(await read('header', word)).match(/\S.*/g) ?? []));
  }
  return lines;
}

/**
 * Joins the values of the data flags with '&'; --json values get no separator.
 * @param type the user's Content-Type
 */
async function bodyOf(invocation: CurlInvocation, type: string | undefined): Promise<Buffer | undefined> {
  const pieces: Buffer[] = [];
  for (const { name, value = '' } of findUses(invocation, DATA_FLAGS)) {
    if (pieces.length > 0 && name !== 'json') pieces.push(Buffer.from('&'));
    if (name === 'data-urlencode') pieces.push(await urlEncoded(value));
    else if (name === 'data-raw' || !value.startsWith('@')) pieces.push(Buffer.from(value));
    else pieces.push(name === 'data' ? onOneLine(await read(name, value), type) : await read(name, value));
  }
  return pieces.length === 0 ? undefined : Buffer.concat(pieces);
}

/** Reads 'NAME=TEXT', '=TEXT', 'NAME@FILE', '@FILE' or 'TEXT'. */
async function urlEncoded(word: string): Promise<Buffer> {
  const [, name = '', sign, rest = word] = /^([^=]*)(=)(.*)$/s.exec(word) ?? /^([^@]*)(@)(.*)$/s.exec(word) ?? [];
  const bytes = sign === '@' ? await read('data-urlencode', `@${rest}`) : Buffer.from(rest);
  const escaped = (byte: string): string =>
    byte === ' ' ? '+' : `%${byte.charCodeAt(0).toString(16).padStart(2, '0').toUpperCase()}`;
  return Buffer.from(`${name && `${name}=`}${bytes.toString('latin1').replaceAll(/[^\w.~-]/g, escaped)}`);
}

/**
 * Removes line breaks and a byte order mark from JSON or a form. Other files stay unchanged: curl strips line breaks from every
 * file, which corrupts images and JSON Lines.
 */
function onOneLine(file: Buffer, type: string | undefined): Buffer {
  if (encodingOf(file) === 'utf-8' && !isUtf8(file)) return file;
  const text = decodeSavedText(file);
  const isForm = type === undefined ? /^[\w.%[\]+-]+=/.test(text) : type.toLowerCase().startsWith(FORM);
  // Check the content type too, because a single line of application/x-ndjson is valid JSON, but must keep its line break.
  const isJsonType = type === undefined || /[/+]json\s*(;|$)/i.test(type);
  return isForm || (isJsonType && isJson(text)) ? Buffer.from(text.replaceAll(/[\r\n]/g, '')) : file;
}

/** Reads '@FILE', or standard input for '@-'. */
function read(flag: string, word: string): Promise<Buffer> {
  return (word === '@-' ? buffer(process.stdin) : readFile(word.slice(1))).catch((error: unknown) => {
    throw new UsageError(`--${flag} ${word}: ${errorMessage(error)}`);
  });
}

function contentTypeOf(body: Buffer): string {
  if (!isUtf8(body)) return 'application/octet-stream';
  return isJson(decodeSavedText(body)) ? 'application/json' : FORM;
}
