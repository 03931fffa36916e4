// Manages the user's clients: keeps one for each virtual user, and replaces a client that may be broken.
// A client that failed is not used again, because its late response could be taken for that of the next operation.

import { setMaxListeners } from 'node:events';
import { LONGEST_TIMER_MS, sleep } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { asParentOfUserSpans } from '../../../telemetry/user-spans.ts';
import type { Answer } from '../operation.ts';
import { ScenarioError } from '../../options/options.ts';
import type { Call } from '../action.ts';
import { addressBook, servicesOf } from '../addresses.ts';
import type { Driver, DriverContext, FailureListener, KnownMember, MemberReader } from '../driver.ts';
import type { CheckedParts, ClientOperations } from './client-operation.ts';
import type { ClientContext, ClientFactory, ClientLife } from './client.ts';
import { call, findOperation } from './call.ts';
import { ClientCrashes, Guard } from './client-crashes.ts';
import { missingIn } from './client-functions.ts';
import { RequestError } from '../clients/request-error.ts';
import { ClientUse } from '../clients/client-use.ts';
import { ClientHttp } from '../clients/http-client.ts';
import { type SharedHttp, sharedHttp } from '../clients/shared-http.ts';
import { reportUncaught } from '../error-sources.ts';
import { failureOf, isDefinite, StackTraces } from '../function-errors.ts';
import { DEADLINE_EXCEEDED } from '../http/answer.ts';
import { LateFailures } from '../late-failures.ts';
import { Abandoned, catchStrayErrors } from '../stray-errors.ts';
import type { LateErrorListener } from '../user-call.ts';
import { type Pin, PinnedHttp, pinnedTo, placesOf } from './members.ts';
import { RAISE_STEP_TIMEOUT, raisedTimeoutMs } from '../../../runtime/step-timeout.ts';
import { OutOfTime, within } from '../within.ts';

/** Time limit for creating a client and running its `setup`, before the load. */
const SETUP_TIMEOUT_MS = 30_000;
/** Time limit for closing all clients at the end. */
const CLOSE_TIMEOUT_MS = 2_000;
/** Placeholder user number for the client of the final reads, which belongs to no virtual user. */
const NOBODY = -1;
/** Outcome for an abandoned operation. */
const GIVEN_UP: Answer = { outcome: 'fail', code: DEADLINE_EXCEEDED };

/**
 * Finds out which functions the user's client has, and sets up the system.
 * @throws ScenarioError
 */
export async function connectUserClients<Valid>(
  workload: Valid,
  context: DriverContext,
  parts: CheckedParts<Valid>,
  make: ClientFactory<object>,
): Promise<Driver<Call>> {
  const guard = parts.guard && (await context.shared(parts.guard));
  const operations = Object.entries(parts.operations).map(([name, operation]) => [
    name,
    { ...operation, call: guard?.calls[name] ?? operation.call },
  ]);
  const clients = new UserClients(
    Object.fromEntries(operations),
    make,
    await context.shared(sharedHttp),
    context,
    new ClientCrashes(context.load),
  );
  clients.guardNotes = guard?.notes;
  try {
    await clients.prepare(parts, workload);
  } catch (error) {
    await clients.close();
    throw error;
  }
  return clients;
}

interface Live {
  readonly client: object & ClientLife;
  /** Cancels the client's pending requests, and closes the client. */
  readonly discard: () => void;
  readonly guard: Guard;
  readonly use: ClientUse;
}

class UserClients implements Driver<Call> {
  readonly #load: string;
  readonly #operations: ClientOperations;
  readonly #make: ClientFactory<object>;
  readonly #http: SharedHttp;
  readonly #context: DriverContext;
  readonly #usualTimeoutMs: number;
  readonly #address: (service?: string) => string;
  readonly #stacks = new StackTraces();
  /** Idle clients, by user. After an operation was abandoned, its user may have two clients in use. */
  readonly #idle = new Map<number, Live>();
  readonly #all = new Set<Live>();
  /** The users whose client was closed since their last operation ended. */
  readonly #closedUsers = new Set<number>();
  readonly #closing = new Set<Promise<unknown>>();
  readonly #crashes: ClientCrashes;
  readonly #late: LateFailures<Call>;
  readonly #stopCatching: () => void;
  readonly #pin: Pin | undefined;
  /** The clients for final reads that are each pinned to one member. */
  readonly #pinned: UserClients[] = [];
  /** The HTTP state of the first users, if each keeps to one member. */
  readonly #ofPinnedUsers: readonly SharedHttp[];
  readonly runsUserCode: boolean = true;
  without: readonly string[] = [];
  guardNotes: (() => string[]) | undefined;

