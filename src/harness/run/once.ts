// Runs one iteration of each load, and prints every request and response. Nothing is measured or saved, so everything runs on
// this thread.

import { sleep } from '../../runtime/clock.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { Random } from '../../runtime/random.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { connectDrivers, type Drivers } from '../load/generators/connect.ts';
import { followMovedPorts, refuseEarlyConnections } from '../load/generators/moved-ports.ts';
import { planOf } from '../load/users/plan.ts';
import { routeLines } from '../report/text/causes/call-lines.ts';
import { exchangeLines, shownText } from '../report/text/exchange-lines.ts';
import type { ValidLoad, ValidScenario } from '../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../scenario/variables.ts';
import { OnceCalls } from '../survey/once-calls.ts';
import { LATE_FAILURE_WAIT_MS } from '../workloads/late-failures.ts';
import type { Measures } from '../workloads/measures.ts';
import { type Answer, isRefusal, isRetryable, type PlannedOperation } from '../workloads/operation.ts';
import { workloadKind } from '../workloads/registry.ts';
import { frozen } from '../workloads/users/frozen.ts';
import type { SetupResult } from '../workloads/users/load-users.ts';
import { createRunCalls } from './observers/links/create-survey.ts';
import { startSystem } from './steps/launch.ts';
import type { RunScenarioOptions } from './run-options.ts';
import type { SingleRequests } from '../load/generators/single-requests.ts';
import { countSuccesses, toChecks, verifyRules } from './steps/verification.ts';
import type { CheckResult } from '../result/schema.ts';
import { chooseHookGraceMs, type HookName, type HookOutcome } from '../scenario/hooks.ts';
import type { LoadEvidence } from '../scenario/verify.ts';
import { plural } from '../../runtime/numbers.ts';
import { createCleanup, discardFolder } from '../../runtime/clean-up.ts';
import { withGrace } from '../../runtime/step-timeout.ts';
import { showOperation, theLoad } from '../result/shown-names.ts';

export interface OnceOptions extends Pick<RunScenarioOptions, 'seed' | 'clock' | 'signal' | 'onStep'> {
  readonly print: (line: string) => void;
}

/**
 * Starts the system and runs each load once, without faults. A mix runs each of its choices. Resolves with whether every
 * iteration, check and hook has passed.
 * @throws LaunchError or ScenarioError
 */
