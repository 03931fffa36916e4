// Observes the background work of a run: learns which writes follow accepted requests, and waits for them after the load.

import { largestOf } from '../../../../runtime/intervals.ts';
import { MIN_CALLS, type WaitState } from '../../../observe/ledger/activity.ts';
import { describeAssumedReads } from '../../../observe/ledger/assumed-reads.ts';
import { balanceEffects } from '../../../observe/ledger/balance.ts';
import { traceExpected } from '../../../observe/ledger/job-waits.ts';
import type { CallAccount } from '../../../observe/ledger/call-account.ts';
import { learnFromTotals, listPossibleCauses } from '../../../observe/ledger/learn-effects.ts';
import { listLedgerNotes } from '../../../observe/ledger/ledger-findings.ts';
import { type DrainedLoad, listUnsteadyWrites, summariseLedger } from '../../../observe/ledger/ledger-result.ts';
import type { Ledger } from '../../../observe/ledger/ledger.ts';
import { type FindRecorded, indexRecordedWrites } from '../../../observe/ledger/recorded-writes.ts';
import { hasLoggedError } from '../../../observe/logs/log-patterns.ts';
import { type Effect, isExact, type LedgerResult } from '../../../result/parts/ledger.ts';
import { DRAIN_TIMEOUT_MS } from '../../../scenario/background-options.ts';
import { listExpectedEffects, reliesOnCounts } from '../../../scenario/expected-effects.ts';
import {
  describeOpenEffects,
  describeOpenWrites,
  describeUnprovenWrites,
  type DrainPlan,
} from '../../../survey/effects/drain.ts';
import { learnSingleEffects, planAfterLoad, planAfterSurvey, settleWork } from '../../../survey/effects/single-effects.ts';
import { WorkWatch } from '../../../survey/effects/work-watch.ts';
import { isWhole, type LaunchedRun, type MeasuredRun } from '../../run-state.ts';
import type { RunStage } from '../../stage.ts';
import type { Observation, Observer } from '../observer.ts';
import { createSender } from './create-survey.ts';
import type { RunLinks } from './run-links.ts';

/** The jobs of `setup` have ended after this much silence. */
const SETUP_SILENCE_MS = 1_000;

interface ClosedLedger {
  readonly ledger: Ledger;
  readonly load: DrainedLoad;
  readonly findRecorded: FindRecorded | undefined;
}

/** This observer must follow that of the links, whose survey it reads. */
export class RunLedger implements Observer {
  readonly #links: Pick<RunLinks, 'calls' | 'routeNames'>;
  readonly #notes: string[] = [];
  #watch: WorkWatch | undefined;
  #effects: readonly Effect[] = [];
  #closed: ClosedLedger | undefined;
  #stage: RunStage = 'setting-up';

  constructor(links: Pick<RunLinks, 'calls' | 'routeNames'>) {
    this.#links = links;
  }

