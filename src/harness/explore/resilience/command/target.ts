// Checks the scenario and the selectors of `windtunnel resilience` before any row runs.

import { known } from '../../../../runtime/assert.ts';
import { WEAKNESS_DETECTORS } from '../detectors/registry.ts';
import { BASIC_FAILURES, FAILURES } from '../failures/registry.ts';
import type { Selections } from '../session.ts';
import { BASIC, parseSelector, type RowSelector } from '../selector.ts';
import type { ResilienceTarget } from '../variant.ts';
import { ScenarioError } from '../../../options/options.ts';
import { scenarioIn } from '../../../scenario/discover.ts';
import { checkMachineFor } from '../../../scenario/namespace-needs.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { factsOf } from '../../../systems/registry.ts';
import type { Inputs } from '../../../inputs/inputs.ts';
import { UNTESTED } from '../questions.ts';
import { rememberScenarioSecrets } from '../../../scenario/variables.ts';
import { refuseTestScenario } from '../../../inputs/load-inputs.ts';

export interface TargetOrder {
  readonly inputs: Inputs;
  readonly timeoutMs: number | undefined;
  readonly recoveryMs: number | undefined;
  readonly warmupMs: number | undefined;
  readonly drainTimeoutMs?: number | undefined;
  readonly dropsPackets: boolean;
  readonly only: readonly string[];
  readonly skip: readonly string[];
  readonly optional: readonly string[];
  readonly accept: readonly string[];
}

export const DEFAULT_TIMEOUT_MS = 10_000;
export const DEFAULT_RECOVERY_MS = 5_000;
const DEFAULT_WARMUP_MS = 500;

/** @throws ScenarioError, ConfigurationError */
export async function loadTarget(
  order: TargetOrder,
  valid: ValidScenario,
): Promise<Selections & { readonly target: ResilienceTarget }> {
  refuseTestScenario(valid);
  const origin = order.inputs.kind === 'scenarios' ? order.inputs.names.join() : valid.name;
  rememberScenarioSecrets(valid);
  const { isLaunched, offers, name, services, members } = factsOf(valid.system);
  if (valid.script?.isAlone === true)
    throw new ScenarioError([
      `${origin} is a k6 script, which starts no system: use npx --no-install windtunnel resilience compose.yaml --script ${origin}, or a scenario with k6Script()`,
    ]);
  if (!isLaunched || offers.network !== true || services.length === 0)
    throw new ScenarioError([
      `${origin}: resilience requires a system of processes(), containers() or compose(), whose traffic it can see and disturb, not ${name}`,
    ]);
  if (order.dropsPackets && valid.system.kind === 'processes')
    throw new ScenarioError([
      `${origin}: --drop-packets requires containers. Processes drop packets without it, if processes() gets { network: 'private' } as its second argument`,
    ]);
  await checkMachineFor(valid);
  const written = await scenarioIn(known(valid.module, 'it was loaded from a module'));
  const takenWords = [...services, ...members.map(({ id }) => id), ...BASIC_FAILURES.map(({ name }) => name), BASIC];
  const ownRows = Object.keys(valid.resilience?.rows ?? {});
  const taken = ownRows.find((row) => takenWords.includes(row) || /^survey(-\d+)?$/.test(row));
  if (taken !== undefined)
    throw new ScenarioError([
      `${origin}: resilience.rows.${taken} has the name of a service, or of a built-in failure test or run: choose another one`,
    ]);
  const rowWords = [...new Set([...takenWords, ...FAILURES.map(({ name }) => name), ...ownRows])];
  const kinds = [...new Set(WEAKNESS_DETECTORS.map(({ kind }) => kind)), UNTESTED];
  const accept = [...(valid.resilience?.accept ?? []), ...order.accept].map((text) => {
    // The first word must be a kind, so that a row's name alone does not accept everything in it.
    parseSelector(text.replace(/[:=].*/s, ''), 'accept', kinds);
    return parseSelector(text, 'accept', [...kinds, ...rowWords]);
  });
  const parseRows = (option: 'only' | 'skip'): RowSelector[] =>
    order[option].map((text) => {
      const selector = parseSelector(text, `--${option}`, rowWords);
      if (selector.operation !== undefined)
        throw new ScenarioError([
          `--${option} '${text}' must name failure tests, and no operation: remove the '=' and what follows it`,
        ]);
      return selector;
    });
  return {
    target: {
      valid,
      written,
      dropsPackets: order.dropsPackets,
      drainTimeoutMs: order.drainTimeoutMs ?? valid.backgroundWork?.drainTimeout,
      rate: order.inputs.size.ratePerSecond,
      hasGeneratedLoads: order.inputs.kind === 'described' && order.inputs.traffic.kind !== 'script',
      timeoutMs: order.timeoutMs ?? Math.max(DEFAULT_TIMEOUT_MS, valid.operationTimeoutMs),
      recoveryMs: order.recoveryMs ?? (written.recovery === undefined ? DEFAULT_RECOVERY_MS : valid.recoveryMs),
      warmupMs: order.warmupMs ?? (written.warmup === undefined ? DEFAULT_WARMUP_MS : valid.warmupMs),
    },
    only: parseRows('only'),
    skip: parseRows('skip'),
    optional: [...(valid.resilience?.optional ?? []), ...order.optional].map((text) => parseSelector(text, 'optional', services)),
    accept,
  };
}
