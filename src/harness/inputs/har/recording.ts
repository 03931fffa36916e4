// Reads a browser's recording (HAR 1.2), and picks the requests that a load test should repeat.

import { getPublicSuffix } from 'tough-cookie';
import { z } from 'zod';
import { type HtmlElement, parseElements } from '../../workloads/clients/html/elements.ts';
import { REDIRECTS } from '../../workloads/http/redirect-rules.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { UsageError } from '../../../runtime/exit-code.ts';

const text = z
  .string()
  .nullish()
  .transform((given) => given ?? '');
const pairs = z
  .array(z.object({ name: z.string(), value: text, fileName: z.string().optional(), contentType: text }))
  .nullish()
  .transform((given) => given ?? []);

const entry = z.object({
  startedDateTime: text,
  time: z.number().nullish(),
  /** The kind of resource, such as 'image'. Only Chromium writes this field. */
  _resourceType: text,
  request: z.object({
    method: z.string(),
    url: z.string(),
    headers: pairs,
    postData: z.object({ mimeType: text, text, params: pairs }).nullish(),
  }),
  response: z.object({
    status: z.number(),
    headers: pairs,
    cookies: pairs,
    content: z.object({ mimeType: text, text, encoding: text }).nullish(),
  }),
});
export type Entry = z.output<typeof entry>;

/** A request that the flow makes. The client follows its redirects by itself. */
export interface Visit {
  readonly url: URL;
  readonly request: Entry['request'];
  /** The HAR entry of the request, followed by the entries of its redirects. */
  readonly chain: readonly Entry[];
  /** The body of the last response. Empty if the recording lacks it. */
  readonly text: string;
  /** The elements of that body, if it is HTML. */
  readonly elements: readonly HtmlElement[];
  /** Milliseconds for which the browser was idle before this request. */
  readonly idleMs: number;
}

export interface Recording {
  readonly origin: string;
  readonly visits: readonly Visit[];
  /** Number of all requests in the file. */
  readonly recorded: number;
  /** Hosts of other sites, such as those of analytics. */
  readonly otherHosts: readonly string[];
  /** Origins of the opened sites to which a request was redirected from another origin. */
  readonly redirectOrigins: readonly string[];
}

const STATIC_KIND =
  /^(image|stylesheet|script|font|media|manifest|texttrack|ping|preflight|cspviolationreport|prefetch|websocket)$/;
const STATIC_TYPE = /^(image|font|audio|video)\/|css|(java|ecma)script|wasm|font-|manifest\+json/i;
const STATIC_PATH = /\.([cm]?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|[ot]tf|eot|mp[34]|webm|wasm|webmanifest)$/i;

