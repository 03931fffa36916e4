// `windtunnel http URL`: loads an HTTP service without a scenario file.

import { shownUrl } from '../../runtime/hidden-values.ts';
import { external } from '../../harness/systems/external/options.ts';
import { METHODS } from '../../harness/workloads/http/options.ts';
import type { HttpWorkload } from '../../harness/scenario/scenario.ts';
import { type CommandDefinition, flag, type Invocation, text, UsageError } from '../command.ts';
import { CONNECTION_OPTIONS, connectionsOf, tlsOf } from '../options/connection-options.ts';
import { refuseAmbiguousFlags } from '../options/http-ambiguous-flags.ts';
import { contentOf } from '../options/http-content.ts';
import { LOAD_OPTIONS, LOAD_OPTIONS_ELSEWHERE, type Request, runRequests } from '../request-scenario.ts';
import { asScenarioName } from '../scenario-file.ts';

export const http: CommandDefinition = {
  options: {
    request: {
      short: 'X',
      placeholder: 'METHOD',
      description: `the method: ${METHODS.join(', ')}`,
      defaultText: 'GET, or POST with -d',
    },
    header: {
      short: 'H',
      multiple: true,
      placeholder: "'NAME: VALUE'",
      description: "a header, or '@FILE' with one on each line; may be repeated",
    },
    data: {
      short: 'd',
      multiple: true,
      placeholder: 'BODY',
      description:
        "the body: JSON or a form, unless -H sets a Content-Type; '@FILE' reads a file, '@-' standard input; several are joined with &",
    },
    'data-raw': { multiple: true, placeholder: 'BODY', description: "like --data, but '@' reads no file" },
    'data-binary': {
      multiple: true,
      placeholder: 'BODY',
      description: "like --data, but '@FILE' is always sent byte for byte; --data puts JSON and forms on one line",
    },
    user: { short: 'u', placeholder: 'NAME:PASSWORD', description: 'basic authentication' },
    'expect-status': {
      placeholder: 'LIST',
      description: "which answers are successes: '200,404'",
      defaultText: '200 to 299; redirections are not followed',
    },
    http2: { description: 'speak HTTP/2, without TLS as well' },
    'unix-socket': { placeholder: 'PATH', description: 'connect to this unix socket' },
    ...CONNECTION_OPTIONS,
    ...LOAD_OPTIONS,
  },
  elsewhere: {
    ...LOAD_OPTIONS_ELSEWHERE,
    '-m': '--request',
    '--method': '--request',
    '--body': '--data',
    '--json': '--data, which recognises JSON',
    '-a': '--iterations for the number of requests, --user to log in',
    '-b': "--data for a body, -H 'Cookie: ...' for cookies",
    '-D': '--data-binary @FILE',
  },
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
    if (more.length > 0)
      throw new UsageError(`http takes one URL, not also '${more.map((word) => shownUrl(word)).join("', '")}'`);
    return runRequests(await httpRequest(url, invocation), invocation);
  },
};

/** @throws UsageError */
export async function httpRequest(word: string, invocation: Invocation): Promise<Request> {
  refuseAmbiguousFlags(invocation);
  const url = urlOf(word);
  const user = text(invocation, 'user') ?? userIn(url);
  const { headers, body } = await contentOf(invocation, user);
  const method = methodOf(text(invocation, 'request') ?? (body === undefined ? 'GET' : 'POST'));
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
    throw new UsageError(`http takes a URL such as http://localhost:3000/, not '${shownUrl(word)}'`);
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

function statusesOf(list: string | undefined): number[] | undefined {
  if (list === undefined) return undefined;
  const statuses = list.split(',').map(Number);
  if (statuses.every((status) => Number.isInteger(status) && status >= 100 && status <= 599)) return statuses;
  throw new UsageError(`--expect-status takes HTTP statuses such as '200,404', not '${list}'`);
}
