// Generates the source code that repeats one recorded request with the flow's `http` client.

import { attempt } from '../../runtime/attempt.ts';
import { property, quote } from '../scenario-source.ts';
import { type Entry, headerOf, isEventStream, isRedirect, type Visit } from './recording.ts';
import { looksRandom, type Values } from './values.ts';

/** Headers to omit: the HTTP client sets them itself, or they only describe the browser and its cache. */
const OF_BROWSER =
  /^(:.*|sec-.*|if-.*|proxy-.*|accept(-.*)?|cache-control|connection|content-(length|type|encoding)|cookie|dnt|host|origin|pragma|priority|range|referer|te|transfer-encoding|upgrade-insecure-requests|user-agent|x-client-data|traceparent|tracestate|baggage|sentry-trace)$/;

const LONGEST_LINE = 100;

type Field = readonly [name: string | { readonly computed: string }, expression: string];

/** Returns source such as `http.post('/login', { form: { ... } })`. URLs of `origin` are written as paths. */
export function requestSource(visit: Visit, origin: string, values: Values): string {
  const { url, request, chain } = visit;
  const last = chain.at(-1) as Entry;
  const expressionFor = (name: string, value: string) => values.expressionOf(name, value) ?? quote(value);
  const path = pathSource(url, origin, values);
  const query = grouped([...url.searchParams].map(([name, value]) => fieldOf(name, value, values)));
  const body = bodyField(request, values);
  const headers = headerFields(request, body?.[0] === 'body', values, expressionFor);
  const isStream = isEventStream(last);
  const { status } = last.response;
  // Do not expect a recorded 304. That status depends on the browser's cache. The flow has no cache, so the flow gets a 200.
  const expected = status < 300 || status === 304 ? undefined : status;
  const options: (Field | undefined)[] = [
    path.name === undefined ? undefined : ['name', quote(`${request.method} ${path.name}`)],
    isStream && request.method !== 'GET' ? ['method', quote(request.method)] : undefined,
    query.length > 0 ? ['query', objectOf(query)] : undefined,
    headers.length > 0 ? ['headers', objectOf(headers)] : undefined,
    body,
    expected !== undefined && !(isRedirect(last) && chain.length > 1) ? ['expect', String(expected)] : undefined,
    // Stop after one event, because the recording does not say whether the stream ever ends.
    isStream && request.method === 'GET' ? ['events', '1'] : undefined,
  ];
  const given = options.filter((option) => option !== undefined);
  const method = isStream ? 'stream' : request.method.toLowerCase();
  const start =
    isStream || ['get', 'put', 'post', 'patch', 'delete'].includes(method) ? `${method}(` : `request(${quote(request.method)}, `;
  return `http.${start}${path.source}${given.length === 0 ? '' : `, ${objectOf(given)}`})`;
}

function pathSource(url: URL, origin: string, values: Values): { readonly source: string; readonly name: string | undefined } {
  // Remove the session id that Java servers append after a semicolon.
  const parts = url.pathname.replaceAll(/;jsessionid=[^/]*/gi, '').split('/');
  const expressions = parts.map((part) => values.expressionOf('', attempt(() => decodeURIComponent(part)) ?? part));
  const start = url.origin === origin ? '' : url.origin;
  if (expressions.every((each) => each === undefined)) return { source: quote(start + parts.join('/')), name: undefined };
  const filled = parts.map((part, at) =>
    expressions[at] === undefined ? part.replaceAll(/[`$\\]/g, '\\$&') : `\${${expressions[at]}}`,
  );
  const source = `\`${start.replaceAll(/[`$\\]/g, '\\$&')}${filled.join('/')}\``;
  return { source, name: parts.map((part, at) => (expressions[at] === undefined ? part : ':id')).join('/') };
}

function headerFields(
  request: Entry['request'],
  hasRawBody: boolean,
  values: Values,
  expressionFor: (name: string, value: string) => string,
): Field[] {
  return request.headers.flatMap(({ name: given, value }): Field[] => {
    const name = given.toLowerCase();
    // Keep this header: many frameworks respond with HTML unless JSON is requested.
    if (name === 'accept' && /^application\/[\w.+-]*json/.test(value)) return [[name, quote(value)]];
    if (name === 'content-type' && hasRawBody) return [[name, quote(value)]];
    if (OF_BROWSER.test(name)) return [];
    const [, scheme, credentials] = (name === 'authorization' && /^([A-Za-z]+) (\S+)$/.exec(value)) || [];
    if (credentials === undefined) return [[name, expressionFor(name, value)]];
    return [[name, `\`${scheme} \${${values.expressionOf('token', credentials) ?? quote(credentials)}}\``]];
  });
}

