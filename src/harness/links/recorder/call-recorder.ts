// Counts and records the requests and statements from one caller to one member, with the effects that faults had on them.

import type { Clock } from '../../../runtime/clock.ts';
import { shortenStatement } from '../../../telemetry/statement-names.ts';
import type { StatementEffect, StatementTraits } from '../protocols/database-protocol.ts';
import type { RequestHead } from '../protocols/http-labels.ts';
import { cacheByText } from '../protocols/text-cache.ts';
import { type CallLabel, StopReading } from '../protocols/wire-protocol.ts';
import { RouteNames } from '../route-names.ts';
import type { Direction } from '../rule.ts';
import { type CallLog, finishHash } from './call-log.ts';
import { recogniseDrivers } from './driver-names.ts';
import { type MutableRouteCounters, OpenCall } from './open-call.ts';
import type {
  CallCounters,
  LinkProtocol,
  RecordedCall,
  RecordedStatement,
  StatementCounters,
  StatementFault,
} from './records.ts';
import { describeRoute } from './request-traits.ts';

const MAX_ROUTES = 100;
const MAX_STATEMENTS = 500;
const MAX_SEARCHED_MESSAGES = 2_000;
const OTHER = '(other)';

/** Each record repeats its name, so whole statements would make details.json too large. */
const shorten = cacheByText((name) => ({ name: shortenStatement(name) }));

export interface CallRecorderOptions {
  readonly direction: Direction;
  readonly log: CallLog;
  readonly keepsCalls: boolean;
  readonly clock: Clock;
  /** After this many messages to a database, the caller's connections pass unread. Default: no limit. */
  readonly maxMessages?: number;
}

export interface OpenStatement {
  readonly traits: StatementTraits;
  readonly record: RecordedStatement;
  readonly counters: StatementCounters;
  readonly effect: StatementEffect | undefined;
}

export class CallRecorder {
  readonly #options: CallRecorderOptions;
  readonly #protocols = new Set<LinkProtocol>();
  readonly #routes = new Map<string, MutableRouteCounters>();
  readonly #routeNames = new RouteNames();
  /** For each digest, when a call with it last ended. The most recently used digest is last. */
  readonly #lastEnds = new Map<string, number | undefined>();
  readonly #statements = new Map<string, StatementCounters>();
  #isDatabase = false;
  /** The first record shares this list, and so gets the drivers that show later. */
  readonly #drivers: string[] = [];
  #messages = 0;

  constructor(options: CallRecorderOptions) {
    this.#options = options;
  }

  noteProtocol(protocol: LinkProtocol, isDatabase = false): void {
    this.#protocols.add(protocol);
    this.#isDatabase ||= isDatabase;
  }

  beginRequest(head: RequestHead): OpenCall {
    const { direction, log, keepsCalls, clock } = this.#options;
    const record: RecordedCall = { ...direction, protocol: head.protocol, route: describeRoute(head), startMs: clock.now() };
    const counters = this.#findRoute(
      head.protocol === 'grpc' ? record.route : this.#routeNames.limit(direction.to, record.route),
    );
    counters.calls++;
    this.noteProtocol(head.protocol);
    if (keepsCalls) log.add(record);
    return new OpenCall({ head, record, counters, log, clock, lastEnds: this.#lastEnds });
  }

  beginStatement(
    label: CallLabel,
    traits: StatementTraits,
    values: Buffer,
    connection: number,
    effect?: StatementEffect,
  ): OpenStatement {
    const { direction, log, keepsCalls, clock } = this.#options;
    const { protocol } = label;
    const { name } = shorten(label.name);
    const isWrite = traits.write !== undefined;
    const isFirst = this.#statements.size === 0;
    const counters = this.#findStatement(name, traits.tables);
    const digest = isWrite && keepsCalls ? finishHash(log.startHash(name).update(values)) : undefined;
    const tables = [...traits.tables];
    const record = {
      ...direction,
      protocol,
      name,
      tables,
      connection,
      startMs: clock.now(),
      digest,
      ...(isFirst && { drivers: this.#drivers }),
    };
    const statement = { traits, record, counters, effect };
    counters.calls++;
    if (isWrite) counters.writes++;
    if (effect !== undefined) markFault(statement, effect.action === 'lock' ? 'blocked' : 'refused');
    if (keepsCalls && (isWrite || effect !== undefined || counters.calls === 1)) log.addStatement(record);
    return statement;
  }

  /** Counts a message of the caller, and looks for the marks of its drivers. @throws StopReading after `maxMessages` */
  addMessage(message: Buffer): void {
    if (this.#messages === this.#options.maxMessages) throw new StopReading('no-calls');
    if (this.#messages++ < MAX_SEARCHED_MESSAGES)
      this.#drivers.push(...recogniseDrivers(message).filter((name) => !this.#drivers.includes(name)));
  }

  counters(): CallCounters {
    return {
      protocols: [...this.#protocols],
      routes: [...this.#routes.values()].map((counters) => ({ ...counters })),
      statements: this.#isDatabase ? [...this.#statements.values()].map((counters) => ({ ...counters })) : undefined,
    };
  }

  #findRoute(wanted: string): MutableRouteCounters {
    const route = this.#routes.has(wanted) || this.#routes.size < MAX_ROUTES ? wanted : OTHER;
    const counters = this.#routes.get(route) ?? { route, calls: 0, repeats: 0, answered: 0, lost: 0 };
    this.#routes.set(route, counters);
    return counters;
  }

  #findStatement(name: string, tables: readonly string[]): StatementCounters {
    const found = this.#statements.get(name);
    if (found !== undefined) return found;
    if (this.#statements.size >= MAX_STATEMENTS && name !== OTHER) return this.#findStatement(OTHER, []);
    const counters = { name, tables, calls: 0, writes: 0, lost: 0, refused: 0, blocked: 0, timedOut: 0 };
    this.#statements.set(name, counters);
    return counters;
  }
}

export function markFault({ record, counters }: OpenStatement, fault: StatementFault): void {
  record.fault = fault;
  counters[fault]++;
}
