// Generates the source code that repeats one recorded request with the flow's `http` client.

import { parseJsonWithBigInts } from '../../workloads/clients/big-json.ts';
import { findGraphqlError } from '../../workloads/clients/graphql.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { SECRET_OBJECT } from '../../../runtime/secret-names.ts';
import { quote } from '../source/scenario-source.ts';
import { expectationsOf, maskPath } from './expectations.ts';
import { submitSource } from './form-source.ts';
import { formFieldsOf, type RecordedForm, type SentField } from './recorded-forms.ts';
import { type Field, grouped, listOf, objectOf } from '../source/literals.ts';
import { type Entry, headerOf, isEventStream, type Visit } from './recording.ts';
import type { StepNames } from './step-names.ts';
import { looksRandom, type Values } from './values.ts';
import { withoutIds, identifyRoute } from '../../result/routes/identify-route.ts';
import { findOperationName } from '../../result/routes/find-operation.ts';

/** Headers to omit: the HTTP client sets them itself, or they only describe the browser and its cache. */
const OF_BROWSER =
  /^(:.*|sec-.*|if-.*|proxy-.*|accept(-.*)?|cache-control|connection|content-(length|type|encoding)|cookie|dnt|host|origin|pragma|priority|range|referer|te|transfer-encoding|upgrade-insecure-requests|user-agent|x-client-data|traceparent|tracestate|baggage|sentry-trace)$/;

/**
 * Returns source such as `http.post('/login', { form: { ... } })`. URLs of `origin` are written as paths.
 * @param form the form of an earlier page that the request has submitted
 * @param names gives the request a name of its own
 */
export function requestSource(
  visit: Visit,
  form: RecordedForm | undefined,
  origin: string,
  values: Values,
  names: StepNames,
): string {
  const { url, request, chain } = visit;
  const last = chain.at(-1) as Entry;
  const isStream = isEventStream(last);
  const sent = formFieldsOf(request);
  // The URL of a form comes from its page, so its parts need neither variables nor earlier responses.
  const path = form === undefined ? pathSource(url, origin, values) : { source: '', name: maskPath(url.pathname, ':id', values) };
  const operation = findOperationName(
    attempt((): unknown => JSON.parse(request.postData?.text ?? '')) ?? Object.fromEntries(url.searchParams),
  );
  const name = names.take(visit, path.name, operation, values);
  values.step = name;
  const byDefault = identifyRoute(request.method, url, request.postData?.text);
  const isDefault = form === undefined && name === byDefault.name;
  const named: Field[] = isDefault ? [] : [['name', quote(name)]];
  if (form !== undefined) {
    const options = [...named, ...headersOption(request, false, values)];
    return submitSource(form, values, options, expectationsOf(visit, values), (field) => partSource(field, values));
  }
  const query = grouped([...url.searchParams].map(([key, value]) => fieldOf(key, value, values)));
  const body =
    sent === undefined
      ? bodyField(request, values)
      : (['form', objectOf(grouped(sent.map((each) => partSource(each, values))))] as const);
  const options: (Field | undefined)[] = [
    ...named,
    isStream && request.method !== 'GET' ? ['method', quote(request.method)] : undefined,
    query.length > 0 ? ['query', objectOf(query)] : undefined,
    ...headersOption(
      request,
      body?.[0] === 'body' || (body?.[0] === 'json' && !/^application\/json\b/i.test(headerOf(request, 'content-type'))),
      values,
    ),
    body,
    ...expectationsOf(visit, values),
    // A response may have errors if the recorded one had some.
    operation !== undefined && !isStream
      ? ['graphql', String(visit.text === '' || findGraphqlError(visit.text) === undefined)]
      : undefined,
    // Stop after one event, because the recording does not say whether the stream ever ends.
    isStream && request.method === 'GET' ? ['events', '1'] : undefined,
  ];
  const given = options.filter((option) => option !== undefined);
  const method = isStream ? 'stream' : request.method.toLowerCase();
  const start =
    isStream || ['get', 'put', 'post', 'patch', 'delete'].includes(method) ? `${method}(` : `request(${quote(request.method)}, `;
  return `http.${start}${path.source}${given.length === 0 ? '' : `, ${objectOf(given)}`})`;
}