export async function runOnce(scenario: ValidScenario, options: OnceOptions): Promise<boolean> {
  const { clock, seed, signal, print } = options;
  rememberScenarioSecrets(scenario);
  await using cleanup = createCleanup();
  const folder = makeTemporaryFolder('once');
  cleanup.defer(() => discardFolder(folder));
  const ofRun = { ...options, folder, onProgress: () => {} };
  const { addresses, system } = await startSystem(scenario, folder, ofRun, cleanup);
  const links = system.calls && createRunCalls({ scenario, system, addresses, options });
  const calls = links && new OnceCalls(links, options);
  const single = calls?.single;
  let isGood = true;
  let failedChecks = 0;
  let failedRequests = 0;
  const ended: Parameters<typeof countSuccesses>[0][number][] = [];
  const printChecks = (checks: readonly CheckResult[]): boolean => {
    for (const { checker, verdict, reason } of checks)
      print(`  ${verdict === 'valid' ? '✓' : '✗'} ${shownText([checker, reason].filter(Boolean).join(': '))}`);
    return checks.every(({ verdict }) => verdict === 'valid');
  };
  const measures: Measures = {
    request: (load, operation, startMs, endMs, answer) => {
      ended.push({ operation, outcome: answer.outcome, count: 1 });
      // A k6 script goes on after any response, and may well expect a status such as 404.
      if (isRetryable(answer)) failedRequests++;
      single?.record(load, operation, startMs, endMs, answer);
    },
    sample(_load, kind, name, value) {
      if (kind === 'check' && value !== 1) failedChecks++;
      if (kind === 'check') print(`  ${value === 1 ? '✓' : '✗'} check ${shownText(name)}`);
      else if (kind === 'counter' || kind === 'trend') print(`  ${kind} ${shownText(name)}: ${value}`);
      else if (kind === 'rate') print(`  rate ${shownText(name)}: ${value === 1}`);
    },
  };
  const setup: SetupResult = { value: undefined };
  const random = new Random(seed);
  cleanup.use(followMovedPorts(addresses.movedPorts));
  refuseEarlyConnections(addresses.movedPorts);
  const drivers = await connectDrivers({
    ...addresses,
    scenario,
    clock,
    random: random.fork('client'),
    measures,
    setup,
    awaitTurn: single?.awaitTurn,
    transcript: (request) => exchangeLines(request).forEach(print),
  });
  cleanup.defer(() => drivers.close());

  const runHook = (name: HookName, evidence?: LoadEvidence): Promise<HookOutcome> =>
    withGrace(
      clock,
      signal,
      chooseHookGraceMs(name),
      async (givingUp) => (await drivers.runHook?.(name, evidence, givingUp)) ?? {},
    );
  const passes = async (hook: 'setup' | 'teardown'): Promise<boolean> => {
    if (scenario.hooks?.[hook] !== true) return true;
    print(hook);
    const { value, problem, rules = [] } = await runHook(hook);
    if (hook === 'setup') setup.value = frozen(value);
    if (problem !== undefined) print(`✗ ${shownText(problem)}`);
    return printChecks(toChecks('teardown', rules)) && problem === undefined;
  };
  if (!(await passes('setup'))) return false;
  const loads = Object.entries(drivers.loads ?? scenario.loads);
  const nameLoad = (name: string): string => theLoad(name, scenario).replace('the ', '');
  const all = [...(drivers.byLoad?.values() ?? [])];
  for (const driver of all)
    driver.watchFailures?.(({ load }, failure) => {
      isGood = false;
      printFailure(`${nameLoad(load)} threw an error outside its iteration`, failure, print);
    });
  await calls?.begin();
  for (const [at, [name, load]] of loads.entries())
    for (const operation of operationsOf(name, load, random, { index: at, of: loads.length })) {
      if (signal.aborted) break;
      print(nameLoad(name));
      const isOk = await carryOut(operation, drivers, options, single);
      ended.push({ operation: operation.operation, outcome: isOk ? 'ok' : 'fail', count: 1 });
      isGood &&= isOk;
    }
  if (calls !== undefined) routeLines(await calls.finish(), links?.notes ?? []).forEach(print);
  if (all.some(({ runsUserCode }) => runsUserCode === true)) await sleep(clock, LATE_FAILURE_WAIT_MS);
  for (const driver of all) driver.loadEnded?.();
  const { convergeWithinMs } = scenario.hooks ?? {};
  if (convergeWithinMs !== undefined && drivers.acknowledged !== undefined && !signal.aborted) {
    print('verify');
    const attempt = (evidence: LoadEvidence): Promise<HookOutcome> => runHook('verify', evidence);
    const evidence = { acknowledged: drivers.acknowledged, successes: countSuccesses(ended) };
    if (!printChecks(await verifyRules({ clock, signal, convergeWithinMs, attempt, ...evidence }))) isGood = false;
  }
  const isTornDown = await passes('teardown');
  if (failedChecks > 0) print(`✗ ${plural(failedChecks, 'check')} failed`);
  if (isGood && failedRequests > 0) print(`✗ ${plural(failedRequests, 'request')} failed`);
  return isTornDown && isGood && failedChecks + failedRequests === 0;
}

function operationsOf(
  name: string,
  { workload }: ValidLoad,
  random: Random,
  unique: Parameters<typeof planOf>[3],
): PlannedOperation[] {
  const plan = planOf(name, workload, random.fork(`operations/${name}`), unique);
  const choices = workloadKind(workload.kind).choices?.(workload);
  return choices?.map((operation) => ({ ...plan.next(), operation })) ?? [plan.next()];
}

async function carryOut(
  operation: PlannedOperation,
  drivers: Drivers,
  { clock, signal, print }: OnceOptions,
  single: SingleRequests | undefined,
): Promise<boolean> {
  const startMs = clock.now();
  const interrupted = Promise.withResolvers<Answer>();
  const interrupt = () => {
    drivers.byLoad?.get(operation.load)?.cutOff?.(operation);
    interrupted.resolve({ outcome: 'info', code: 'interrupted' });
  };
  signal.addEventListener('abort', interrupt);
  const invoke = (): Promise<Answer> => Promise.race([drivers.invoke(operation, signal), interrupted.promise]);
  const answer = await (single?.run(operation, invoke) ?? invoke());
  signal.removeEventListener('abort', interrupt);
  const what = shownText(showOperation(operation.operation));
  const time = formatDuration(Math.max(0, clock.now() - startMs - (answer.pausedMs ?? 0)));
  if (answer.outcome === 'ok' || isRefusal(answer.outcome, answer.code)) {
    print(`✓ ${what} succeeded in ${time}\n`);
    return true;
  }
  printFailure(`${what} failed after ${time}`, answer, print);
  return false;
}

function printFailure(
  heading: string,
  { code, message, stack }: Exclude<Answer, { outcome: 'ok' }>,
  print: OnceOptions['print'],
): void {
  print(`✗ ${heading}: ${shownText([code, message].filter(Boolean).join(': '))}`);
  for (const frame of stack?.split('\n') ?? []) print(`    ${shownText(frame)}`);
  print('');
}