/** A field name that looks random is treated as a secret, as in '?abc123...'. */
function fieldOf(name: string, value: string, values: Values): Field {
  const key = value === '' && looksRandom(name) ? { computed: values.variableOf('', name) } : name;
  return [key, values.expressionOf(name, value) ?? quote(value)];
}

function bodyField(request: Entry['request'], values: Values): Field | undefined {
  const { postData } = request;
  if (postData === undefined || postData === null || (postData.text === '' && postData.params.length === 0)) return undefined;
  const { text, params } = postData;
  const type = headerOf(request, 'content-type') || postData.mimeType;
  if (/x-www-form-urlencoded/i.test(type)) {
    const fields = text === '' ? params.map(({ name, value }) => [name, value] as const) : [...new URLSearchParams(text)];
    return ['form', objectOf(grouped(fields.map(([name, value]) => fieldOf(name, value, values))))];
  }
  if (/multipart\/form-data/i.test(type)) {
    const fields = (text === '' ? params : partsOf(text)).map(({ name, value, fileName, contentType }): Field => {
      if (fileName === undefined) return fieldOf(name, value, values);
      // The recording lacks the file's content, and the file's name may be private, so only its extension is kept.
      const ending = /\.\w{1,5}$/.exec(fileName)?.[0] ?? '';
      return [name, `new File(['not in the recording'], 'upload${ending}', { type: ${quote(contentType)} })`];
    });
    return ['form', objectOf(grouped(fields))];
  }
  const json = /^\s*[[{]/.test(text) ? attempt(() => jsonSource('', JSON.parse(text), values)) : undefined;
  if (json !== undefined) return /^application\/json\b/i.test(type) ? ['json', json] : ['body', `JSON.stringify(${json})`];
  return ['body', values.expressionOf('body', text) ?? quote(text)];
}

function partsOf(text: string): Entry['request']['headers'] {
  const [boundary = ''] = text.split('\r\n');
  return text.split(boundary).flatMap((part) => {
    const [, head = '', value = ''] = /^\r\n(.*?)\r\n\r\n(.*?)(?:\r\n)?$/s.exec(part) ?? [];
    const [name, fileName] = [/\bname="([^"]*)"/.exec(head)?.[1], /\bfilename="([^"]*)"/.exec(head)?.[1]];
    const contentType = /^content-type: *([^\r]*)/im.exec(head)?.[1] ?? '';
    return name === undefined ? [] : [{ name, value, contentType, ...(fileName !== undefined && { fileName }) }];
  });
}

/**
 * Returns the source code of a JSON value.
 * @param name the keys of the value and its parents, used to recognise secrets
 */
function jsonSource(name: string, value: unknown, values: Values): string {
  if (typeof value === 'string') return values.expressionOf(name, value) ?? quote(value);
  if (typeof value === 'number') return values.expressionOf(name, value) ?? String(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value))
    return listOf(
      '[',
      value.map((each) => jsonSource(name, each, values)),
      ']',
    );
  const nameOf = (key: string) => (/passw|secret|credential|token|card/i.test(name) ? `${name}_${key}` : key);
  return objectOf(Object.entries(value).map(([key, each]) => [key, jsonSource(nameOf(key), each, values)]));
}

/** Merges the fields that share a name into one field with a list of values. */
function grouped(fields: readonly Field[]): Field[] {
  return [...Map.groupBy(fields, ([name]) => name)].map(([name, same]) => {
    const all = same.map(([, expression]) => expression);
    return [name, all.length === 1 ? all.join('') : listOf('[', all, ']')];
  });
}

function objectOf(fields: readonly Field[]): string {
  const keyOf = (name: Field[0]) => (typeof name === 'string' ? property(name) : `[${name.computed}]`);
  return listOf(
    '{ ',
    fields.map(([name, expression]) => `${keyOf(name)}: ${expression}`),
    ' }',
  );
}

function listOf(open: string, items: readonly string[], close: string): string {
  if (items.length === 0) return open.trim() + close.trim();
  const line = open + items.join(', ') + close;
  if (line.length <= LONGEST_LINE - 30 && !line.includes('\n')) return line;
  return `${open.trim()}\n${items.map((item) => `  ${item.replaceAll('\n', '\n  ')},\n`).join('')}${close.trim()}`;
}
