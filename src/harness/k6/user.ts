// One virtual user of a script, with its own modules, cookies and tags. It runs the script's functions as flows.

import { isDeepStrictEqual } from 'node:util';
import { type Clock, sleep, systemClock } from '../../runtime/clock.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import { nameCheck } from '../result/metric-names.ts';
import { CUT_OFF } from '../result/parts/subjects.ts';
import type { ClientParts } from '../workloads/clients/client-parts.ts';
import { stackOf } from '../workloads/function-errors.ts';
import type { FlowContext } from '../workloads/function/inputs.ts';
import type { Measures, OwnKind, Point } from '../workloads/measures.ts';
import { type Answer, isRetryable } from '../workloads/operation.ts';
import { CheckedStatuses } from './checked-statuses.ts';
import { scriptConsole } from './console.ts';
import type { BuiltIns } from './loading/files.ts';
import { type Exports, ModuleInstances } from './loading/instances.ts';
import { OwnPrototypes } from './loading/own-prototypes.ts';
import type { ScriptLoad } from './loads.ts';
import { CookieJar, STORE } from './modules/http/cookie-jar.ts';
import { Timers } from './modules/timers.ts';
import { scriptCrypto } from './modules/web-crypto.ts';
import { chain, type Pending, settle, waitFor } from './rewriting/waiting.ts';
import type { Tags } from './series.ts';
import type { SharedState } from './shared-state.ts';
import { SAMPLE_PREFIX, type Series, toTexts } from './valid-script.ts';
import type { Route } from '../result/parts/routes.ts';

/** What a user runs in: an iteration of a flow, or `setup`, `teardown` or `handleSummary`. */
export interface UserHost extends ClientParts {
  readonly clock: Clock;
  readonly measures: Measures | undefined;
  /** The load that counts the requests. Undefined outside an iteration, as is `flow`. */
  readonly load: string | undefined;
  readonly flow: Pick<FlowContext, 'pause' | 'step'> | undefined;
  /** The scenario's limit for a request, if it has set one. */
  readonly timeoutMs: number | undefined;
}

const UNFINISHED = { outcome: 'info', code: CUT_OFF, message: 'no response before the end of the graceful stop' } as const;

export class ScriptUser {
  readonly script: SharedState;
  /** `__VU`. 0 outside the loads. */
  readonly id: number;
  /** The load of the current or last iteration. */
  load: ScriptLoad | undefined;
  readonly exports: Exports;
  readonly prototypes: OwnPrototypes | undefined;
  readonly timers: Timers = new Timers(this);
  readonly statuses = new CheckedStatuses();
  /** The tags that the script has set for this user. */
  readonly tags: Record<string, string | number | boolean | undefined> = {};
  /** The path of the current group, such as '::shop::cart'. */
  group = '';
  /** `__ITER`. */
  iteration = -1;
  iterationInScenario = -1;
  iterationInTest = 0;
  /** Undefined while the modules are loading. */
  host: UserHost | undefined;
  readonly #environment: Record<string, string | undefined>;
  readonly #modules: ModuleInstances;
  readonly #refuse = (problem: string): Error => this.refuse(problem);
  #lastTags: Point[3] = {};
  #jar: CookieJar | undefined;
  #random: FlowContext['random'] | undefined;
  /** Whether the script has called `randomSeed`. As in k6, its sequence then continues across iterations. */
  #hasOwnSeed = false;
  /** Requests and timers that the running function must wait for. Undefined if the script has no asynchronous code. */
  #work: Set<Promise<unknown>> | undefined;
  #lastBlocking: Promise<unknown> | undefined;
  /** Ends the running function with an error. Undefined if none is running. */
  #reject: ((error: unknown) => void) | undefined;

