// `windtunnel http URL`: loads an HTTP service without a scenario file.

import { hidePathSecrets, shownUrl } from '../../runtime/hidden-values.ts';
import { external } from '../../harness/systems/kinds/external/options.ts';
import { isMethod } from '../../harness/workloads/http/options.ts';
import type { HttpWorkload } from '../../harness/scenario/scenario.ts';
import { type CommandDefinition, flag, groupsFirst, type Invocation, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { CONNECTION_OPTIONS, connectionsOf, tlsOf } from '../options/connection-options.ts';
import { CURL_OPTIONS, EXPECT_STATUS_OPTION, hostsOf, proxyOf, ROUTE_OPTIONS } from '../options/curl-options.ts';
import { refuseAmbiguousFlags } from '../options/http-ambiguous-flags.ts';
import { contentOf } from '../options/http-content.ts';
import { LOAD_OPTIONS, LOAD_OPTIONS_ELSEWHERE, type Request, REQUEST_GROUPS, runRequests } from '../request-scenario.ts';
import { nameRequestScenario } from '../../harness/result/routes/scenario-names.ts';

const OPTIONS = groupsFirst(REQUEST_GROUPS, {
  ...CURL_OPTIONS,
  'expect-status': EXPECT_STATUS_OPTION,
  ...ROUTE_OPTIONS,
  ...CONNECTION_OPTIONS,
  ...LOAD_OPTIONS,
});

type HttpInvocation = Invocation<typeof OPTIONS>;

export const http: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  everyday: [
    'request',
    'header',
    'data',
    'json',
    'expect-status',
    'rate',
    'vus',
    'duration',
    'stage',
    'iterations',
    'timeout',
    'threshold',
    'find-max-rate',
    'verbose',
    'ui',
    'write',
    'insecure',
  ],
  elsewhere: {
    ...LOAD_OPTIONS_ELSEWHERE,
    '-m': '--request for the method, --timeout for the time of one request',
    '--method': '--request',
    '--body': '--data',
    '--max-time': '--timeout',
    '--proxy-user': '--proxy http://NAME:PASSWORD@HOST:PORT',
    '-T': '-X PUT --data-binary @FILE',
    '-i': '--iterations for the number of requests; response headers are not printed',
    '-a': '--iterations for the number of requests, --user to log in',
    '-D': '--data-binary @FILE',
  },
  notes: `Requests start at a constant rate. Each response time counts from the scheduled start, so it includes any wait before sending.
The report, the files in results/ and the exit codes are the same as for windtunnel run.

Examples:
  windtunnel http http://localhost:3000/
  windtunnel http http://localhost:3000/items --rate 200 --duration 30s --threshold 'p(99)<250'
  windtunnel http localhost:3000/items -d '{"name":"tea"}' -H 'Authorization: Bearer ...'
  # What a browser's "Copy as cURL" gives:
  windtunnel http curl 'http://localhost:3000/cart' -b 'session=...' --compressed
  # Up to 1,000 requests a second, and stay there:
  windtunnel http localhost:3000 --stage 30s:1k/s --stage 1m:1k/s --threshold 'p95<500ms'
  # As fast as 32 connections go:
  windtunnel http http://localhost:3000/ --vus 32
  # 1,000 requests, 10 at a time:
  windtunnel http http://localhost:3000/ -n 1000 -c 10
  # Save it, to add loads, checks and thresholds:
  windtunnel http http://localhost:3000/ --write items.scenario.ts`,
  async run(invocation) {
    return runRequests(await httpRequest(urlIn(invocation), invocation), invocation);
  },
};

/** @throws UsageError unless the command has exactly one URL */
export function urlIn(invocation: HttpInvocation): string {
  const urls = [...invocation.positionals, ...[text(invocation, 'url') ?? []].flat()];
  // Skip the word 'curl', with which a pasted curl command begins.
  const [url, ...more] = urls.length > 1 && /^curl(\.exe)?$/.test(urls[0] ?? '') ? urls.slice(1) : urls;
  if (url?.startsWith('curl ') === true) throw new UsageError('paste the curl command without quotes around it');
  if (flag(invocation, 'silent') && more.some((word) => /^\d\w*:\d/.test(word)))
    throw new UsageError("-s is --silent, as in curl; for k6's -s, write --stage");
  if (url === undefined) throw new UsageError('http takes a URL: npx --no-install windtunnel http http://localhost:3000/');
  if (url.startsWith('@'))
    throw new UsageError(
      `http takes one URL, and does not read URLs from '${shownUrl(url)}'; for several, write a scenario with a mix, or repeat --url: npx --no-install windtunnel run http://localhost:3000 --url /a --url /b`,
    );
  if (more.length > 0) throw new UsageError(`http takes one URL, not also '${more.map((word) => shownUrl(word)).join("', '")}'`);
  return url;
}

/** @throws UsageError */
export async function httpRequest(word: string, invocation: HttpInvocation): Promise<Request> {
  refuseAmbiguousFlags(invocation);
  // A browser's "Copy as cURL" puts a backslash before brackets.
  const url = urlOf(flag(invocation, 'globoff') ? word : word.replaceAll(/\\([[\]{}])/g, '$1'));
  const user = text(invocation, 'user') ?? userIn(url);
  const http2 = flag(invocation, 'http2') || flag(invocation, 'http2-prior-knowledge');
  const { headers, body, query } = await contentOf(invocation, { url, user, http2 });
  if (query !== undefined) url.search = url.search === '' ? query : `${url.search}&${query}`;
  const method = methodOf(
    text(invocation, 'request') ?? (flag(invocation, 'head') ? 'HEAD' : body === undefined ? 'GET' : 'POST'),
  );
  const [hosts, proxy] = [hostsOf(invocation, url), proxyOf(invocation)];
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
    ...(flag(invocation, 'location') && { followRedirects: true }),
    ...(http2 && { http2 }),
    ...(hosts && { hosts }),
    ...(proxy !== undefined && { proxy }),
    ...(socketPath !== undefined && { socketPath }),
    ...(tls && { tls }),
  };
  // The path names the scenario and its folder, where no exit could hide a secret.
  const path = hidePathSecrets(url.origin + url.pathname).slice(url.origin.length);
  return {
    name: nameRequestScenario(method, url.host + path),
    title: `${method} ${url.origin}${path}`,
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

/** Removes 'name:password@' from a URL and returns it, because these credentials are sent in a header. */
function userIn(url: URL): string | undefined {
  const { username, password } = url;
  url.username = '';
  url.password = '';
  return username === '' && password === '' ? undefined : `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
}

function methodOf(word: string): string {
  const method = word.toUpperCase();
  if (isMethod(method)) return method;
  throw new UsageError(`--request takes a method such as GET or PUT, other than CONNECT, not '${word}'`);
}

function statusesOf(list: string | undefined): HttpWorkload['expectStatus'] {
  const statuses = list?.split(',').map((word) => word.trim().toLowerCase());
  if (statuses?.some((word) => !/^([1-5]\d\d|[2-5]xx)$/.test(word)) === true)
    throw new UsageError(`--expect-status takes HTTP statuses such as '2xx,404', not '${list}'`);
  return statuses?.map((word) => (word.endsWith('xx') ? (word as '2xx') : Number(word)));
}