  constructor(
    operations: ClientOperations,
    make: ClientFactory<object>,
    http: SharedHttp,
    context: DriverContext,
    crashes: ClientCrashes,
    pin?: Pin,
  ) {
    this.#crashes = crashes;
    this.#late = new LateFailures(context.load, context.measures);
    this.#stopCatching = catchStrayErrors(crashes.add);
    this.#pin = pin;
    this.#load = context.load;
    this.#operations = operations;
    this.#make = make;
    this.#http = http;
    this.#context = context;
    this.#usualTimeoutMs = context.timeoutMs;
    this.#address = addressBook(servicesOf(context));
    const places = context.pinsUsers === true && pin === undefined ? placesOf(servicesOf(context), []) : [];
    this.#ofPinnedUsers = places
      .filter(({ address }) => context.httpEndpoints.includes(address))
      .map((place) => new PinnedHttp({ ...place, isUsed: false }, context));
  }

  async prepare<Valid>(parts: CheckedParts<Valid>, workload: Valid): Promise<void> {
    const { clock, preparesSystem } = this.#context;
    const path = `loads.${this.#load}.workload.client`;
    const guard = new Guard(this.#crashes);
    const prepare = async () => {
      const live = await this.#connect(NOBODY, guard);
      this.without = missingIn(live.client, parts, path);
      this.#idle.set(NOBODY, live);
      if (!preparesSystem) return;
      await live.client.setup?.();
      for (const [name, prepareWith] of Object.entries(parts.preparations))
        if (!this.without.includes(name)) await prepareWith(live.client, workload, this.#nameOf);
    };
    const timeoutMs = raisedTimeoutMs(SETUP_TIMEOUT_MS);
    try {
      await within({ clock, timeoutMs }, () => guard.run(prepare, (error) => this.#late.add(error)));
    } catch (error) {
      if (error instanceof ScenarioError) throw error;
      const { code, message } = failureOf(error);
      const reason =
        error instanceof OutOfTime
          ? `it took longer than ${formatDuration(timeoutMs)}. Make sure that the client can reach the system, and that its promises settle. ${RAISE_STEP_TIMEOUT}`
          : message || code;
      throw new ScenarioError([`${path} could not be set up: ${reason}`], { cause: error });
    }
  }

  invokeWhenReady(operation: Call, signal: AbortSignal, calling: () => void): Promise<Answer> {
    return this.invoke(operation, signal, this.#usualTimeoutMs, calling);
  }

  async invoke(operation: Call, signal: AbortSignal, timeoutMs = this.#usualTimeoutMs, calling?: () => void): Promise<Answer> {
    const answer = await this.#pauseAndCall(operation, signal, timeoutMs, calling);
    const isClosed = this.#closedUsers.delete(operation.user ?? NOBODY);
    const { needsSession = false } = findOperation(this.#operations, operation);
    return isClosed && needsSession ? { ...answer, isClientClosed: true } : answer;
  }

  async #pauseAndCall(operation: Call, signal: AbortSignal, timeoutMs: number, calling?: () => void): Promise<Answer> {
    const { pauseMs = 0 } = operation;
    if (pauseMs === 0) return this.#call(operation, signal, timeoutMs, calling);
    if (findOperation(this.#operations, operation).includesPause === true) calling?.();
    const { clock } = this.#context;
    const startMs = clock.now();
    await sleep(clock, pauseMs, signal);
    const pausedMs = clock.now() - startMs;
    return { ...(await this.#call(operation, signal, timeoutMs, calling)), pausedMs };
  }

  async #call(operation: Call, signal: AbortSignal, timeoutMs: number, calling?: () => void): Promise<Answer> {
    const { user = NOBODY } = operation;
    const { isRead = false } = findOperation(this.#operations, operation);
    this.#late.began(operation);
    let live = this.#idle.get(user);
    this.#idle.delete(user);
    if (live?.guard.hasCrashed === true) live = undefined;
    const guard = live?.guard ?? new Guard(this.#crashes);
    let isCalled = false;
    let isGivenUp = false;
    const giveUp = () => {
      isGivenUp = true;
      live?.discard();
    };
    const carryOut = async () => {
      live ??= await this.#connect(user, guard);
      if (isGivenUp || guard.hasCrashed) live.discard();
      else isCalled = true;
      live.use.mayHaveWritten = false;
      live.use.mistake = undefined;
      if (!isCalled) return GIVEN_UP;
      calling?.();
      const answer = await call(this.#operations, live.client, operation, this.#nameOf);
      // A client that catches all errors would pass off an invalid request as the system's refusal. Its other requests may have
      // had an effect, so the error must not say that nothing was applied.
      const mistake = live.use.mistake as Error | undefined;
      if (mistake !== undefined) throw Object.assign(new TypeError(mistake.message), { code: failureOf(mistake).code });
      return answer;
    };
    try {
      const limits = { clock: this.#context.clock, timeoutMs, signal, giveUp };
      const onLate: LateErrorListener = (error) => this.#late.add(error, operation);
      const answer = await within(limits, () => guard.run(() => asParentOfUserSpans(carryOut), onLate));
      this.#giveBack(user, live);
      return answer;
    } catch (error) {
      reportUncaught(error, this.#load, this.#context.measures);
      const failure = failureOf(error);
      // An operation may send several requests. If one request definitely failed, the others may still have changed something, so
      // the operation's outcome is then unknown.
      const isOfOneRequest = error instanceof RequestError || error instanceof OutOfTime;
      const hasOthers = live !== undefined && (live.use.mayHaveWritten || live.use.underWay.size > 0);
      const isCertain = failure.outcome === 'fail' && !guard.hasCrashed && !(isOfOneRequest && hasOthers);
      // Keep the client only after a definite failure, because no other kind of failure shows that the connection still works.
      if (isDefinite(error)) this.#giveBack(user, live);
      else live?.discard();
      const stack = this.#stacks.first(this.#load, failure, error);
      // The operation counts as `fail` only if it cannot have changed anything. Even a refused connection leaves the outcome
      // unknown, because the user's library may have made an earlier attempt.
      const changedNothing = isRead || !isCalled || isCertain;
      return { ...failure, outcome: changedNothing ? 'fail' : 'info', ...(stack !== undefined && { stack }) };
    }
  }

  members(known: readonly KnownMember[]): MemberReader[] {
    return placesOf(servicesOf(this.#context), known).map((place) => {
      const { name } = place;
      const pin = { ...place, isUsed: false };
      const http = new PinnedHttp(pin, this.#context);
      const clients = new UserClients(this.#operations, this.#make, http, this.#context, this.#crashes, pin);
      this.#pinned.push(clients);
      return { name, invoke: (read, signal, timeoutMs) => clients.invoke(read, signal, timeoutMs), wasReached: () => pin.isUsed };
    });
  }

  watchFailures(listener: FailureListener<Call> | undefined): void {
    this.#late.watch(listener);
  }

  notes(): string[] {
    return [...(this.guardNotes?.() ?? []), ...this.#crashes.notes, ...this.#late.notes()];
  }

  async close(): Promise<void> {
    await Promise.all(this.#pinned.map((clients) => clients.close()));
    for (const live of this.#all) live.discard();
    await within({ clock: this.#context.clock, timeoutMs: CLOSE_TIMEOUT_MS }, () => Promise.all(this.#closing)).catch(() => {});
    if (this.#pin !== undefined) this.#http.close();
    for (const http of this.#ofPinnedUsers) http.close();
    this.#stopCatching();
  }

  #giveBack(user: number, live: Live | undefined): void {
    if (live === undefined || !this.#all.has(live)) return;
    if (this.#idle.has(user)) live.discard();
    else this.#idle.set(user, live);
  }

  readonly #nameOf = (key: number): string => {
    const { namespace } = this.#context;
    return namespace === '' ? String(key) : `${namespace.slice(1)}-${key}`;
  };

  async #connect(user: number, guard: Guard): Promise<Live> {
    const { namespace, functionRandom: random } = this.#context;
    const abort = new AbortController();
    setMaxListeners(0, abort.signal);
    // Requests need no timeout of their own, because the whole operation has a timeout.
    const use = new ClientUse({ load: this.#load, timeoutMs: LONGEST_TIMER_MS, isFlow: false });
    const context: ClientContext = {
      address: this.#address,
      addresses: servicesOf(this.#context),
      http: new ClientHttp(this.#ofPinnedUsers[user] ?? this.#http, use),
      user,
      member: undefined,
      run: namespace.slice(1),
      random: random.fork(`${this.#load}/client/${user}`),
      signal: abort.signal,
    };
    const client = await this.#make(this.#pin === undefined ? context : pinnedTo(this.#pin, context));
    if (typeof client !== 'object' || client === null)
      throw new ScenarioError([`loads.${this.#load}.workload.client must return an object with a function for each operation`]);
    const live: Live = {
      client,
      guard,
      use,
      discard: () => {
        if (!this.#all.delete(live)) return;
        this.#closedUsers.add(user);
        guard.close();
        abort.abort(new Abandoned('the client is no longer used'));
        use.cancel();
        this.#close(client);
      },
    };
    this.#all.add(live);
    guard.onCrash = live.discard;
    return live;
  }

  /** Closes the client and ignores errors, because a broken connection may be the reason for closing it. */
  #close(client: ClientLife): void {
    const closing = (async () => client.close?.())().catch(() => {});
    this.#closing.add(closing);
    void closing.then(() => this.#closing.delete(closing));
  }
}
