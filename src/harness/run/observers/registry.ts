// Lists the observers of a run, and connects those that depend on each other.

import { Random } from '../../../runtime/random.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import { RunCosts } from './costs/run-costs.ts';
import { RunLedger } from './links/run-ledger.ts';
import { RunLinks } from './links/run-links.ts';
import type { Observer } from './observer.ts';
import { observeDetails, observeDisks } from './recorders.ts';
import { RunMembers } from './run-members.ts';
import { RunTraces } from './run-traces.ts';
import { observeScriptOutputs } from './script-outputs.ts';
import { observeSurveyPass } from './survey-pass.ts';

/** @throws ExpectedError if a file or a port of an observer cannot be opened */
export async function startObservers(
  scenario: ValidScenario,
  options: RunScenarioOptions,
  cleanup: AsyncDisposableStack,
): Promise<Observer[]> {
  const { print, traces, clock, seed } = options;
  const points = scenario.script && print && (await observeScriptOutputs(scenario.script, { print, clock }, cleanup));
  const members = cleanup.use(new RunMembers(scenario, options));
  const links = new RunLinks();
  const [random, { onSignal }] = [new Random(seed).fork('traces'), members];
  return [
    options.profilerGuard,
    members,
    points,
    links,
    options.surveyed && observeSurveyPass(options.surveyed),
    new RunLedger(links),
    scenario.recordDetails === true ? observeDetails(links) : undefined,
    observeDisks(),
    new RunCosts(scenario),
    // The kept traces include the calls that the links have read.
    traces && cleanup.use(await RunTraces.start({ ...traces, clock, random, scenario, onSignal, runId: options.runId })),
  ].filter((observer) => observer !== undefined);
}
