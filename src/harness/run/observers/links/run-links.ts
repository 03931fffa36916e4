// Observes the links of a run: the calls that they read, and the time that they add.

import { type Cancel, every } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { RouteNames } from '../../../links/route-names.ts';
import { NO_LINKS } from '../../../observe/calls/call-threshold.ts';
import type { LinkCost, LinkResult } from '../../../result/parts/links.ts';
import { factsOf } from '../../../systems/registry.ts';
import { type LaunchedRun, isWhole, type MeasuredRun } from '../../run-state.ts';
import type { LoadWatch, Observation, Observer } from '../observer.ts';
import { countCalls } from './count-calls.ts';
import { LinkMeter } from './link-meter.ts';
import { recordLinkUse } from '../../link-need.ts';
import { readLinkResults } from './link-results.ts';
import { RunCalls } from './run-calls.ts';

const PHASE_POLL_MS = 100;

export class RunLinks implements Observer {
  routeNames: RouteNames = new RouteNames();
  readonly #notes: string[] = [];
  #calls: RunCalls | undefined;
  #meter: LinkMeter | undefined;
  #cost: LinkCost | undefined;
  #links: LinkResult[] = [];

  async watch({ scenario, system, options: { clock } }: LaunchedRun): Promise<LoadWatch> {
    const { members, services } = factsOf(scenario.system);
    const calls = system.calls && new RunCalls(members, scenario.loads, system.calls, clock, system.linkGaps);
    // The members of a cluster replicate beside a request, so the work of their links does not tell its delay.
    const meter = services.length > 0 ? system.readLinkTimes && new LinkMeter(system.readLinkTimes, clock) : undefined;
    [this.#calls, this.#meter, this.routeNames] = [calls, meter, calls?.routeNames ?? this.routeNames];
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
          await calls?.endLoad(scenario.countCalls);
        }
      },
    };
  }

  async collect({ options: { signal } }: MeasuredRun): Promise<void> {
    [this.#cost] = await Promise.all([this.#meter?.finish(signal), this.#calls?.watchIdle(signal)]);
  }

  async probe(run: MeasuredRun): Promise<void> {
    if (!run.scenario.countCalls) return;
    if (this.#calls === undefined) return void this.#notes.push(`the calls were not counted, because ${NO_LINKS}`);
    if (!isWhole(run)) return;
    run.options.onStep('counting the calls of single requests', 'verifying');
    await countCalls(run, this.#calls).catch((error: unknown) =>
      this.#notes.push(`the calls were not counted: ${errorMessage(error)}`),
    );
  }

  finish({ scenario, system }: LaunchedRun): Observation {
    const calls = this.#calls?.analyse();
    return {
      evidence: { calls },
      describe: () => ({
        ...(this.#links.length > 0 && { links: this.#links }),
        ...(calls?.result && { calls: calls.result }),
        linkUse: recordLinkUse(scenario, system, calls?.result, this.#cost),
      }),
      notes: [...this.#notes, ...(this.#calls?.notes ?? [])],
    };
  }
}