/** @throws UsageError */
export function readRecording(content: string, file: string): Recording {
  const json = attempt((): unknown => JSON.parse(content));
  if (json === undefined)
    throw new UsageError(
      `${file} is not JSON: it is not a HAR file, or it is truncated. Export it again from the Network tab of the browser's developer tools`,
    );
  const parsed = z.object({ log: z.object({ entries: z.array(entry) }) }).safeParse(json);
  if (!parsed.success)
    throw new UsageError(
      `${file} is not a HAR file: ${parsed.error.issues[0]?.path.join('.') || 'log'} is missing or wrong. Export it again from the Network tab of the browser's developer tools`,
    );
  const all = parsed.data.log.entries.toSorted((a, b) => startOf(a) - startOf(b));
  const wanted = chainsOf(all.filter(({ request }) => /^https?:/i.test(request.url) && URL.canParse(request.url))).filter(
    isWanted,
  );
  const urlOf = ([first]: readonly Entry[]) => new URL((first as Entry).request.url);
  const main = wanted.find(isPage) ?? wanted[0];
  if (main === undefined)
    throw new UsageError(
      `${file} has no request to repeat: static files, beacons, preflights, WebSockets and requests without a response are left out. Record a visit that loads a page or calls an API`,
    );
  // Keep the requests to every site that the user has opened or logged in to, such as an identity provider.
  const opened = wanted.filter(
    (chain) => chain === main || isPage(chain) || headerOf((chain[0] as Entry).request, 'authorization') !== '',
  );
  const sites = new Set([...opened.map(urlOf), new URL((main.at(-1) as Entry).request.url)].map(siteOf));
  const { own = [], other = [] } = Object.groupBy(wanted, (chain) => (sites.has(siteOf(urlOf(chain))) ? 'own' : 'other'));
  const origins = [...Map.groupBy(own, (chain) => urlOf(chain).origin)].sort(([, a], [, b]) => b.length - a.length);
  let busyUntilMs = Infinity;
  const visits = own.map((chain): Visit => {
    const [first, last] = [chain[0] as Entry, chain.at(-1) as Entry];
    const idleMs = Math.max(0, startOf(first) - busyUntilMs);
    const endMs = startOf(last) + (isEventStream(last) ? 0 : Math.max(0, last.time ?? 0));
    busyUntilMs = busyUntilMs === Infinity ? endMs : Math.max(busyUntilMs, endMs);
    const { text: body = '', encoding } = last.response.content ?? {};
    const decoded = encoding === 'base64' ? Buffer.from(body, 'base64').toString() : body;
    const elements = /html/i.test(typeOf(last.response)) || /^\s*</.test(decoded) ? parseElements(decoded) : [];
    return { url: urlOf(chain), request: first.request, chain, text: decoded, elements, idleMs };
  });
  const otherHosts = [...new Set(other.map((chain) => urlOf(chain).host))];
  const redirected = own.flatMap((chain) =>
    chain
      .map(({ request }) => new URL(request.url))
      .filter((url) => url.origin !== urlOf(chain).origin && sites.has(siteOf(url))),
  );
  const redirectOrigins = [...new Set(redirected.map(({ origin }) => origin))];
  return { origin: origins[0]?.[0] ?? '', visits, recorded: all.length, otherHosts, redirectOrigins };
}

export function headerOf({ headers }: Pick<Entry['request'], 'headers'>, name: string): string {
  return headers.find((header) => header.name.toLowerCase() === name)?.value ?? '';
}

export function isEventStream({ response }: Entry): boolean {
  return /event-stream/i.test(typeOf(response));
}

function typeOf(response: Entry['response']): string {
  return headerOf(response, 'content-type') || (response.content?.mimeType ?? '');
}

function startOf({ startedDateTime }: Entry): number {
  return Date.parse(startedDateTime) || 0;
}

function siteOf({ hostname }: URL): string {
  return /^[\d.]+$|^\[/.test(hostname)
    ? hostname
    : (attempt(() => getPublicSuffix(hostname, { allowSpecialUseDomain: true })) ?? hostname);
}

/** Puts each request together with the requests that its redirects caused. */
function chainsOf(entries: readonly Entry[]): Entry[][] {
  const chains: Entry[][] = [];
  const awaited = new Map<string, Entry[]>();
  const withoutFragment = (url: URL | null) => url?.href.replace(/#.*/s, '') ?? '';
  for (const each of entries) {
    const url = withoutFragment(new URL(each.request.url));
    const chain = awaited.get(url) ?? [];
    awaited.delete(url);
    if (chain.push(each) === 1) chains.push(chain);
    const location = headerOf(each.response, 'location');
    if (isRedirect(each) && location !== '') awaited.set(withoutFragment(URL.parse(location, url)), chain);
  }
  return chains;
}

export function isRedirect({ response }: Entry): boolean {
  return REDIRECTS.has(response.status);
}

function isWanted(chain: readonly Entry[]): boolean {
  const [{ request, response, _resourceType: kind }, last] = [chain[0] as Entry, chain.at(-1) as Entry];
  const isPreflight = request.method === 'OPTIONS' && headerOf(request, 'access-control-request-method') !== '';
  const isFile = STATIC_TYPE.test(typeOf(last.response)) || STATIC_PATH.test(new URL(request.url).pathname);
  return response.status >= 200 && !isPreflight && !STATIC_KIND.test(kind) && !(request.method === 'GET' && isFile);
}

/** Whether the request loads a top-level page. Documents in frames, such as advertisements, do not count. */
function isPage([first]: readonly Entry[]): boolean {
  const { request } = first as Entry;
  const destination = headerOf(request, 'sec-fetch-dest');
  return destination === '' ? headerOf(request, 'accept').startsWith('text/html') : destination === 'document';
}
