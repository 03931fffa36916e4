// Reads traces from a Jaeger to which the services already send their spans.

import { unescape } from 'node:querystring';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ConfigurationError } from '../../../runtime/exit-code.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { listJaegerServices } from '../../../telemetry/jaeger-page.ts';
import { spansOfJaeger } from './jaeger-spans.ts';
import { decodeJson } from '../otlp/encoding.ts';
import type { ReceivedSpan } from './received-span.ts';
import { isForeign } from './span-names.ts';
import type { SpanSource } from './span-sources.ts';

const TIMEOUT_MS = 5_000;
const AT_ONCE = 4;
const MAX_BYTES = 16 * 2 ** 20;

export class JaegerReader implements SpanSource {
  /** The address without credentials, and without a slash at its end. */
  readonly origin: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #closed = new AbortController();
  /** Trace and span id of each span that was returned. */
  readonly #taken = new Set<string>();
  #problem: string | undefined;

  /** @param url address of Jaeger's page. A user and password in it are sent by basic authentication. */
  constructor(url: string) {
    const { origin, pathname, username, password } = new URL(url);
    const user = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64');
    this.origin = origin + pathname.replace(/\/(search)?\/?$/, '');
    this.#headers = username === '' && password === '' ? {} : { authorization: `Basic ${user}` };
  }

  /** Describes the latest failure to read a trace. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** @throws ConfigurationError if no Jaeger responds */
  async check(): Promise<void> {
    try {
      if ((await listJaegerServices((path) => this.#get(path))) === undefined)
        throw new Error('the server does not list services at /api/services or /api/v3/services, as Jaeger does');
    } catch (error) {
      throw new ConfigurationError(
        `no traces can be read from ${shownUrl(this.origin)}: ${reasonOf(error)}; --read-traces takes the address of Jaeger's page, usually with port 16686`,
      );
    }
  }

  /** Returns the system's spans that no earlier call has returned. Never rejects. */
  async take(traceIds: readonly string[]): Promise<ReceivedSpan[]> {
    const left = [...traceIds];
    const found: ReceivedSpan[][] = [];
    const work = async (): Promise<void> => {
      for (let traceId = left.pop(); traceId !== undefined; traceId = left.pop()) found.push(await this.#read(traceId));
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
    return found.flat().filter((span) => isForeign(span) && !this.has(span) && this.#taken.add(span.traceId + span.spanId));
  }

  /** Whether the span came from this Jaeger. */
  has({ traceId, spanId }: ReceivedSpan): boolean {
    return this.#taken.has(traceId + spanId);
  }

  close(): void {
    this.#closed.abort();
  }

  async #read(traceId: string): Promise<ReceivedSpan[]> {
    try {
      return spansOfJaeger((await this.#get(`traces/${traceId}`)) ?? {});
    } catch (error) {
      if (!this.#closed.signal.aborted) this.#problem = reasonOf(error);
      return [];
    }
  }

  /** Returns undefined if Jaeger does not have the resource. */
  async #get(path: string): Promise<unknown> {
    const signal = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const { ok, status, body } = await fetch(`${this.origin}/api/${path}`, {
      headers: this.#headers,
      redirect: 'manual',
      signal,
    });
    if (!ok || body === null) {
      await body?.cancel();
      if (status === 404) return undefined;
      throw new Error(`the server responded with status ${status}`);
    }
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    for await (const piece of body as AsyncIterable<Uint8Array>) {
      if ((bytes += piece.length) > MAX_BYTES)
        throw new Error(`Jaeger's response has more than ${MAX_BYTES} bytes, which is the limit`);
      pieces.push(piece);
    }
    return decodeJson(Buffer.concat(pieces).toString('utf8'));
  }
}

function reasonOf(error: unknown): string {
  const cause = error instanceof TypeError && error.cause !== undefined ? error.cause : error;
  return errorMessage(cause);
}
