// Counts the requests of each route and the calls between services, for one stretch of a run. All times are wall times.

import type { Interval } from '../../../runtime/intervals.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { sum } from '../../../runtime/sum.ts';
import type { CallName, CallReport, Fate, ObservedCall } from '../../links/call-report.ts';
import { isSecondPhase, takeDecided } from '../../links/protocols/transaction.ts';
import { callKey } from '../../result/parts/calls.ts';
import { ABANDONED_MS, TRAILING_MS } from '../calls/background.ts';
import { routeKey, type SentRequest } from '../calls/call.ts';
import { CallAccount, digestOf } from './call-account.ts';
import { CountSeries } from './count-series.ts';
import type { ServiceRoles } from './service-roles.ts';
import { nameCall } from './write-traits.ts';

export interface RouteAccount {
  readonly id: string;
  readonly load: string;
  readonly name: string;
  /** The successful requests, at the times when they were sent. */
  readonly accepted: CountSeries;
  failed: number;
}

interface OpenTransaction {
  /** Undefined for a transaction that lies within one call, or that is prepared. */
  readonly number: number | undefined;
  readonly writes: (ObservedCall & { readonly account: CallAccount })[];
}

/** Limit for the different calls, and for the routes. */
export const MAX_ACCOUNTS = 2_000;
const MAX_KEPT_REQUESTS = 2_000;
const MAX_UNCOMMITTED = 20_000;
/** The clocks of the links and of the generators agree within this time. */
const SLACK_MS = 5;

export class Ledger {
  readonly roles: ServiceRoles;
  readonly fromMs: number;
  /** Whether some calls are known only by their totals, which do not show transactions. */
  isApproximate = false;
  readonly #accounts = new Map<string, CallAccount>();
  readonly #routes = new Map<string, RouteAccount>();
  readonly #requests: Interval[] = [];
  /** By connection. A prepared transaction has left its connection, and has the key of `preparedKey`. */
  readonly #transactions = new Map<string, OpenTransaction>();
  #uncommitted = 0;

  constructor(roles: ServiceRoles, fromMs: number) {
    this.roles = roles;
    this.fromMs = fromMs;
  }