function pathSource(url: URL, origin: string, values: Values): { readonly source: string; readonly name: string } {
  // Remove the session id that Java servers append after a semicolon.
  const parts = url.pathname.replaceAll(/;jsessionid=[^/]*/gi, '').split('/');
  const expressions = parts.map((part) => values.expressionOf('', attempt(() => decodeURIComponent(part)) ?? part));
  const start = url.origin === origin ? '' : url.origin;
  if (expressions.every((each) => each === undefined))
    return { source: quote(start + parts.join('/')), name: withoutIds(parts.join('/')) };
  const filled = parts.map((part, at) =>
    expressions[at] === undefined ? part.replaceAll(/[`$\\]/g, '\\$&') : `\${${expressions[at]}}`,
  );
  const source = `\`${start.replaceAll(/[`$\\]/g, '\\$&')}${filled.join('/')}\``;
  return { source, name: withoutIds(parts.map((part, at) => (expressions[at] === undefined ? part : ':id')).join('/')) };
}

function headersOption(request: Entry['request'], hasOwnType: boolean, values: Values): Field[] {
  const fields = request.headers.flatMap(({ name: given, value }): Field[] => {
    const name = given.toLowerCase();
    // Keep this header: many frameworks respond with HTML unless JSON is requested.
    if (name === 'accept' && /^application\/[\w.+-]*json/.test(value)) return [[name, quote(value)]];
    if (name === 'content-type' && hasOwnType) return [[name, quote(value)]];
    if (OF_BROWSER.test(name)) return [];
    const [, scheme, credentials] = (name === 'authorization' && /^([A-Za-z]+) (\S+)$/.exec(value)) || [];
    if (credentials === undefined) return [[name, values.expressionOf(name, value) ?? quote(value)]];
    return [[name, `\`${scheme} \${${values.expressionOf('token', credentials) ?? quote(credentials)}}\``]];
  });
  return fields.length === 0 ? [] : [['headers', objectOf(fields)]];
}

/** A field name that looks random is treated as a secret, as in '?abc123...'. */
function fieldOf(name: string, value: string, values: Values): Field {
  const key = value === '' && looksRandom(name) ? { computed: values.variableOf('', name) } : name;
  return [key, values.expressionOf(name, value) ?? quote(value)];
}

function partSource({ name, value, fileName, contentType }: SentField, values: Values): Field {
  if (fileName === undefined) return fieldOf(name, value, values);
  // The recording lacks the file's content, and the file's name may be private, so only its extension is kept.
  const ending = /\.\w{1,5}$/.exec(fileName)?.[0] ?? '';
  return [name, `new File(['not in the recording'], 'upload${ending}', { type: ${quote(contentType)} })`];
}

function bodyField(request: Entry['request'], values: Values): Field | undefined {
  const text = request.postData?.text ?? '';
  if (text === '') return undefined;
  const json = /^\s*[[{]/.test(text) ? attempt(() => jsonSource('', parseJsonWithBigInts(text), values)) : undefined;
  return json === undefined ? ['body', values.expressionOf('body', text) ?? quote(text)] : ['json', json];
}

/**
 * Returns the source code of a JSON value.
 * @param name the keys of the value and its parents, used to recognise secrets
 */
function jsonSource(name: string, value: unknown, values: Values): string {
  if (typeof value === 'string') return values.expressionOf(name, value) ?? quote(value);
  if (typeof value === 'number') return values.expressionOf(name, value) ?? String(value);
  if (typeof value === 'bigint') return values.expressionOf(name, value) ?? `${value}n`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value))
    return listOf(
      '[',
      value.map((each) => jsonSource(name, each, values)),
      ']',
    );
  const nameOf = (key: string) => (SECRET_OBJECT.test(name) ? `${name}_${key}` : key);
  return objectOf(Object.entries(value).map(([key, each]) => [key, jsonSource(nameOf(key), each, values)]));
}
