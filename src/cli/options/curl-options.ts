// The flags of `windtunnel http` that describe the request. They are curl's, so that the result of
// a browser's "Copy as cURL" can be pasted.

import { isIP } from 'node:net';
import { shownUrl } from '../../runtime/hidden-values.ts';
import { grouped, type Invocation, type OptionSpecs, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

const IGNORED = 'is ignored, and accepted so that pasted curl commands work';

export const CURL_OPTIONS = {
  ...grouped('Request', {
    request: { short: 'X', placeholder: 'METHOD', description: 'any method', defaultText: 'GET, or POST with a body' },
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
    json: { multiple: true, placeholder: 'BODY', description: "JSON to send, or '@FILE'; also asks for a JSON response" },
    form: {
      short: 'F',
      multiple: true,
      placeholder: 'NAME=VALUE',
      description: "a field of a multipart form; 'NAME=@FILE' uploads a file, with ';type=' and ';filename=' if you like",
    },
    cookie: { short: 'b', multiple: true, placeholder: 'NAME=VALUE', description: 'cookies, or a file that curl -c wrote' },
    user: { short: 'u', placeholder: 'NAME:PASSWORD', description: 'basic authentication' },
    location: { short: 'L', description: 'follow redirects; a request is timed with all of them' },
    compressed: { description: 'ask for compressed responses, and fail those that are corrupt' },
  }),
  ...grouped('More curl flags', {
    url: { placeholder: 'URL', description: 'the URL, as an option' },
    'data-raw': { multiple: true, placeholder: 'BODY', description: "like --data, but '@' reads no file" },
    'data-binary': {
      multiple: true,
      placeholder: 'BODY',
      description: "like --data, but '@FILE' is always sent byte for byte; --data puts JSON and forms on one line",
    },
    'data-urlencode': {
      multiple: true,
      placeholder: 'NAME=VALUE',
      description: "like --data, but encodes VALUE; 'NAME@FILE' reads a file",
    },
    'form-string': { multiple: true, placeholder: 'NAME=VALUE', description: 'like --form, but VALUE is only text' },
    get: { short: 'G', description: 'send the data in the query' },
    head: { short: 'I', description: 'use the method HEAD' },
    'user-agent': { short: 'A', placeholder: 'TEXT', description: 'the User-Agent header', defaultText: 'windtunnel/VERSION' },
    referer: { short: 'e', placeholder: 'URL', description: 'the Referer header' },
    globoff: { short: 'g', description: 'keep backslashes before brackets in the URL' },
    silent: { short: 's', description: IGNORED },
    'show-error': { short: 'S', description: IGNORED },
    'http1.1': { description: IGNORED },
    'http2-prior-knowledge': { description: 'the same as --http2' },
  }),
} satisfies OptionSpecs;

export const EXPECT_STATUS_OPTION = {
  group: 'Request',
  placeholder: 'LIST',
  description: "response statuses that count as successes: '2xx,404'",
  defaultText: '2xx',
};

export const ROUTE_OPTIONS = grouped('Connection', {
  http2: { description: 'speak HTTP/2, without TLS as well' },
  'unix-socket': { placeholder: 'PATH', description: 'connect to this unix socket' },
  resolve: { multiple: true, placeholder: 'HOST:PORT:ADDRESS', description: 'connect to this IP address for that host and port' },
  proxy: { short: 'x', placeholder: 'URL', description: 'send through this HTTP proxy, with NAME:PASSWORD@ if it asks for them' },
});

/** Reads --resolve. `url` gives the host that '*' stands for. @throws UsageError */
export function hostsOf(invocation: Invocation<typeof ROUTE_OPTIONS>, url: URL): Record<string, string> | undefined {
  const values = invocation.options['resolve'];
  const entries = values?.map((word) => {
    const [, host, port, address = ''] = /^\+?([^:]+):(\d+):\[?([^,\]]+)\]?$/.exec(word) ?? [];
    if (host === undefined || isIP(address) === 0)
      throw new UsageError(`--resolve takes a host, a port and one IP address, such as shop.example:443:10.0.0.7, not '${word}'`);
    return [`${host === '*' ? url.hostname : host.toLowerCase()}:${port}`, address] as const;
  });
  return entries && Object.fromEntries(entries);
}

/** Reads --proxy. As in curl, the scheme may be missing, and the port is then 1080. @throws UsageError */
export function proxyOf(invocation: Invocation<typeof ROUTE_OPTIONS>): string | undefined {
  const word = text(invocation, 'proxy');
  if (word === undefined || word === '') return undefined;
  const url = URL.parse(word.includes('://') ? word : `http://${word}`);
  if (url?.protocol !== 'http:')
    throw new UsageError(`--proxy takes an HTTP proxy such as http://127.0.0.1:3128, not '${shownUrl(word)}'`);
  if (!/:\d+\/?$/.test(word)) url.port = '1080';
  return url.href;
}