  /**
   * Runs the script's modules. Throws what they throw.
   * @param random gives the numbers until the first iteration. Default: they differ in every run
   */
  constructor(script: SharedState, builtIns: BuiltIns<ScriptUser>, id: number, random?: Random) {
    this.#random = random;
    this.script = script;
    this.id = id;
    this.#environment = { ...script.environment };
    this.#work = script.isAsynchronous ? new Set() : undefined;
    const math: unknown = script.files.mentions('random')
      ? Object.create(Math, { random: { value: () => this.random.float() } })
      : Math;
    this.#modules = new ModuleInstances(script.files, {
      builtIn: (specifier) => builtIns.find(specifier)?.(this, specifier),
      missing: (specifier) => {
        throw new Error(builtIns.whyMissing(specifier));
      },
      open: (path, mode, folders) => (this.requireInit('open'), script.dataFiles.open(path, mode, folders)),
      variables: {
        __ENV: this.#environment,
        __VU: id,
        console: scriptConsole(script),
        crypto: scriptCrypto,
        Math: math,
        ...this.timers.functions,
      },
    });
    this.prototypes = script.changesPrototypes ? new OwnPrototypes() : undefined;
    this.exports = this.prototypes?.load(() => this.#modules.runEntry()) ?? this.#modules.runEntry();
  }

  get jar(): CookieJar {
    return (this.#jar ??= new CookieJar());
  }

  get random(): FlowContext['random'] {
    return (this.#random ??= new Random(freshSeed()));
  }

  seedRandom(seed: number): void {
    this.#hasOwnSeed = true;
    this.#random = new Random(Math.abs(Math.trunc(seed) || 0) % Number.MAX_SAFE_INTEGER);
  }

  /** Whether the running function may start no more requests, because it was cut off or the test was stopped. */
  get hasEnded(): boolean {
    // `teardown` still runs after the test was stopped.
    const isStopped = this.load !== undefined && this.script.stoppedBy !== undefined;
    return this.#reject === undefined || this.host?.use.isCancelled === true || isStopped;
  }

  /** Like `hasEnded`, after a wait. The user may have begun another iteration since the wait began in `host`. */
  isOver(host: UserHost): boolean {
    return host !== this.host || this.hasEnded;
  }

  /** Gives the user to a load. Its module variables keep their values. */
  enter(load: ScriptLoad): void {
    for (const name of Object.keys(this.load?.env ?? {})) this.#environment[name] = this.script.environment[name];
    Object.assign(this.#environment, load.env);
    for (const name of Object.keys(this.tags)) delete this.tags[name];
    this.load = load;
    this.iterationInScenario = -1;
  }

  beginIteration({ iteration: iterationInTest, random }: Pick<FlowContext, 'iteration' | 'random'>): void {
    if (!this.#hasOwnSeed) this.#random = random;
    this.statuses.requested();
    this.iterationInScenario++;
    this.iterationInTest = iterationInTest;
    this.#modules.beginIteration(++this.iteration);
    if (!this.script.options.noCookiesReset && this.#jar?.[STORE].isUsed === true) this.#jar = undefined;
  }

  /** Calls an exported function, and resolves with its result when all that it has started has ended. */
  call(name: string, argument: unknown, host: UserHost): Promise<unknown> {
    // An iteration that a ramp-down has cut off may still be waiting.
    if (this.#reject !== undefined) void this.abandon();
    this.host = host;
    this.group = host.flow === undefined ? `::${name}` : '';
    const called = this.exports[name] as (argument: unknown) => unknown;
    return new Promise((resolve, reject) => {
      const succeed = (value: unknown): void => {
        if (this.host === host) this.#endCall();
        resolve(value);
      };
      const fail = (error: unknown): void => {
        this.script.files.mapStack(error);
        if (this.host === host) this.#endCall();
        reject(error);
      };
      this.#reject = fail;
      this.#settle(() => called(argument)).then(
        (value) => (this.#work === undefined ? succeed(value) : this.#finishWork().then(() => succeed(value))),
        fail,
      );
    });
  }

  /** Calls a function of the script from outside it. */
  #settle(call: () => unknown): Promise<unknown> {
    return this.prototypes?.run(() => settle(call)) ?? settle(call);
  }

  /**
   * Calls the script for an event or a timer, unless the iteration has ended. An error ends the iteration. Never rejects.
   * @param host the iteration that has asked for the event
   */
  async dispatch(callback: () => unknown, host = this.host): Promise<void> {
    // As in k6, no callback runs while a request or `sleep` blocks the user.
    while (this.#lastBlocking !== undefined && this.#work?.has(this.#lastBlocking) === true) {
      await Promise.allSettled([this.#lastBlocking]);
      // The code that was blocked comes first, and may block again.
      await new Promise<void>((resolve) => void systemClock.scheduleImmediate(resolve));
    }
    if (host === undefined) return;
    if (this.isOver(host)) return void this.abandonIn(host);
    // The next event does not wait for the promise of an async callback.
    const fail = (error: unknown): void => void this.abandonIn(host, error);
    await this.#settle(() => chain(callback, (result) => void (result instanceof Promise && result.catch(fail)))).catch(fail);
  }

  #endCall(): void {
    this.#reject = undefined;
    this.#lastBlocking = undefined;
    this.#work?.clear();
    this.timers.cancelAll();
  }

  async #finishWork(): Promise<void> {
    do {
      await Promise.allSettled(this.#work ?? new Set<Promise<unknown>>());
      // Callbacks of the promises that have ended may start further work.
      await new Promise<void>((resolve) => void systemClock.scheduleImmediate(resolve));
    } while ((this.#work?.size ?? 0) > 0);
  }

  track(work: Promise<unknown>): void {
    const forget = (): unknown => this.#work?.delete(work);
    (this.#work ??= new Set()).add(work);
    work.then(forget, forget);
  }

  /** Ends the running function with an error. The script never continues from the returned promise, so it cannot catch the error. */
  abandon(error: unknown = this.script.stoppedBy ?? new Error('the iteration was cut off')): Promise<never> {
    this.#reject?.(error);
    return new Promise(() => {});
  }

  /** Like `abandon`, for a wait that began in `host`. */
  abandonIn(host: UserHost, error?: unknown): Promise<never> {
    return host === this.host ? this.abandon(error) : new Promise(() => {});
  }

  /** Makes the script wait for something. Return the result to the script. */
  waitFor(start: () => Promise<unknown>): Pending {
    return waitFor(start, this.#refuse);
  }

  /** Like `waitFor`, for what blocks a user of k6. Such waits of asynchronous callbacks take turns. */
  block(start: () => Promise<unknown>): Pending {
    if (this.#work === undefined) return this.waitFor(start);
    return this.waitFor(() => {
      const work =
        this.#lastBlocking !== undefined && this.#work?.has(this.#lastBlocking) ? this.#lastBlocking.then(start, start) : start();
      this.track((this.#lastBlocking = work));
      return work;
    });
  }

  sleep(ms: number): Pending {
    this.requireRunning('sleep');
    return this.block(() => this.pause(ms));
  }

  /** Waits, as think time. */
  async pause(ms: number): Promise<void> {
    const host = this.requireRunning('sleep');
    const { flow, clock } = host;
    if (ms === 0 && !this.hasEnded) return new Promise((resolve) => void systemClock.scheduleImmediate(resolve));
    try {
      if (!this.hasEnded) await (flow?.pause(`${ms.toFixed(3)}ms`) ?? sleep(clock, ms));
    } catch (error) {
      return this.abandonIn(host, error);
    }
    return this.isOver(host) ? this.abandonIn(host) : undefined;
  }

  /** @param what names the subject of the error */
  requireRunning(what: string): UserHost {
    if (this.host === undefined)
      throw new Error(`${what} is not possible while the script is loading; move it into setup() or the default function`);
    return this.host;
  }

  requireInit(what: string): void {
    if (this.host !== undefined) throw new Error(`${what} belongs at the top of the script, outside its functions`);
  }

  /** Returns a tag that all current samples of this user have. */
  tagOf(name: string): Tags[string] {
    const { tags, load, script } = this;
    if (name === 'group') return this.group;
    return tags[name] ?? load?.tags[name] ?? (name === 'scenario' ? load?.scenario : undefined) ?? script.options.tags[name];
  }

  /** Samples in a row with equal tags share one object, which is then sent and formatted once. */
  #allTags(own: Tags | undefined): Point[3] {
    const { script, load, group } = this;
    const all = toTexts(script.options.tags, { scenario: load?.scenario, group }, load?.tags, this.tags, own);
    return isDeepStrictEqual(all, this.#lastTags) ? this.#lastTags : (this.#lastTags = all);
  }

  /** Adds a sample to every series of the metric whose tags it has. */
  record(metric: string, value: number, tags?: Tags): void {
    if (this.script.settings.outputs.length > 0)
      this.host?.measures?.points?.push([metric, systemClock.wallTime(), value, this.#allTags(tags)]);
    for (const series of this.script.series.of(metric))
      if (series.tags.length === 0 || series.tags.every(([name, wanted]) => String(tags?.[name] ?? this.tagOf(name)) === wanted))
        this.report(series.name, value);
      else if (series.type === 'counter') this.#reportNearTag(series, tags);
  }

  /** Only a counter counts as 0 without samples, so the others need no such evidence. */
  #reportNearTag(series: Series, tags: Tags | undefined): void {
    const meant = this.script.series.nearTags.find(series, tags, (name) => tags?.[name] ?? this.tagOf(name));
    if (meant !== undefined) this.report(`${SAMPLE_PREFIX.meant}${series.name}\n${meant}`, 1);
  }

  /**
   * Counts a request in the tables of the run. Every protocol calls this, and each redirect is a request of its own.
   * @returns whether the script gets the response, and its metrics a sample. As in k6, an unfinished request has none
   */
  countRequest(host: UserHost, name: string, startMs: number, endMs: number, answer: Answer, route?: Route): boolean {
    const { load, measures, use } = host;
    use.hasRetryableRequest ||= isRetryable(answer);
    this.statuses.requested();
    if (load !== undefined) {
      measures?.request(
        load,
        name,
        startMs,
        endMs,
        use.isCancelled && answer.outcome !== 'ok' ? { ...answer, ...UNFINISHED } : answer,
        undefined,
        route,
        use.iteration,
      );
      // The default rules excuse a failed request that a flow has caught. `recordCheck` takes this sample back.
      if (answer.outcome !== 'ok') measures?.sample(load, 'uncaught-request', name, 1);
    }
    return !this.isOver(host);
  }

  /** Records one condition of `check`, and returns whether it holds. */
  recordCheck(name: string, holds: boolean, tags: Tags | undefined): boolean {
    const { measures, load } = this.requireRunning('check');
    const value = Number(holds);
    if (load !== undefined) measures?.sample(load, 'check', nameCheck(this.group, name.trim() || '(no name)'), value);
    else if (!holds) this.note(`the check '${name}' failed in ${this.group.split('::')[1]}`);
    for (const request of this.statuses.takeJudged(holds))
      if (load !== undefined) measures?.sample(load, 'uncaught-request', request, -1);
    this.record('checks', value, this.script.series.hasTags ? { check: name, ...tags } : undefined);
    if (this.script.hasSummary) this.report(`${SAMPLE_PREFIX.check}${this.group}::${name.replaceAll('::', ': ')}`, value);
    return holds;
  }

  /** Adds a value to a metric that the screen and the page show, and that a scenario's thresholds can select. */
  show(kind: OwnKind, name: string, value: number): void {
    const { measures, load } = this.requireRunning('a sample');
    if (load !== undefined) measures?.sample(load, kind, name, value);
  }

  /** Sends a sample to the run. */
  report(name: string, value: number): void {
    const { measures, load, use } = this.requireRunning('a sample');
    if (load === undefined) use.keepSample(name, value);
    else measures?.sample(load, 'script', name, value);
  }

  /** Adds a sentence to the notes of the run, once. */
  note(text: string): void {
    if (this.host === undefined) this.script.loadingNotes.add(text);
    else if (this.script.isNewNote(text)) this.report(SAMPLE_PREFIX.note + text, 1);
  }

  /** Ends the run, because the script uses something that Windtunnel lacks. Returns the error to throw. */
  refuse(problem: string): Error {
    return this.stop(SAMPLE_PREFIX.unsupported, problem);
  }

  /** Ends the run, even if the script catches the returned error. */
  stop(prefix: string, reason: string): Error {
    const error = new Error(reason);
    if (this.host === undefined) return error;
    this.script.files.mapStack(error);
    const place = stackOf(error)?.split('\n')[0];
    if (this.script.stoppedBy === undefined) this.report(`${prefix}${reason}${place === undefined ? '' : `, ${place}`}`, 1);
    this.script.stoppedBy ??= error;
    void this.abandon(error);
    return error;
  }
}
