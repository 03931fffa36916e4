// `windtunnel http URL`: loads an HTTP service without a scenario file.

import { isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { errorMessage } from '../runtime/error-message.ts';
import { external } from '../harness/systems/external.ts';
import { withHeaders } from '../harness/scenario/http-options.ts';
import type { HttpWorkload } from '../harness/scenario/scenario.ts';
import { type Command, flag, type Invocation, text, UsageError } from './command.ts';
import { CONNECTION_OPTIONS, connectionsOf, tlsOf } from './connection-options.ts';
import { LOAD_OPTIONS, LOAD_OPTIONS_ELSEWHERE, type Request, runRequests } from './request-scenario.ts';
import { asScenarioName } from './scenario-file.ts';

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;

export const http: Command = {
  name: 'http',
  summary: 'Load an HTTP service, without a scenario file',
  arguments: 'URL',
  options: {
    request: {
      type: 'string',
      short: 'X',
      placeholder: 'METHOD',
      description: METHODS.join(', '),
      defaultText: 'GET, or POST with -d',
    },
    header: {
      type: 'string',
      short: 'H',
      multiple: true,
      placeholder: "'NAME: VALUE'",
      description: 'a header; may be repeated',
    },
    data: {
      type: 'string',
      short: 'd',
      placeholder: 'BODY',
      description: "the body: JSON or a form, unless -H sets a Content-Type; '@FILE' reads a file, '@-' standard input",
    },
    user: { type: 'string', short: 'u', placeholder: 'NAME:PASSWORD', description: 'basic authentication' },
    'expect-status': {
      type: 'string',
      placeholder: 'LIST',
      description: "which answers are successes: '200,404'",
      defaultText: '200 to 299; redirections are not followed',
    },
    http2: { type: 'boolean', description: 'speak HTTP/2, without TLS as well' },
    'unix-socket': { type: 'string', placeholder: 'PATH', description: 'connect to this unix socket' },
    ...CONNECTION_OPTIONS,
    ...LOAD_OPTIONS,
  },
  elsewhere: { ...LOAD_OPTIONS_ELSEWHERE, '-m': '--request', '--method': '--request', '--body': '--data', '-a': '--user' },
  notes: `Measures what users wait for: requests start at an even pace, and times count from when they should have started. The report, the
result in results/ and the exit codes are those of windtunnel run.

Examples:
  windtunnel http http://localhost:3000/
  windtunnel http http://localhost:3000/items --rate 200 --duration 30s --threshold 'p(99)<250'
  windtunnel http localhost:3000/items -d '{"name":"tea"}' -H 'Authorization: Bearer ...'
  # As fast as 32 connections go:
  windtunnel http http://localhost:3000/ --vus 32
  # 1,000 requests, 10 at a time:
  windtunnel http http://localhost:3000/ -n 1000 -c 10
  # Save it, to add loads, checks and thresholds:
  windtunnel http http://localhost:3000/ --write items.scenario.ts`,
  async run(invocation) {
    const [url, ...more] = invocation.positionals;
    if (url === undefined) throw new UsageError('http takes a URL: windtunnel http http://localhost:3000/');
    if (more.length > 0) throw new UsageError(`http takes one URL, not also '${more.join("', '")}'`);
    return runRequests(await httpRequest(url, invocation), invocation);
  },
};

/** @throws UsageError */
export async function httpRequest(word: string, invocation: Invocation): Promise<Request> {
  const url = urlOf(word);
  const user = text(invocation, 'user') ?? userIn(url);
  const body = await bodyOf(text(invocation, 'data'));
  const method = methodOf(text(invocation, 'request') ?? (body === undefined ? 'GET' : 'POST'));
  const headers = headersOf(invocation, user);
  if (body !== undefined && !hasHeader(headers, 'content-type')) headers['content-type'] = contentTypeOf(body);
  const expectStatus = statusesOf(text(invocation, 'expect-status'));
  const [connections, socketPath, tls] = [connectionsOf(invocation), text(invocation, 'unix-socket'), tlsOf(invocation)];
  const workload: HttpWorkload = {
    kind: 'http',
    url: url.href,
    method,
    ...(Object.keys(headers).length > 0 && { headers }),
    ...(body !== undefined && { body }),
    ...(expectStatus && { expectStatus }),
    ...(connections !== undefined && { connections }),
    ...(flag(invocation, 'http2') && { http2: true }),
    ...(socketPath !== undefined && { socketPath }),
    ...(tls && { tls }),
  };
  return {
    name: `${method.toLowerCase()}-${asScenarioName(url.host + url.pathname)}`.slice(0, 60).replace(/-+$/, ''),
    title: `${method} ${url.origin}${url.pathname}`,
    system: external(),
    workload,
  };
}

/** Assumes http:// if the scheme is missing, like curl. */
function urlOf(word: string): URL {
  const url = URL.parse(/^[a-z][a-z\d+.-]*:\/\//i.test(word) ? word : `http://${word}`);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new UsageError(`http takes a URL such as http://localhost:3000/, not '${word}'`);
  return url;
}

/** Removes 'name:password@' from a URL, because it is sent as a header. */
function userIn(url: URL): string | undefined {
  const { username, password } = url;
  url.username = '';
  url.password = '';
  return username === '' && password === '' ? undefined : `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
}

function methodOf(word: string): (typeof METHODS)[number] {
  const method = METHODS.find((known) => known === word.toUpperCase());
  if (method === undefined) throw new UsageError(`--request takes one of ${METHODS.join(', ')}, not '${word}'`);
  return method;
}

function headersOf(invocation: Invocation, user: string | undefined): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const line of (invocation.options['header'] ?? []) as readonly string[]) {
    const [, name, value = ''] = /^([^:\s]+):\s*(.*)$/s.exec(line) ?? [];
    if (name === undefined) throw new UsageError(`--header takes 'Name: value', not '${line}'`);
    const known = Object.keys(headers).find((other) => other.toLowerCase() === name.toLowerCase());
    // Several headers of one name equal one with all values (RFC 9110, section 5.3).
    const separator = name.toLowerCase() === 'cookie' ? '; ' : ', ';
    headers[known ?? name] = known === undefined ? value.trim() : `${headers[known]}${separator}${value.trim()}`;
  }
  const authorization = `Basic ${Buffer.from(user ?? '').toString('base64')}`;
  return user === undefined ? headers : { ...withHeaders(headers, { authorization }) };
}

function hasHeader(headers: Readonly<Record<string, string>>, name: string): boolean {
  return Object.keys(headers).some((known) => known.toLowerCase() === name);
}

/**
 * Returns the text, or the content of '@FILE': as text if possible, which is more readable in a
 * saved scenario.
 */
async function bodyOf(word: string | undefined): Promise<string | Buffer | undefined> {
  if (/^\d+(ms|s|m|h)$/.test(word ?? ''))
    throw new UsageError(`-d is the body, as in curl; for a load that lasts ${word}, write --duration ${word}`);
  if (word === undefined || !word.startsWith('@')) return word;
  const file = word.slice(1);
  const bytes = await (file === '-' ? buffer(process.stdin) : readFile(file)).catch((error: unknown) => {
    throw new UsageError(`--data @${file}: ${errorMessage(error)}`);
  });
  return isUtf8(bytes) ? bytes.toString() : bytes;
}

function contentTypeOf(body: string | Buffer): string {
  if (typeof body !== 'string') return 'application/octet-stream';
  try {
    JSON.parse(body);
    return 'application/json';
  } catch {
    return 'application/x-www-form-urlencoded';
  }
}

function statusesOf(list: string | undefined): number[] | undefined {
  if (list === undefined) return undefined;
  const statuses = list.split(',').map(Number);
  if (statuses.every((status) => Number.isInteger(status) && status >= 100 && status <= 599)) return statuses;
  throw new UsageError(`--expect-status takes HTTP statuses such as '200,404', not '${list}'`);
}
