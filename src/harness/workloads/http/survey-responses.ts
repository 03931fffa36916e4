// Watches HTTP responses while the survey sends single requests. It notices empty lists. While data is added, it also answers
// deletions and repeated reads itself, so that a flow runs as usual but only its writes reach the system.

import { attempt } from '../../../runtime/attempt.ts';
import type { KeptResponse, ResponseWatcher, WatchedRequest } from '../response-watcher.ts';
import { isExpected } from './answer.ts';
import { decompressed } from './decoding.ts';
import type { AnswerReader, Headers } from './read-exchange.ts';
import { Decoys } from './decoys.ts';
import { HangingRoutes } from './hanging-routes.ts';

/** Limits for the responses that are kept to answer repeated reads. */
const MAX_KEPT = { responses: 2_000, bytes: 2 ** 25 };
const MAX_EMPTY_LIST_BYTES = 2_048;
const READS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

/** Stands in for the response of a route that would hang. */
export const UNAVAILABLE: KeptResponse = { status: 503, headers: {}, body: Buffer.alloc(0) };

export class SurveyResponses implements ResponseWatcher {
  readonly hanging: HangingRoutes = new HangingRoutes();
  readonly decoys: Decoys = new Decoys();
  withholdsDeletions = false;
  replaysReads = false;
  /** Turned off for good if a flow needs fresh responses, as for a token that works only once. */
  mayReplay = true;
  readonly #kept = new Map<string, KeptResponse>();
  /** A flow that asks for a URL twice in a round may be waiting for a change. */
  readonly #readInRound = new Set<string>();
  #keptBytes = 0;
  #latest: ResponseCopy | undefined;
  #wasSubstituted = false;
  #awaitedServers: readonly string[] = [];

  beginRound(): void {
    this.#readInRound.clear();
  }

  divert(outgoing: WatchedRequest): string | undefined {
    return this.decoys.divert(outgoing);
  }

  substitute(outgoing: WatchedRequest): KeptResponse | undefined {
    // A redirect of a request that was sent is followed for real.
    if (this.#latest !== undefined) return undefined;
    this.#awaitedServers = this.hanging.beginRequest(outgoing);
    if (this.#awaitedServers.length > 0) return UNAVAILABLE;
    const response = outgoing.method === 'DELETE' ? this.#answerDeletion(outgoing) : this.#answerRead(outgoing);
    if (response === undefined || !isExpected(outgoing, response.status)) return undefined;
    this.#wasSubstituted = true;
    return response;
  }

  watch(outgoing: WatchedRequest): AnswerReader {
    return (this.#latest = new ResponseCopy(
      outgoing,
      this.replaysReads ? MAX_KEPT.bytes - this.#keptBytes : MAX_EMPTY_LIST_BYTES,
    ));
  }

  /** Ends the latest request. */
  endRequest(
    hasSucceeded: boolean,
    hasTimedOut = false,
  ): { readonly wasSent: boolean; readonly isEmptyList: boolean; readonly outside?: readonly string[] } {
    const outside = this.#awaitedServers;
    this.#awaitedServers = [];
    if (outside.length > 0) return { wasSent: true, isEmptyList: false, outside };
    if (this.#latest !== undefined) this.hanging.endRequest(this.#latest.outgoing, hasTimedOut);
    const [copy, wasSent] = [this.#latest, !this.#wasSubstituted];
    [this.#latest, this.#wasSubstituted] = [undefined, false];
    const response = hasSucceeded && copy !== undefined && isRead(copy.outgoing.method) ? copy.response : undefined;
    if (copy === undefined || response === undefined) return { wasSent, isEmptyList: false };
    const key = keyOf(copy.outgoing);
    // A response with a cookie may carry a token that only works once.
    if (
      this.replaysReads &&
      !this.#kept.has(key) &&
      this.#kept.size < MAX_KEPT.responses &&
      !('set-cookie' in response.headers)
    ) {
      this.#kept.set(key, response);
      this.#keptBytes += response.body.length;
    }
    const parse = (): unknown => JSON.parse(String(decompressed(response.body, response.headers, MAX_EMPTY_LIST_BYTES, 'whole')));
    return { wasSent, isEmptyList: response.body.length <= MAX_EMPTY_LIST_BYTES && isEmptyList(attempt(parse)) };
  }

  #answerDeletion(outgoing: WatchedRequest): KeptResponse | undefined {
    const status = this.withholdsDeletions ? [204, 200, 202].find((each) => isExpected(outgoing, each)) : undefined;
    return status === undefined ? undefined : { status, headers: {}, body: Buffer.from('{}') };
  }

  #answerRead(outgoing: WatchedRequest): KeptResponse | undefined {
    const key = keyOf(outgoing);
    if (!this.replaysReads || this.#readInRound.has(key)) return undefined;
    this.#readInRound.add(key);
    return this.#kept.get(key);
  }
}

export function isRead(method: string): boolean {
  return READS.has(method);
}

function keyOf({ method, origin, path }: WatchedRequest): string {
  return `${method} ${origin}${path}`;
}

/** Whether a JSON value is `[]`, or an envelope such as `{ "items": [], "total": 0 }`. An object with an id is an item. */
export function isEmptyList(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  if (typeof value !== 'object' || value === null || ['id', '_id', 'uuid', 'name', 'slug'].some((key) => key in value))
    return false;
  const lists = Object.entries(value).filter(
    ([key, each]) => (Array.isArray(each) || key === 'data') && !/^(errors|warnings|messages|links)$/.test(key),
  );
  return lists.length > 0 && lists.every(([, each]) => isEmptyList(each));
}

class ResponseCopy implements AnswerReader {
  readonly outgoing: WatchedRequest;
  readonly #pieces: Buffer[] = [];
  #head: Omit<KeptResponse, 'body'> | undefined;
  #roomBytes: number;

  constructor(outgoing: WatchedRequest, maxBytes: number) {
    this.outgoing = outgoing;
    this.#roomBytes = maxBytes;
  }

  /** Undefined if the body was too long. */
  get response(): KeptResponse | undefined {
    return this.#roomBytes < 0 ? undefined : this.#head && { ...this.#head, body: Buffer.concat(this.#pieces) };
  }

  began(status: number, headers: Headers): void {
    this.#head = { status, headers };
  }

  received(piece: Buffer): void {
    if ((this.#roomBytes -= piece.length) >= 0) this.#pieces.push(Buffer.from(piece));
  }
}
