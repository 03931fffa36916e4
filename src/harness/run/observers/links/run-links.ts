// Observes the links of a run: the calls that they read, and the time that they add. Surveys the routes, if asked.

import { type Cancel, every } from '../../../../runtime/clock.ts';
import { RouteNames } from '../../../links/route-names.ts';
import { OTHER } from '../../../load/statistics/name-limit.ts';
import { NO_LINKS } from '../../../observe/calls/call-threshold.ts';
import type { SentRequest } from '../../../observe/calls/call.ts';
import type { LinkCost, LinkResult } from '../../../result/parts/links.ts';
import type { SurveyResult } from '../../../result/parts/survey.ts';
import { isChecked } from '../../../scenario/valid-scenario.ts';
import { describeUnseenQueries } from '../../../survey/unseen-queries.ts';
import { addMissedRoutes } from '../../../survey/survey-record.ts';
import { surveyRareRoutes } from '../../../survey/rare-routes.ts';
import { surveyRoutes, type SurveyRoutesOptions } from '../../../survey/survey-routes.ts';
import type { Survey } from '../../../survey/survey.ts';
import { factsOf } from '../../../systems/registry.ts';
import { type LaunchedRun, isWhole, type MeasuredRun } from '../../run-state.ts';
import type { LoadWatch, Observation, Observer } from '../observer.ts';
import { createRunCalls, createSurvey, meterServices } from './create-survey.ts';
import { LinkMeter } from './link-meter.ts';
import { recordLinkUse } from '../../link-need.ts';
import { readLinkResults } from './link-results.ts';
import type { RunCalls } from './run-calls.ts';

const PHASE_POLL_MS = 100;

export class RunLinks implements Observer {
  routeNames: RouteNames = new RouteNames();
  readonly #notes: string[] = [];
  #calls: RunCalls | undefined;
  #surveyLinks: RunCalls | undefined;
  #meter: LinkMeter | undefined;
  #cost: LinkCost | undefined;
  #links: LinkResult[] = [];
  #surveyed: { readonly survey: Survey; readonly record: SurveyResult } | undefined;

  get calls(): RunCalls | undefined {
    return this.#calls;
  }

  /** Agents that have found no SQLite say nothing about the calls of a system without links. */
  get #hasCalls(): boolean {
    return this.#calls?.hasLinks === true || this.#calls?.hasStatements === true;
  }

  attach(run: LaunchedRun): void {
    this.#calls = (run.system.calls ?? run.profiler?.sqlite) && createRunCalls(run);
    this.routeNames = this.#calls?.routeNames ?? this.routeNames;
  }

  async prepare(run: LaunchedRun): Promise<void> {
    const { onSurvey, signal } = run.options;
    if (onSurvey !== undefined && !signal.aborted) onSurvey(await this.#survey(run));
  }

  async watch({ scenario, system, options: { clock } }: LaunchedRun): Promise<LoadWatch> {
    const { services } = factsOf(scenario.system);
    const calls = this.#calls;
    // The members of a cluster replicate beside a request, so the work of their links does not tell its delay.
    const meter = services.length > 0 ? system.readLinkTimes && new LinkMeter(system.readLinkTimes, clock) : undefined;
    this.#meter = meter;
    await calls?.read();
    let cancel: Cancel | undefined;
    return {
      listeners: [calls, meter],
      metrics: { calls: () => calls?.totals() ?? [] },
      begin({ startedWallMs, phase }) {
        calls?.beginLoad(startedWallMs);
        meter?.setBaseline(phase() === 'baseline');
        cancel = meter && every(clock, PHASE_POLL_MS, () => meter.setBaseline(phase() === 'baseline'));
      },
      end: async () => {
        cancel?.();
        meter?.setBaseline(false);
        try {
          this.#links = await readLinkResults(system, this.routeNames);
        } finally {
          await calls?.endLoad(scenario.countCalls === true && this.#surveyed === undefined);
        }
      },
    };
  }

  async collect({ options: { signal } }: MeasuredRun): Promise<void> {
    [this.#cost] = await Promise.all([this.#meter?.finish(signal), this.#calls?.watchIdle(signal)]);
  }

  async probe(run: MeasuredRun): Promise<void> {
    const { countCalls } = run.scenario;
    if (countCalls || this.#surveyed !== undefined) run.options.routeTable?.resumeLearning();
    if (countCalls && !this.#hasCalls) this.#notes.push(`the calls were not counted, because ${NO_LINKS}`);
    if (countCalls && isWhole(run) && this.#surveyed === undefined) await this.#survey(run);
    if (!isWhole(run) || this.#surveyed === undefined) return;
    const { survey, record } = this.#surveyed;
    // During a fault, retries would look like a branch.
    const load = run.measured.faults.length === 0 ? this.#calls?.readLoad() : undefined;
    this.#surveyed = { survey, record: await surveyRareRoutes(survey, record, listSurveyOptions(run, this.#calls), load) };
  }

  async beforeStop({ options: { signal } }: MeasuredRun): Promise<void> {
    await this.#calls?.finishPlans(signal);
  }

  finish({ scenario, system, options }: LaunchedRun): Observation {
    const slugs = Object.values(options.routeTable?.learned.slugs ?? {});
    const record = this.#surveyed && { ...this.#surveyed.record, ...(slugs.length > 0 && { slugs }) };
    const calls = this.#hasCalls ? this.#calls?.analyse(this.#surveyed?.survey.traffic()) : undefined;
    const unseen = this.#surveyLinks ? describeUnseenQueries(this.#surveyLinks, factsOf(scenario.system).whyNoQueries) : [];
    return {
      evidence: { calls },
      describe: () => ({
        ...(this.#links.length > 0 && { links: this.#links }),
        ...(calls?.result && { calls: calls.result }),
        ...(record && { survey: addMissedRoutes(record, listRoutes({ scenario }, this.#calls)) }),
        linkUse: recordLinkUse(scenario, system, calls?.result, this.#cost),
      }),
      notes: [...this.#notes, ...unseen, ...(this.#calls?.notes ?? [])],
    };
  }

  async #survey(run: LaunchedRun): Promise<SurveyResult> {
    const links = this.#calls ?? createRunCalls(run);
    const ended = new AbortController();
    const startCpuMeter = meterServices(run, links.serviceOf, ended.signal);
    const survey = createSurvey(run, { links, startCpuMeter, profiler: run.profiler });
    links.wantedPlans = 'slow';
    const { record, notes } = await surveyRoutes(survey, listSurveyOptions(run, links));
    // The load on a survey's own system is not timed.
    if (run.options.onSurvey === undefined) links.wantedPlans = 'none';
    ended.abort();
    this.#surveyed = { survey, record };
    this.#surveyLinks = links;
    this.#notes.push(...notes);
    return record;
  }
}

function listSurveyOptions(run: LaunchedRun, calls: RunCalls | undefined): SurveyRoutesOptions {
  const { clock, onStep } = run.options;
  return { clock, onProgress: (text) => onStep(text, 'surveying'), expected: listRoutes(run, calls) };
}

/** Returns the routes that have succeeded so far. Checked loads are not surveyed, and the names beyond a load's limit are no route. */
function listRoutes({ scenario: { loads } }: Pick<LaunchedRun, 'scenario'>, calls: RunCalls | undefined): SentRequest[] {
  return (calls?.routes ?? []).filter(
    ({ load, name }) => name !== OTHER && loads[load] !== undefined && !isChecked(loads[load].workload),
  );
}
