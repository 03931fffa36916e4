// Counts the statements from one caller to one database, and chooses those that a fault acts on.

import type { Clock } from '../../../runtime/clock.ts';
import type { StatementEffect, StatementTraits } from '../protocols/interceptor.ts';
import { type CallLabel, StopReading } from '../protocols/wire-protocol.ts';
import { type CallLog, finishHash } from './call-log.ts';
import type { Direction } from '../rule.ts';
import { recogniseDrivers } from './driver-names.ts';
import type { RecordedStatement, StatementCounters, StatementFault, StatementRule } from './statements.ts';

const MAX_NAMES = 500;
const MAX_SEARCHED_MESSAGES = 2_000;
const OTHER = '(other)';

export interface StatementRecorderOptions {
  readonly direction: Direction;
  readonly log: CallLog;
  readonly keepsCalls: boolean;
  readonly clock: Clock;
  /** After this many messages of the caller, its connections pass unread. Default: no limit. */
  readonly maxMessages?: number;
}

export interface OpenStatement {
  readonly traits: StatementTraits;
  readonly record: RecordedStatement;
  readonly counters: StatementCounters;
  readonly effect: StatementEffect | undefined;
}

export class StatementRecorder {
  /** The first record shares this list, and so gets the drivers that show later. */
  readonly #drivers: string[] = [];
  #messages = 0;
  readonly #options: StatementRecorderOptions;
  readonly #counters = new Map<string, StatementCounters>();
  /** The rules in force, each with the time and the last connection's number when it was applied. */
  #rules = new Map<StatementRule, { readonly atMs: number; readonly connection: number }>();
  #connections = 0;

  constructor(options: StatementRecorderOptions) {
    this.#options = options;
  }

  /** Returns the number of a new connection. */
  open(): number {
    return ++this.#connections;
  }

  /** Counts a message of the caller, and looks for the marks of its drivers. @throws StopReading after `maxMessages` */
  addMessage(message: Buffer): void {
    if (this.#messages === this.#options.maxMessages) throw new StopReading('no-calls');
    if (this.#messages++ < MAX_SEARCHED_MESSAGES)
      this.#drivers.push(...recogniseDrivers(message).filter((name) => !this.#drivers.includes(name)));
  }

  setRules(rules: readonly StatementRule[]): void {
    const now = { atMs: this.#options.clock.now(), connection: this.#connections };
    this.#rules = new Map(rules.map((rule) => [rule, this.#rules.get(rule) ?? now]));
  }

  begin({ protocol, name }: CallLabel, traits: StatementTraits, values: Buffer, connection: number): OpenStatement {
    const { direction, log, keepsCalls, clock } = this.#options;
    const isWrite = traits.write !== undefined;
    const isFirst = this.#counters.size === 0;
    const counters = this.#countersFor(name, traits.tables);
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
    const statement = { traits, record, counters, effect: this.#findEffect(traits, connection) };
    counters.calls++;
    if (isWrite) counters.writes++;
    if (statement.effect !== undefined) markFault(statement, statement.effect.action === 'lock' ? 'blocked' : 'refused');
    if (keepsCalls && (isWrite || statement.effect !== undefined || counters.calls === 1)) log.addStatement(record);
    return statement;
  }

  /** Undefined if the caller has not connected to a database. */
  counters(): StatementCounters[] | undefined {
    return this.#connections === 0 ? undefined : [...this.#counters.values()].map((counters) => ({ ...counters }));
  }

  #findEffect({ write, asksForRole, tables }: StatementTraits, connection: number): StatementEffect | undefined {
    for (const [rule, start] of this.#rules)
      if (rule.action === 'lock') {
        const untilMs = start.atMs + rule.durationMs;
        if (tables.includes(rule.table) && this.#options.clock.now() < untilMs) return { action: 'lock', untilMs };
      } else if (connection <= start.connection && (write !== undefined || asksForRole)) return rule;
    return undefined;
  }

  /** Long statements are shortened, so two of one name may have different tables. */
  #countersFor(name: string, tables: readonly string[]): StatementCounters {
    const key = `${name}\n${tables.join()}`;
    const found = this.#counters.get(key);
    if (found !== undefined) return found;
    if (this.#counters.size >= MAX_NAMES && name !== OTHER) return this.#countersFor(OTHER, []);
    const counters = { name, tables, calls: 0, writes: 0, lost: 0, refused: 0, blocked: 0, timedOut: 0 };
    this.#counters.set(key, counters);
    return counters;
  }
}

export function markFault({ record, counters }: OpenStatement, fault: StatementFault): void {
  record.fault = fault;
  counters[fault]++;
}