  get accounts(): CallAccount[] {
    return [...this.#accounts.values()];
  }

  get routes(): RouteAccount[] {
    return [...this.#routes.values()];
  }

  get accepted(): number {
    return sum(this.routes, ({ accepted }) => accepted.total);
  }

  /**
   * @param originMs the wall time to which the request's times are relative
   * @param findService returns the service that got it
   */
  addRequest(request: SentRequest, originMs: number, findService: () => string | undefined): void {
    const { load, name, outcome } = request;
    const [key, fromMs, toMs] = [routeKey(request), originMs + request.fromMs, originMs + request.toMs];
    // The calls of `setup` lie outside every request, but are no background work.
    if (this.#requests.length === 0)
      for (const account of this.#accounts.values()) account.samplesMs = account.samplesMs.filter((atMs) => atMs >= fromMs);
    if (this.#requests.length < MAX_KEPT_REQUESTS)
      this.#requests.push({ fromMs, toMs: toMs + (outcome === 'abandoned' ? ABANDONED_MS : 0) });
    if (!this.#routes.has(key) && this.#routes.size < MAX_ACCOUNTS)
      this.#routes.set(key, { id: digestOf(key), load, name: hideSecrets(name), accepted: new CountSeries(), failed: 0 });
    const route = this.#routes.get(key);
    if (outcome === 'ok' && route !== undefined) this.roles.addFront(route.id, findService);
    if (outcome === 'ok') route?.accepted.add(fromMs);
    else if (route !== undefined) route.failed++;
  }

  addReport(report: CallReport, nowMs: number): void {
    this.roles.addReport(report);
    for (const call of report.calls) this.#addCall(call);
    if (report.truncatedFromMs !== undefined) this.#addRest(report, nowMs);
  }

  /** Returns the successful writes of workers, and those that other services mostly make while no request is in flight. */
  listBackgroundWrites(): CallAccount[] {
    const writes = this.accounts.filter(
      (each) =>
        each.write !== undefined &&
        each.calls.total > 0 &&
        !this.roles.timers.has(each.id) &&
        (this.roles.isWorker(each.call.from) || this.#liesOutsideRequests(each)),
    );
    const isInQueue = ({ write, call }: CallAccount): boolean =>
      write?.store === 'redis' && (this.roles.isQueue(call.to) || this.roles.hasSeveralCallers(call.to));
    // If a service has results elsewhere, its writes to a shared Redis are the records of its queue, or a cache.
    const withResults = new Set(writes.filter((each) => !isInQueue(each)).map(({ call }) => call.from));
    return writes.filter((each) => !isInQueue(each) || !withResults.has(each.call.from));
  }

  #liesOutsideRequests({ samplesMs, write }: CallAccount): boolean {
    const requests = this.#requests;
    const knownUntilMs = requests.length < MAX_KEPT_REQUESTS ? Infinity : (requests[MAX_KEPT_REQUESTS / 2]?.fromMs ?? 0);
    const samples = samplesMs.filter((atMs) => atMs <= knownUntilMs);
    // A service often fills its cache without waiting for the reply.
    const afterMs = write?.store === 'redis' ? TRAILING_MS : SLACK_MS;
    const outside = samples.filter(
      (atMs) => !requests.some((each) => atMs >= each.fromMs - SLACK_MS && atMs <= each.toMs + afterMs),
    );
    return requests.length > 0 && outside.length > samples.length / 2;
  }

  #addCall(call: ObservedCall): void {
    const account = this.#findAccount(call);
    if (account !== undefined) account.responseBytes += call.responseBytes;
    account?.sent.add(call.endMs);
    if (isSecondPhase(call)) return this.#decide(preparedKey(call), call.fate, call);
    if (call.transaction === undefined && call.ownFate === undefined) return account?.add(call);
    const connection = `${call.from} ${call.to} ${call.connection}`;
    if (this.#transactions.get(connection)?.number !== call.transaction) this.#decide(connection, 'unknown');
    if (call.ownFate === undefined) this.#addToTransaction(connection, call, account);
    if (call.fate !== undefined) this.#decide(connection, call.fate, call);
    if (call.ownFate === undefined) return;
    this.#addToTransaction(connection, { ...call, error: undefined }, account);
    this.#decide(connection, call.ownFate, call);
  }

  #addToTransaction(connection: string, call: ObservedCall, account: CallAccount | undefined): void {
    if (account?.write === undefined || (call.error !== undefined && call.error !== 'closed')) return account?.add(call);
    this.#openTransaction(connection, call.transaction).writes.push({ ...call, account });
    if (++this.#uncommitted > MAX_UNCOMMITTED) this.#assumeCommits();
  }

  #openTransaction(key: string, number: number | undefined): OpenTransaction {
    return this.#transactions.getOrInsert(key, { number, writes: [] });
  }

  /** @param end the call that decides. Without it, the fate is that of all open writes */
  #decide(connection: string, fate: Fate, end?: ObservedCall): void {
    if (fate === 'open') return;
    const open = this.#transactions.get(connection)?.writes ?? [];
    for (const { account, ...write } of takeDecided(open, end ?? {})) {
      if (fate === 'prepared' && end?.preparedId !== undefined) {
        this.#openTransaction(preparedKey(end), undefined).writes.push({ ...write, account });
        continue;
      }
      this.#uncommitted--;
      if (fate === 'committed') account.add({ ...write, endMs: end?.endMs ?? write.endMs });
      else if (fate === 'undone') account.undo(write, end?.error);
      else account.unanswered++;
    }
    if (open.length === 0) this.#transactions.delete(connection);
  }

  #assumeCommits(): void {
    this.isApproximate = true;
    for (const connection of this.#transactions.keys()) this.#decide(connection, 'committed');
  }

  /** Adds the calls that a report has only in its totals. */
  #addRest({ calls, totals }: CallReport, endMs: number): void {
    this.#assumeCommits();
    const listed = Map.groupBy(calls, callKey);
    for (const total of totals) {
      const [account, own = []] = [this.#findAccount(total), listed.get(callKey(total))];
      if (account === undefined || total.calls <= own.length) continue;
      const rest = (field: 'rows' | 'affectedRows'): number | undefined =>
        total[field] && total[field] - sum(own, (call) => call[field] ?? 0);
      const errors = total.errors - own.filter(({ error }) => error !== undefined).length;
      const successes = total.calls - own.length - errors;
      account.sent.add(endMs, successes + errors);
      account.unanswered += errors;
      if (successes > 0)
        account.add({ endMs, rows: rest('rows'), affectedRows: rest('affectedRows'), requestBytes: 0 }, successes);
    }
  }

  #findAccount(seen: CallName): CallAccount | undefined {
    if (seen.role !== undefined) return undefined;
    const { serviceOf } = this.roles;
    const call = {
      from: serviceOf(seen.from),
      to: serviceOf(seen.to),
      protocol: seen.protocol,
      kind: seen.kind,
      name: nameCall(seen),
    };
    const key = callKey(call);
    if (!this.#accounts.has(key) && this.#accounts.size < MAX_ACCOUNTS) this.#accounts.set(key, new CallAccount(call));
    return this.#accounts.get(key);
  }
}

/** Any connection to the database may finish a prepared transaction. */
function preparedKey({ to, preparedId }: ObservedCall): string {
  return `${to} prepared ${preparedId}`;
}

/** Whether a route's method says that it changes nothing. */
export function isReadRoute({ name }: Pick<RouteAccount, 'name'>): boolean {
  return /^(?:GET|HEAD|OPTIONS)\b/.test(name);
}

/** Returns the routes that may change something, or all if there are none. */
export function preferWriting(routes: readonly RouteAccount[]): readonly RouteAccount[] {
  return routes.every(isReadRoute) ? routes : routes.filter((route) => !isReadRoute(route));
}
