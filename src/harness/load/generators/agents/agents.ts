import type { Clock } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { isLoopback } from '../../../../runtime/loopback.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { SystemAddresses } from '../../../systems/system-kind.ts';
import type { Agent, AgentAddress } from './agent.ts';
import { GeneratorError } from '../generator.ts';

export interface AgentsOptions {
  readonly addresses: readonly AgentAddress[];
  /** The controller's version of Windtunnel, which all agents must have. */
  readonly version: string;
}

export interface AgentsContext {
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
}

/** Provides the agents for a run. Disposing the result stops the agents that were started for it. */
export type AgentsSource = (context: AgentsContext) => Promise<AgentsOptions & AsyncDisposable>;

/** Largest allowed drift of an agent's clock during a run. Beyond it, times from different machines cannot be compared. */
const MAX_DRIFT_MS = 5;

/** Connects to all agents. If any agent cannot be reached, no connection stays open. @throws GeneratorError */
export async function connectAgents(
  { addresses, version }: AgentsOptions,
  clock: Clock,
  signal?: AbortSignal,
): Promise<readonly Agent[]> {
  // Most runs have no agents, so grpc-js is loaded only here.
  const { Agent } = await import('./agent.ts');
  const answers = await Promise.allSettled(addresses.map((address) => Agent.connect(address, version, clock, signal)));
  const agents = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const problems = answers.flatMap((answer) => (answer.status === 'rejected' ? [errorMessage(answer.reason)] : []));
  if (problems.length === 0) return agents;
  for (const agent of agents) agent.close();
  throw new GeneratorError(problems.join('; '));
}

/**
 * Checks the system's addresses.
 * @throws GeneratorError if an address is a loopback address and an agent is on another machine
 */
export function checkReach(agents: readonly Agent[], { endpoints, httpEndpoints }: SystemAddresses): void {
  const here = [...endpoints, ...httpEndpoints].find(isLoopback);
  const far = agents.find(({ address }) => address.pod !== undefined || !isLoopback(address.endpoint));
  if (here === undefined || far === undefined) return;
  throw new GeneratorError(
    `the agent ${far.name} cannot reach the system at ${here}, which is an address of this machine only: use external({...}) with addresses that all agents can reach`,
  );
}

/**
 * Sends the agents the scenario's files. Returns the scenario with the paths that it has on the agents, and notes on the agents'
 * packages.
 * @throws GeneratorError if an agent lacks a package, or is gone
 */
export async function supplyAgents(
  agents: readonly Agent[],
  original: ValidScenario,
): Promise<{ readonly scenario: ValidScenario; readonly notes: readonly string[] }> {
  const [{ shipmentOf }, { judgePackages }] = await Promise.all([import('./agent-files.ts'), import('./agent-packages.ts')]);
  const { files, packages, scenario } = await shipmentOf(original);
  const reports = await Promise.all(agents.map(async (agent) => ({ ...(await agent.send(files, packages)), agent: agent.name })));
  return { scenario, notes: judgePackages(reports, original.module) };
}

/** Appends to each generator's failure the reason why its agent has stopped, if that is known. */
export function withCauses(failures: readonly string[], agents: readonly Pick<Agent, 'name' | 'address'>[]): Promise<string[]> {
  return Promise.all(
    failures.map(async (failure) => {
      // Find the agent by its name, which appears in parentheses in the failed generator's name.
      const cause = await agents.find(({ name }) => failure.includes(`(${name})`))?.address.whyGone?.();
      return cause === undefined ? failure : `${failure}; ${cause}`;
    }),
  );
}

/** Returns the reasons why agents make the run invalid: clocks that have drifted. */
export function agentProblems(agents: readonly Agent[]): string[] {
  return agents.flatMap(({ name, result: { clockDriftMs } }) =>
    clockDriftMs > MAX_DRIFT_MS
      ? [
          `the clock of the agent ${name} drifted by ${formatDuration(clockDriftMs)} from the local clock: its times cannot be compared with the others. Check its clock synchronisation`,
        ]
      : [],
  );
}