  async attach({ scenario, options }: LaunchedRun): Promise<void> {
    const { backgroundWork } = scenario;
    const { clock, signal, onStep, surveyed, startedSystem } = options;
    const links = this.#links.calls;
    if (links === undefined || backgroundWork?.drainTimeout === 0 || backgroundWork?.effects?.length === 0) return;
    this.#effects = listExpectedEffects(scenario, surveyed?.result.ledger);
    const watch = new WorkWatch({ links, clock, signal, onProgress: (text) => onStep(text, this.#stage) });
    this.#watch = links.listener = watch;
    await watch.begin(startedSystem === undefined);
  }

  async prepare(run: LaunchedRun): Promise<void> {
    const watch = this.#watch;
    if (watch === undefined) return;
    if (run.options.onSurvey === undefined) {
      if (run.scenario.hooks?.setup === true) await this.#skipSetup(watch);
      return;
    }
    this.#stage = 'surveying';
    const writes = await settleWork(watch);
    // Without any write so far, the ledger keeps the survey's requests, because their jobs may still come.
    if (writes.length === 0) return;
    if (this.#effects.length === 0)
      this.#effects = await learnSingleEffects(watch, createSender(run), planAfterSurvey(watch.ledger, writes));
    watch.restart();
  }

  async collect(run: MeasuredRun): Promise<void> {
    const watch = this.#watch;
    if (watch === undefined || !isWhole(run)) return;
    const { scenario, measured, options } = run;
    const { ledger } = watch;
    const hasFaults = measured.faults.length > 0;
    const learns = scenario.backgroundWork?.effects === undefined;
    const onlyUnderFaults = hasFaults && learns && options.surveyed === undefined && reliesOnCounts(scenario);
    const limitsMs = scenario.thresholds
      .filter(({ selector }) => selector.name === 'drain_time')
      .map(({ expression }) => expression.limit);
    const stopped = measured.faults.filter(({ kind }) => kind === 'crash' || kind === 'restart').flatMap(({ nodes }) => nodes);
    const plan: DrainPlan = {
      effects: this.#effects,
      hasFaults,
      stopped: new Set(stopped.map(ledger.roles.serviceOf)),
      isGone: (service) =>
        run.system.members.every(({ id }) => ledger.roles.serviceOf(id) !== service || run.watch.fallen.includes(id)),
      minWaitMs: largestOf(limitsMs),
      findRecorded: this.#effects.length > 0 ? await readRecorded(run, ledger) : undefined,
    };
    const workers = onlyUnderFaults ? ledger.listBackgroundWrites().map(({ call }) => call) : this.#effects;
    const wasStopped = workers.some(({ from }) => plan.stopped.has(from));
    const usualMs = DRAIN_TIMEOUT_MS[wasStopped ? 'afterStop' : hasFaults && workers.length > 0 ? 'afterFault' : 'healthy'];
    // A threshold on the time to drain also waits for the writes that only this load has shown to be missing.
    const describeLearned = (state: WaitState): string | undefined =>
      describeOpenWrites(ledger, plan, state) ??
      (onlyUnderFaults ? describeUnprovenWrites(ledger, plan, state) : undefined) ??
      (state.waitedMs < plan.minWaitMs
        ? describeOpenEffects(ledger, { ...plan, effects: learnFromTotals(ledger, state.nowMs) }, state)
        : undefined);
    this.#stage = 'reading-back';
    const limitMs = scenario.backgroundWork?.drainTimeout ?? Math.max(usualMs, plan.minWaitMs);
    const deadlineMs = options.clock.wallTime() + limitMs;
    await watch.waitWhile(
      limitMs,
      (state) => describeOpenEffects(ledger, plan, state) ?? (learns ? describeLearned(state) : undefined),
    );
    // A job that has failed may wait for its retry, as after a fault. So its work counts as lost only after the whole wait.
    const seen = learns ? mergeEffects(this.#effects, learnFromTotals(ledger, options.clock.wallTime())) : this.#effects;
    const lacking = hasFaults ? [] : balanceEffects(seen, ledger).filter(({ effect, missing }) => missing > 0 && isExact(effect));
    const unsteady = hasFaults || !learns ? [] : listUnsteadyWrites(ledger, seen);
    const suspects = [...lacking.map(({ effect }) => effect.from), ...unsteady.map(({ call }) => call.from)];
    const loggedErrors = await selectLoggingErrors(suspects, ledger, run);
    const failing = lacking
      .filter(({ effect, failed }) => failed > 0 || loggedErrors.includes(effect.from))
      .map(({ effect }) => effect);
    const doubtful = unsteady.filter(({ call, failed }) => failed > 0 || loggedErrors.includes(call.from));
    if (failing.length + doubtful.length > 0)
      await watch.waitWhile(
        deadlineMs - options.clock.wallTime(),
        (state) =>
          describeOpenEffects(ledger, { ...plan, effects: failing, hasFaults: true }, state) ??
          describeWithoutRatio(doubtful, ledger, state),
      );
    // `resilience` records details, and states its assumptions itself.
    if (scenario.recordDetails !== true)
      this.#notes.push(...describeAssumedReads(ledger, (to, name) => this.#links.routeNames.name(to, name)));
    const closedMs = options.clock.wallTime();
    watch.restart();
    const writes = [...listUnsteadyWrites(ledger, []), ...ledger.listBackgroundWrites()];
    if (watch.isSpoiled || this.#effects.length + writes.length === 0) return;
    const findRecorded = await readRecorded(run, ledger);
    const load = {
      startMs: measured.startedWallMs,
      endMs: measured.startedWallMs + measured.durationMs,
      closedMs,
      hasFaults,
      onlyUnderFaults,
      loggedErrors,
    };
    this.#closed = { ledger, load, findRecorded };
    if (learns) this.#effects = mergeEffects(this.#effects, learnFromTotals(ledger, closedMs, findRecorded));
    this.#effects = mergeEffects(this.#effects, failing);
  }

  /** Single requests tell the routes apart where the totals of the load cannot. Their ratios must explain those totals too. */
  async probe(run: MeasuredRun): Promise<void> {
    const [watch, closed] = [this.#watch, this.#closed];
    if (watch === undefined || closed === undefined || run.scenario.countCalls !== true || !isWhole(run)) return;
    const { ledger, findRecorded } = closed;
    const exact = this.#effects.filter(isExact);
    const listOpen = () =>
      ledger
        .listBackgroundWrites()
        .filter((each) => each.rows.total >= MIN_CALLS && listPossibleCauses(each, ledger).length > 0)
        .filter(({ id }) => !exact.some((effect) => effect.id === id));
    // A survey before the load has sent its single requests already.
    if (ledger.routes.length < 2 || listOpen().length === 0 || run.options.onSurvey !== undefined) return;
    this.#stage = 'surveying';
    const plan = planAfterLoad(ledger, listOpen(), run.scenario.recordDetails === true);
    await watch.waitWhile(plan.pauseMs, () => 'the survey may have left jobs');
    await settleWork(watch);
    const single = listOpen().length === 0 ? [] : await learnSingleEffects(watch, createSender(run), plan);
    const confirmed = single.flatMap((effect): Effect[] => {
      const account = ledger.accounts.find(({ id }) => id === effect.id);
      if (account?.[effect.unit].total !== traceExpected(effect.causes, ledger).total) return [];
      const recorded = findRecorded?.(account);
      return [
        { ...effect, maxBytes: account.maxBytes, ...(recorded && { isDistinct: recorded.distinct === recorded.committed }) },
      ];
    });
    this.#effects = mergeEffects(mergeEffects(exact, confirmed), this.#effects);
  }

  finish(): Observation {
    const closed = this.#closed;
    const summary =
      closed && summariseLedger(closed.ledger, balanceEffects(this.#effects, closed.ledger, closed.findRecorded), closed.load);
    if (summary === undefined) return { notes: this.#notes };
    const ledger = this.#hideValues(summary);
    const notes = [...this.#notes];
    return {
      evidence: { ledger },
      describe(result) {
        notes.push(...listLedgerNotes({ ...result, ledger }));
        return { ledger };
      },
      notes,
    };
  }

  /** The jobs of `setup` follow no request of the load, so they must not be in its ledger. */
  async #skipSetup(watch: WorkWatch): Promise<void> {
    const silenceMs = SETUP_SILENCE_MS + largestOf(this.#effects.map(({ delayMs }) => delayMs));
    await watch.waitWhile(DRAIN_TIMEOUT_MS.healthy, ({ nowMs, waitedMs }) => {
      const { accounts, roles } = watch.ledger;
      if (this.#effects.length === 0 && !roles.mayHaveWorker) return undefined;
      const writes = accounts.filter(({ id, write }) => write !== undefined && !roles.timers.has(id));
      const silentMs = Math.min(waitedMs, ...writes.map(({ calls }) => nowMs - calls.lastMs));
      return silentMs < silenceMs && waitedMs < 5 * silenceMs ? 'setup may have left jobs' : undefined;
    });
    watch.restart();
  }

  #hideValues(ledger: LedgerResult): LedgerResult {
    const rename = <Call extends Pick<Effect, 'to' | 'name'>>(call: Call): Call => ({
      ...call,
      name: this.#links.routeNames.name(call.to, call.name),
    });
    const entries = ledger.entries.map((each) => ({ ...each, effect: rename(each.effect) }));
    return { ...ledger, entries, unsteady: ledger.unsteady.map(rename) };
  }
}

/** Returns those of these services that have logged an error since the load began. A worker may fail long after the load. */
async function selectLoggingErrors(services: readonly string[], ledger: Ledger, run: MeasuredRun): Promise<string[]> {
  const { startedWallMs } = run.measured;
  const times = { startedWallMs, durationMs: run.options.clock.wallTime() - startedWallMs };
  const found = new Set<string>();
  for (const { id, logFile } of run.system.seen ?? []) {
    const service = ledger.roles.serviceOf(id);
    if (services.includes(service) && (await hasLoggedError(logFile, times))) found.add(service);
  }
  return [...found];
}

/** Names one of these writes to which retries have not given a ratio yet. */
function describeWithoutRatio(writes: readonly CallAccount[], ledger: Ledger, { nowMs }: WaitState): string | undefined {
  const learned = learnFromTotals(ledger, nowMs).filter(({ isAssumed }) => isAssumed !== true);
  const open = writes.find(({ id }) => !learned.some((effect) => effect.id === id));
  return open && `${open.call.from} has had errors, and may try again`;
}

function mergeEffects(preferred: readonly Effect[], others: readonly Effect[]): Effect[] {
  return [...preferred, ...others.filter((other) => !preferred.some(({ id }) => id === other.id))];
}

async function readRecorded({ scenario, system, options }: MeasuredRun, ledger: Ledger): Promise<FindRecorded | undefined> {
  const askedMs = options.clock.wallTime();
  const recorded = scenario.recordDetails === true ? await system.requests?.calls().catch(() => undefined) : undefined;
  return recorded && indexRecordedWrites(recorded, ledger, askedMs);
}
