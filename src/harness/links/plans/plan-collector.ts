// Keeps the statements whose plans are wanted until a connection is free for them, and the plans until the next report.

import { planKey, type PlannedStatement, type PlanReading } from '../../result/plans/statement-plan.ts';
import type { CallReport, Edge, ReportOrder } from '../call-report.ts';
import { readSqlShape } from '../protocols/sql-shape.ts';
import { type Dialogue, leaveUnread, LOCKED, type PlanRequest } from './dialogue.ts';

/** Limit for the different statements of one process of links, which bounds the memory for their values. */
const MAX_STATEMENTS = 5_000;
/** A question can fail by chance, as when its table is locked. The statement then gets another one if it is sent again. */
const MAX_ATTEMPTS = 3;
/**
 * These statements could remove a table before its plan is read, or fail at the locks of a question. Such a word in a value only
 * delays its request.
 */
const NEEDS_TABLES_ALONE = /\b(?:drop|alter|rename|truncate|lock|nowait|template)\b/i;
/** A statement has this reading from its first request until a session asks for its plan. */
const NOT_ASKED: PlanReading = {
  kind: 'unread',
  reason: 'no connection to the database was left when the application had finished',
  isLate: true,
};
const UNANSWERED = leaveUnread('the database did not respond to EXPLAIN');

/** A connection to a database, as the collector needs it. */
export interface PlanSession {
  readonly edge: Edge;
  /** 'releasing' and 'asking' are the two steps of its dialogue. A 'frozen' session waits for its last response before them. */
  readonly state: 'forwarding' | 'frozen' | 'releasing' | 'asking' | 'over';
  readonly isIdle: boolean;
  /** Undefined unless the session can ask for plans. */
  readonly login: string | undefined;
  /** Cuts the session off from its caller for good, and asks for plans as soon as it is idle. */
  freeze(): void;
  /** Forwards the requests that have waited for other sessions, if they may pass now. */
  resume(): void;
}

interface WaitingStatement {
  readonly edge: Edge;
  readonly login: string;
  readonly request: PlanRequest;
}

export class PlanCollector {
  readonly sessions = new Set<PlanSession>();
  #order: ReportOrder = {};
  readonly #waiting = new Map<string, WaitingStatement>();
  /** For each statement so far, its failed questions, and the `nulls` of its best request. */
  readonly #known = new Map<string, { failures: number; nulls: number }>();
  /** The latest report of each statement. */
  readonly #reported = new Map<string, PlannedStatement>();
  /** With `cutsShort`, the ordered names that have not been sent yet. */
  #awaited: Set<string> | undefined;
  readonly #busy = new Set<PlanSession>();
  readonly #unreported: PlannedStatement[] = [];

  get isListening(): boolean {
    return this.#order.plans !== undefined;
  }

