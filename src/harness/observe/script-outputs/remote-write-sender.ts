// Sends one request as the specification of Prometheus's remote write 1.0 demands, in "Protocol" and "Retries & Backoff".

import { type Dispatcher, request } from 'undici';
import { backoffDelays } from '../../../reference/retry/backoff.ts';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { Random } from '../../../runtime/random.ts';
import type { RemoteWriteSettings } from '../../k6/push-settings.ts';
import { USER_AGENT } from '../../workloads/http/user-agent.ts';
import { PUSH_TIMEOUT_MS } from './pushed-output.ts';

const HEADERS = {
  'content-type': 'application/x-protobuf',
  'content-encoding': 'snappy',
  'x-prometheus-remote-write-version': '0.1.0',
  'user-agent': USER_AGENT,
};
const RESERVED_HEADERS = new Set([...Object.keys(HEADERS), 'connection', 'content-length', 'keep-alive', 'transfer-encoding']);

const BACKOFF = { baseMs: 200, capMs: 5_000, jitter: 'equal' } as const;
const MAX_ATTEMPTS = 6;
/** No retry begins later than this after the first attempt, so that a broken server cannot keep a run from ending. */
const RETRY_WINDOW_MS = 10_000;
/** Errors of a server that restarts or is overloaded. A wrong certificate or host name would only fail again. */
const TRANSIENT_ERROR = /^(ECONNREFUSED|ECONNRESET|EPIPE|ETIMEDOUT|EAI_AGAIN|UND_ERR_SOCKET|TimeoutError)$/;

export interface WriteDestination extends Pick<RemoteWriteSettings, 'url' | 'headers'> {
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly random: Random;
}

export interface WriteFailure {
  readonly reason: string;
  readonly isTransient: boolean;
  readonly retryAfterMs?: number | undefined;
}

/** Whether users cannot set this header. @param name in lower case */
export function isReservedHeader(name: string): boolean {
  return RESERVED_HEADERS.has(name);
}

/**
 * Resolves with the last failure, unless the server accepted an attempt. Never rejects.
 * @param signal ends the retries, but not an attempt that is under way
 */
export async function sendWriteRequest(
  body: Buffer,
  destination: WriteDestination,
  signal?: AbortSignal,
): Promise<WriteFailure | undefined> {
  const { clock, random } = destination;
  const delays = backoffDelays(BACKOFF, random);
  const deadlineMs = clock.now() + RETRY_WINDOW_MS;
  for (let attempt = 1; ; attempt++) {
    const failure = await sendOnce(body, destination);
    if (failure === undefined || !failure.isTransient || attempt === MAX_ATTEMPTS) return failure;
    const delayMs = Math.max(delays.next().value, failure.retryAfterMs ?? 0);
    if (clock.now() + delayMs > deadlineMs) return failure;
    try {
      await sleep(clock, delayMs, signal);
    } catch {
      return failure;
    }
  }
}

async function sendOnce(body: Buffer, { url, headers, dispatcher, clock }: WriteDestination): Promise<WriteFailure | undefined> {
  const custom = Object.fromEntries(Object.entries(headers).filter(([name]) => !isReservedHeader(name)));
  try {
    const signal = AbortSignal.timeout(PUSH_TIMEOUT_MS);
    const response = await request(url, { method: 'POST', headers: { ...HEADERS, ...custom }, body, dispatcher, signal });
    const status = response.statusCode;
    // The status alone decides about a retry, even if the body breaks off.
    const reason = describeRefusal(status, await response.body.text().catch(() => ''));
    if (reason === undefined) return undefined;
    const retryAfterMs = parseRetryAfter(String(response.headers['retry-after']), clock);
    return { reason, isTransient: status >= 500 || status === 429, retryAfterMs };
  } catch (error) {
    const { code, name } = error as NodeJS.ErrnoException;
    const isTransient = TRANSIENT_ERROR.test(typeof code === 'string' ? code : name);
    return { reason: errorMessage(error) || 'no connection', isTransient };
  }
}

function describeRefusal(status: number, body: string): string | undefined {
  const [line = ''] = body.trim().split('\n');
  const isPage = line.startsWith('<');
  if (isPage && status < 500) return `HTTP ${status} with a web page. Prometheus has the path /api/v1/write`;
  if (status < 300) return undefined;
  return line === '' || isPage ? `HTTP ${status}` : `HTTP ${status} (${line})`;
}

/** Returns milliseconds. The header has seconds or a date (RFC 9110, section 10.2.3). */
function parseRetryAfter(header: string, clock: Clock): number | undefined {
  const delayMs = /^\d+$/.test(header) ? 1_000 * Number(header) : Date.parse(header) - clock.wallTime();
  return Number.isNaN(delayMs) ? undefined : delayMs;
}
