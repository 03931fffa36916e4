// Counts the calls from one caller to one member, and chooses those that a fault acts on.

import type { Hash } from 'node:crypto';
import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { RouteNames } from '../route-names.ts';
import { StatementRecorder, type StatementRecorderOptions } from './statement-recorder.ts';
import { type CallLog, finishHash } from './call-log.ts';
import type { CallCounters, LinkProtocol, RecordedCall, RouteCounters } from './records.ts';
import { matchesRoute, type RequestEffect, type RequestRule } from '../faults/request-rule.ts';
import { describeRoute, findIdempotencyKey, isWrite, type RequestHead, requestPath } from './request-traits.ts';

const MAX_ROUTES = 100;
const OTHER_ROUTES = '(other)';
/** A repeat is recognised among this many different requests. */
const MAX_DIGESTS = 10_000;
/** Bytes at the start of a body that are searched for a key, and that stand for a response. */
const SAMPLE_BYTES = 16_384;

type MutableRouteCounters = { -readonly [Name in keyof RouteCounters]: RouteCounters[Name] };

export interface CallRecorderOptions extends StatementRecorderOptions {
  /** Returns the rules that are in force now. */
  readonly rules: () => readonly RequestRule[];
  readonly random: Random;
}

export class CallRecorder {
  readonly statements: StatementRecorder;
  readonly #options: CallRecorderOptions;
  readonly #protocols = new Set<LinkProtocol>();
  readonly #routes = new Map<string, MutableRouteCounters>();
  readonly #routeNames = new RouteNames();
  /** For each digest, when a call with it last ended. The most recently used digest is last. */
  readonly #lastEnds = new Map<string, number | undefined>();
  /** When each rule first acted. */
  readonly #ruleStarts = new WeakMap<RequestRule, number>();

  constructor(options: CallRecorderOptions) {
    this.#options = options;
    this.statements = new StatementRecorder(options);
  }

  get hasRules(): boolean {
    return this.#options.rules().length > 0;
  }

  noteProtocol(protocol: LinkProtocol): void {
    this.#protocols.add(protocol);
  }

  /** Draws what happens to a request. The first rule that selects it wins. */
  drawEffect(head: RequestHead): RequestEffect | undefined {
    return this.#draw(({ routes }) => routes?.some((route) => matchesRoute(route, head.method, requestPath(head))) ?? true);
  }

  /** Draws whether the reply that commits these statements is lost. A statement's first word counts as its method. */
  drawLostReply(statements: readonly string[]): RequestEffect | undefined {
    const selects = (route: string): boolean => statements.some((name) => `${name.toUpperCase()} `.startsWith(`${route} `));
    return this.#draw(({ effects, routes }) => effects[0]?.action === 'lose' && (routes?.some(selects) ?? true));
  }

