// Turns the inputs of a command into its scenarios.

import { join } from 'node:path';
import type { ScenarioResult } from '../result/schema.ts';
import type { LoadFit } from '../run/passes.ts';
import type { HandedSystem } from '../run/started-system.ts';
import { loadScenarios } from '../scenario/discover.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { shareBuilds } from '../systems/docker/share-builds.ts';
import type { SharedBuilds } from '../systems/system-kind.ts';
import { attempt } from '../../runtime/attempt.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { packageFolder } from '../../runtime/package-files.ts';
import { plain } from '../../runtime/plain-text.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { discardFolder } from '../../runtime/clean-up.ts';
import { describeBroken } from './openapi/left-out-lines.ts';
import type { OpenApiFlow } from './openapi/openapi-flow.ts';
import type { LeftOutOperation } from './openapi/operations.ts';
import { describeCoverage } from './coverage.ts';
import { fitToSurvey } from './load-size.ts';
import type { Inputs } from './inputs.ts';
import type { ResolveOptions } from './resolve-inputs.ts';
import { factsOf } from '../systems/registry.ts';

export interface LoadInputsOptions extends Partial<
  Pick<ResolveOptions, 'leavesOut' | 'say' | 'minRate' | 'maySplit' | 'isVerbose' | 'repeatsLoad'>
> {
  /** The folder for a generated scenario. Default: a temporary one. */
  readonly folder?: string;
  /** Whether a survey follows, which goes on with the system that the trial of an OpenAPI document has started. Default false. */
  readonly keepsSystem?: boolean;
}

/** Disposing stops `startedSystem`, and removes the temporary folder and the shared images. */
export interface LoadedInputs extends AsyncDisposable {
  readonly scenarios: readonly ValidScenario[];
  /** Present for a load from an OpenAPI document. */
  readonly flow?: OpenApiFlow | undefined;
  /** The operations that stay in `flow` although the server has failed on them in the trial. */
  readonly broken?: readonly LeftOutOperation[] | undefined;
  readonly builds?: SharedBuilds | undefined;
  /** Present for a load whose size the survey chooses. */
  readonly fit?: LoadFit | undefined;
  /** See `keepsSystem`. */
  readonly startedSystem?: HandedSystem | undefined;
  /** Takes operations out of `flow`, and returns its new scenario. Undefined for other loads, or if nothing would be left. */
  planWithout?(operations: readonly LeftOutOperation[]): Promise<ValidScenario | undefined>;
}

/** For the commands that need a steady load. @throws UsageError */
export function refuseTestScenario({ name, system }: ValidScenario): void {
  if (factsOf(system).hasTests)
    throw new UsageError(`${name} has only tests, which are no steady load. Name a scenario with loads`);
}

export function printNote(line: string): void {
  process.stderr.write(`${plain(line)}\n`);
}

/** For an OpenAPI document, this starts the system once. @throws ExpectedError */
export async function loadInputs(inputs: Inputs, options: LoadInputsOptions = {}): Promise<LoadedInputs> {
  if (inputs.kind === 'scenarios')
    return { scenarios: await loadScenarios(inputs.names, packageFolder('scenarios')), async [Symbol.asyncDispose]() {} };
  const { leavesOut = 'failing', say = printNote } = options;
  const { resolveInputs } = await import('./resolve-inputs.ts');
  const { loadGeneratedScenario } = await import('./source/generated-scenario.ts');
  await using cleanup = new AsyncDisposableStack();
  const buildsTwice = inputs.system.kind === 'compose' && inputs.system.files.length > 0 && inputs.traffic.kind === 'openapi';
  const builds = buildsTwice ? cleanup.use(await shareBuilds()) : undefined;
  const keepsSystemIn = options.keepsSystem === true ? cleanup : undefined;
  const resolved = await resolveInputs(inputs, { ...options, leavesOut, say, isTypeScript: true, keepsSystemIn });
  const folder = options.folder ?? cleanup.adopt(makeTemporaryFolder('scenario'), (path) => discardFolder(path));
  const scenario = await loadGeneratedScenario(resolved, join(folder, `${inputs.system.kind}.scenario.ts`));
  const { traffic } = resolved;
  const ofTests =
    inputs.tests === undefined || traffic.kind === 'tests'
      ? []
      : [await loadGeneratedScenario({ ...inputs, traffic: { kind: 'tests' }, size: {} }, join(folder, 'tests.scenario.ts'))];
  let flow = traffic.kind === 'openapi' ? traffic.flow : undefined;
  const kept = cleanup.move();
  return {
    scenarios: [scenario, ...ofTests],
    get flow() {
      return flow;
    },
    broken: resolved.broken,
    builds,
    fit: traffic.kind === 'url' || traffic.kind === 'har' ? fitToSurvey(inputs.size) : undefined,
    startedSystem: resolved.startedSystem,
    async planWithout(operations) {
      if (traffic.kind !== 'openapi') return undefined;
      const smaller = attempt(() => traffic.flow.without(operations));
      if (smaller === undefined || smaller.operations.join() === flow?.operations.join()) return undefined;
      flow = smaller;
      const file = join(folder, `without-${operations.length}.scenario.ts`);
      return loadGeneratedScenario({ ...resolved, traffic: { ...traffic, flow } }, file);
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** Prints a command's last line, so that a pass is not mistaken for one of the whole OpenAPI document. */
export function printCoverage({ flow, broken = [] }: LoadedInputs, exitCode: number, results?: readonly ScenarioResult[]): void {
  if (flow === undefined || exitCode === EXIT.error || exitCode === EXIT.interrupted) return;
  const counts = results?.flatMap(({ requests, survey, configuration }) => {
    const alone = configuration['passes'] === 'survey' ? (survey?.routes ?? []) : [];
    return [...requests, ...alone.map(({ name, sent, failed }) => ({ name, count: sent, failed }))];
  });
  for (const line of [describeCoverage(flow, counts), ...describeBroken(broken)]) printNote(line);
}
