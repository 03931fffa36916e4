// Loads the scenario of `windtunnel resilience`, and checks what can be checked before anything runs.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { known } from '../../runtime/assert.ts';
import { WEAKNESS_DETECTORS } from '../../harness/explore/resilience/detectors/registry.ts';
import type { Selections } from '../../harness/explore/resilience/resilience.ts';
import { parseSelector } from '../../harness/explore/resilience/selector.ts';
import type { ResilienceTarget } from '../../harness/explore/resilience/variant.ts';
import { ScenarioError } from '../../harness/options/options.ts';
import { FAILURES } from '../../harness/result/documents/resilience.ts';
import { rememberSecretsOf } from '../../harness/result/storage/secrets.ts';
import { acceptScenario, loadScenarios, scenarioIn } from '../../harness/scenario/discover.ts';
import { checkMachineFor } from '../../harness/scenario/namespace-needs.ts';
import { secretOptions, type ValidScenario } from '../../harness/scenario/valid-scenario.ts';
import { variablesOf } from '../../harness/scenario/variables.ts';
import { factsOf } from '../../harness/systems/registry.ts';
import { packageFolder } from '../folders.ts';
import { type ComposeLoad, composeScenarioSource } from './compose-scenario.ts';

export interface TargetOrder {
  /** Path of a scenario's module, or of a compose file. */
  readonly scenario: string;
  /** Present for a compose file. */
  readonly compose: ComposeLoad | undefined;
  readonly rate: number | undefined;
  readonly timeoutMs: number | undefined;
  readonly recoveryMs: number | undefined;
  readonly only: readonly string[];
  readonly optional: readonly string[];
  readonly accept: readonly string[];
}

export const DEFAULT_TIMEOUT_MS = 10_000;
const DEFAULT_RECOVERY_MS = 5_000;
const DEFAULT_WARMUP_MS = 500;

/** @param folder gets the scenario of a compose file. @throws ScenarioError, ConfigurationError */
export async function loadTarget(
  order: TargetOrder,
  folder: string,
): Promise<Selections & { readonly target: ResilienceTarget }> {
  const valid = await loadScenario(order, folder);
  rememberSecretsOf(valid, variablesOf(valid), secretOptions(valid));
  const { isLaunched, offers, name, services, members } = factsOf(valid.system);
  if (!isLaunched || offers.network !== true || services.length === 0)
    throw new ScenarioError([
      `${order.scenario}: resilience requires a system of processes(), containers() or compose(), whose traffic it can see and disturb, not ${name}`,
    ]);
  await checkMachineFor(valid);
  const written = await scenarioIn(known(valid.module, 'it was loaded from a module'));
  const rowWords = [...new Set([...services, ...members.map(({ id }) => id), ...FAILURES])];
  const kinds = WEAKNESS_DETECTORS.map(({ kind }) => kind);
  const accept = [...(valid.resilience?.accept ?? []), ...order.accept].map((text) => {
    // The first word must be a kind, so that a row's name alone does not accept everything in it.
    parseSelector(text.replace(/[:=].*/s, ''), 'accept', kinds);
    return parseSelector(text, 'accept', [...kinds, ...rowWords]);
  });
  const only = order.only.map((text) => parseSelector(text, '--only', rowWords));
  const withOperation = only.find(({ operation }) => operation !== undefined);
  if (withOperation !== undefined) throw new ScenarioError([`--only '${withOperation.text}' must name rows, and no operation`]);
  return {
    target: {
      valid,
      written,
      rate: order.rate,
      timeoutMs: order.timeoutMs ?? Math.max(DEFAULT_TIMEOUT_MS, valid.operationTimeoutMs),
      recoveryMs: order.recoveryMs ?? (written.recovery === undefined ? DEFAULT_RECOVERY_MS : valid.recoveryMs),
      warmupMs: written.warmup === undefined ? DEFAULT_WARMUP_MS : valid.warmupMs,
    },
    only,
    optional: [...(valid.resilience?.optional ?? []), ...order.optional].map((text) => parseSelector(text, 'optional', services)),
    accept,
  };
}

async function loadScenario({ scenario, compose }: TargetOrder, folder: string): Promise<ValidScenario> {
  if (compose === undefined)
    return known((await loadScenarios([scenario], packageFolder('scenarios')))[0], 'one scenario was loaded');
  const file = join(folder, 'compose.scenario.ts');
  await writeFile(file, composeScenarioSource(scenario, compose, file));
  return acceptScenario(await scenarioIn(file), scenario, file);
}