  #draw(selects: (rule: RequestRule) => boolean): RequestEffect | undefined {
    const { rules, random, clock } = this.#options;
    const rule = rules().find((each) => selects(each) && random.chance(each.share));
    if (rule === undefined) return undefined;
    const nowMs = clock.now();
    const startMs = this.#ruleStarts.get(rule) ?? nowMs;
    this.#ruleStarts.set(rule, startMs);
    return rule.effects[Math.floor((nowMs - startMs) / rule.turnMs) % rule.effects.length];
  }

  /** Whether the rule that an effect was drawn from still applies. */
  isInForce(effect: RequestEffect): boolean {
    return this.#options.rules().some(({ effects }) => effects.includes(effect));
  }

  begin(head: RequestHead): OpenCall {
    const { direction, log, keepsCalls, clock } = this.#options;
    const record: RecordedCall = { ...direction, protocol: head.protocol, route: describeRoute(head), startMs: clock.now() };
    const counters = this.#countersFor(
      head.protocol === 'grpc' ? record.route : this.#routeNames.limit(direction.to, record.route),
    );
    counters.calls++;
    this.noteProtocol(head.protocol);
    if (keepsCalls) log.add(record);
    return new OpenCall({ head, record, counters, log, clock, lastEnds: this.#lastEnds });
  }

  counters(): CallCounters {
    return {
      protocols: [...this.#protocols],
      routes: [...this.#routes.values()].map((counters) => ({ ...counters })),
      statements: this.statements.counters(),
    };
  }

  #countersFor(wanted: string): MutableRouteCounters {
    const route = this.#routes.has(wanted) || this.#routes.size < MAX_ROUTES ? wanted : OTHER_ROUTES;
    const counters = this.#routes.get(route) ?? { route, calls: 0, repeats: 0, answered: 0, lost: 0 };
    this.#routes.set(route, counters);
    return counters;
  }
}

interface OpenCallParts {
  readonly head: RequestHead;
  readonly record: RecordedCall;
  readonly counters: MutableRouteCounters;
  readonly log: CallLog;
  readonly clock: Clock;
  readonly lastEnds: Map<string, number | undefined>;
}

/** A call in progress. The request and the response may end in either order. */
export class OpenCall {
  readonly #parts: OpenCallParts;
  readonly #hash: Hash;
  #requestSample = '';
  #responseSample = '';

  constructor(parts: OpenCallParts) {
    this.#parts = parts;
    this.#hash = parts.log.startHash(`${parts.head.method} ${parts.head.target}\n`);
  }

  get isRequestComplete(): boolean {
    return this.#parts.record.digest !== undefined;
  }

  addRequestBody(bytes: Buffer): void {
    if (this.isRequestComplete) return;
    this.#hash.update(bytes);
    this.#requestSample = extendSample(this.#requestSample, bytes);
  }

  endRequest(): void {
    if (this.isRequestComplete) return;
    const { head, record, counters, log, lastEnds } = this.#parts;
    const digest = (record.digest = finishHash(this.#hash));
    record.isWrite = isWrite(head, this.#requestSample);
    const key = findIdempotencyKey(head, this.#requestSample);
    if (key !== undefined) record.keyDigest = finishHash(log.startHash(key));
    const lastEndMs = lastEnds.get(digest);
    if (lastEndMs !== undefined && lastEndMs <= record.startMs) record.pauseMs = record.startMs - lastEndMs;
    if (lastEnds.delete(digest)) counters.repeats++;
    lastEnds.set(digest, record.endMs ?? lastEndMs);
    if (lastEnds.size > MAX_DIGESTS) lastEnds.delete(lastEnds.keys().next().value as string);
  }

  setStatus(status: number): void {
    this.#parts.record.status = status;
  }

  addResponseBody(bytes: Buffer): void {
    if (this.#parts.record.isWrite === true) this.#responseSample = extendSample(this.#responseSample, bytes);
  }

  /** Call this when the member's response is complete, even if the caller does not get it. */
  endResponse(): void {
    const { head, record, log } = this.#parts;
    if (record.isWrite !== true) return;
    // A response that only repeats its request, such as {"charged":"order-7"}, must not look like a stored result.
    const requestWords = new Set(`${head.target} ${this.#requestSample}`.match(/[\w-]+/g));
    const own = this.#responseSample.replaceAll(/[\w-]+/g, (word) => (requestWords.has(word) ? '' : word));
    record.responseDigest = finishHash(log.startHash(own));
  }

  /** Call this when a fault has had its effect on the call. */
  setFault(fault: NonNullable<RecordedCall['fault']>): void {
    const { record, counters } = this.#parts;
    if (record.fault === undefined) counters[fault]++;
    record.fault = fault;
  }

  /** Call this when the call is over for the caller. Later calls of this method are ignored. */
  end(): void {
    const { record, clock, lastEnds } = this.#parts;
    if (record.endMs !== undefined) return;
    record.endMs = clock.now();
    if (record.digest !== undefined && lastEnds.has(record.digest)) lastEnds.set(record.digest, record.endMs);
  }
}

function extendSample(sample: string, bytes: Buffer): string {
  return sample + bytes.toString('latin1', 0, SAMPLE_BYTES - sample.length);
}