  take(order: ReportOrder): Required<Pick<CallReport, 'plans' | 'waitingPlans'>> {
    this.#order = order;
    if (order.cutsShort === true) this.#awaited ??= new Set(order.plans);
    if (order.finishedServer !== undefined) this.#finish(order.finishedServer);
    const edges = [...this.#waiting.values(), ...this.#busy].map(({ edge }) => [`${edge.from}\n${edge.to}`, edge] as const);
    return { plans: this.#unreported.splice(0), waitingPlans: [...new Map(edges).values()] };
  }

  add(edge: Edge, login: string, request: PlanRequest): void {
    const { plans = [] } = this.#order;
    const { name, nulls } = request;
    if (plans !== 'all' && !plans.includes(name)) return;
    const key = planKey({ to: edge.to, name });
    const { failures = 0, nulls: fewestNulls } = this.#known.get(key) ?? {};
    if (fewestNulls === undefined && this.#known.size >= MAX_STATEMENTS) return;
    const { findsRows, limits } = readSqlShape(name);
    if (!findsRows) return;
    const earlier = this.#reported.get(key);
    const limit = limits > 0 ? request.readLimit() : undefined;
    if (earlier === undefined) this.#queue(key, { to: edge.to, name, reading: NOT_ASKED, limit });
    else if ((limit ?? -1) > (earlier.limit ?? -1)) this.#queue(key, { ...earlier, limit });
    if (failures >= MAX_ATTEMPTS || (fewestNulls !== undefined && nulls >= fewestNulls)) return;
    this.#known.set(key, { failures, nulls });
    this.#waiting.set(key, { edge, login, request });
    this.#awaited?.delete(name);
  }

  /** Call this when the requests that `add` has got have been forwarded. */
  cutShortIfDue(): void {
    if (this.#awaited?.size !== 0) return;
    for (const session of this.sessions) session.freeze();
  }

  /** Whether a session should ask for plans, now that its caller has closed it. */
  wantsClosed({ edge, login }: PlanSession): boolean {
    // With `cutsShort`, the tables are known to be gone by then.
    if (this.#awaited !== undefined) return false;
    return [...this.#waiting.values()].some((each) => each.edge.to === edge.to && each.login === login);
  }

  /** Asks for the plans that fit a session. If the dialogue is given up, its open question waits for another session. */
  *askAll({ edge: { to }, login }: PlanSession, onAnswer: () => void): Dialogue<void> {
    const asked = new Set<WaitingStatement>();
    for (const [key, statement] of this.#waiting) {
      if (statement.edge.to !== to || statement.login !== login || asked.has(statement)) continue;
      asked.add(statement);
      this.#waiting.delete(key);
      let reading = UNANSWERED;
      try {
        reading = yield* statement.request.ask();
      } finally {
        if (reading === UNANSWERED || reading === LOCKED) this.#giveBack(key, statement, reading);
        else this.#report(key, statement, reading);
      }
      onAnswer();
    }
  }

  /** Call this after each change of a session's state. */
  follow(session: PlanSession): void {
    if (session.state === 'over') this.#busy.delete(session);
    else this.#busy.add(session);
    for (const each of this.sessions) each.resume();
  }

  /** Whether a request must wait. The caller of a closed connection may count on its locks being free, and on nobody using its tables. */
  mustWait({ to }: Edge, bytes: Buffer): boolean {
    if (this.#busy.size === 0) return false;
    const states = [...this.#busy].filter(({ edge }) => edge.to === to).map(({ state }) => state);
    return states.includes('releasing') || (states.includes('asking') && NEEDS_TABLES_ALONE.test(bytes.toString('latin1')));
  }

  #finish(to: string): void {
    const waiting = [...this.#waiting].filter(([, { edge }]) => edge.to === to);
    for (const [login, statements] of Map.groupBy(waiting, ([, each]) => each.login)) {
      const own = [...this.sessions].filter((each) => each.edge.to === to && each.login === login);
      if (own.some((each) => this.#busy.has(each))) continue;
      const open = own.filter(({ state }) => state === 'forwarding');
      // The fewer are frozen, the less a worker that still polls is hindered in its shutdown.
      const idle = open.find(({ isIdle }) => isIdle);
      for (const session of idle === undefined ? open : [idle]) session.freeze();
      if (open.length === 0) for (const [key] of statements) this.#waiting.delete(key);
    }
  }

  #giveBack(key: string, statement: WaitingStatement, reading: PlanReading): void {
    const known = this.#known.get(key);
    if (known === undefined || this.#waiting.has(key)) return;
    if (++known.failures < MAX_ATTEMPTS) this.#waiting.set(key, statement);
    else this.#report(key, statement, reading);
  }

  #report(key: string, { edge, request }: WaitingStatement, reading: PlanReading): void {
    if (reading.kind === 'unread') this.#known.set(key, { failures: (this.#known.get(key)?.failures ?? 0) + 1, nulls: Infinity });
    this.#queue(key, { to: edge.to, name: request.name, reading, limit: this.#reported.get(key)?.limit });
  }

  #queue(key: string, statement: PlannedStatement): void {
    this.#reported.set(key, statement);
    this.#unreported.push(statement);
  }
}
