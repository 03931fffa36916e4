// Chooses the requests and statements from one caller to one member that a fault acts on.

import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import type { StatementEffect, StatementTraits } from '../protocols/database-protocol.ts';
import type { RequestHead } from '../protocols/http-labels.ts';
import type { RequestEffect } from '../protocols/interceptor.ts';
import { requestPath } from '../recorder/request-traits.ts';
import type { LinkRule } from '../rule.ts';
import { matchesRoute, type RequestRule, type StatementRule } from './call-rules.ts';

export class CallFaults {
  readonly #clock: Clock;
  readonly #random: Random;
  #requestRules: readonly RequestRule[] = [];
  /** When each rule first acted. */
  readonly #ruleStarts = new WeakMap<RequestRule, number>();
  /** The rules in force, each with the time and the last connection's number when it was applied. */
  #statementRules = new Map<StatementRule, { readonly atMs: number; readonly connection: number }>();
  #connections = 0;

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  get hasRequestRules(): boolean {
    return this.#requestRules.length > 0;
  }

  setRules({ requests = [], statements = [] }: LinkRule): void {
    const now = { atMs: this.#clock.now(), connection: this.#connections };
    this.#requestRules = requests;
    this.#statementRules = new Map(statements.map((rule) => [rule, this.#statementRules.get(rule) ?? now]));
  }

  /** Returns the number of a new connection to a database. */
  numberConnection(): number {
    return ++this.#connections;
  }

  findStatementEffect({ write, asksForRole, tables }: StatementTraits, connection: number): StatementEffect | undefined {
    for (const [rule, start] of this.#statementRules)
      if (rule.action === 'lock') {
        const untilMs = start.atMs + rule.durationMs;
        if (tables.includes(rule.table) && this.#clock.now() < untilMs) return { action: 'lock', untilMs };
      } else if (connection <= start.connection && (write !== undefined || asksForRole)) return rule;
    return undefined;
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
    const rule = this.#requestRules.find((each) => selects(each) && this.#random.chance(each.share));
    if (rule === undefined) return undefined;
    const nowMs = this.#clock.now();
    const startMs = this.#ruleStarts.get(rule) ?? nowMs;
    this.#ruleStarts.set(rule, startMs);
    return rule.effects[Math.floor((nowMs - startMs) / rule.turnMs) % rule.effects.length];
  }

  /** Whether the rule that an effect was drawn from still applies. */
  isInForce(effect: RequestEffect): boolean {
    return this.#requestRules.some(({ effects }) => effects.includes(effect));
  }
}
