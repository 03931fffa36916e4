// Restarts the command in new Linux namespaces, if a scenario needs them. The whole run must be inside the namespaces, because
// users' functions and the load connect to the members' real addresses.

import { ConfigurationError } from '../../../runtime/exit-code.ts';
import { checkMachineFor, namespaceNeeds } from '../../scenario/namespace-needs.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { inNamespaces, isInside } from '../../systems/namespaces/namespaces.ts';
import { Relay, startRelay } from '../../systems/namespaces/relay.ts';
import { checkDestination } from '../../../telemetry/destination-check.ts';
import { JAEGER_PAGE_PORT } from '../../../telemetry/jaeger-page.ts';
import type { TraceDestination } from '../../../telemetry/trace-destination.ts';
import { ownCommand, restartAs } from '../../../runtime/restart.ts';
import { unbracketed } from '../../../runtime/loopback.ts';

export interface Entering {
  readonly scenarios: readonly ValidScenario[];
  readonly traces?: { readonly destination: TraceDestination | undefined } | undefined;
  /** URLs of other tools outside the namespaces that the run must reach, such as Prometheus. */
  readonly outside?: readonly string[];
  /** `agents`, `uiPort` and `metricsAddress` are only tested for presence, so their types do not matter. */
  readonly agents?: unknown;
  readonly uiPort?: unknown;
  readonly metricsAddress?: unknown;
}

/**
 * Resolves if this process already has the namespaces that its scenarios need. Otherwise restarts the command in them.
 * @returns the relay to the host's network, if the plan needs one
 * @throws ConfigurationError if the machine lacks a kernel feature, or a part of the plan cannot work in the namespaces
 */
export async function enterNamespaces(plan: Entering): Promise<Relay | undefined> {
  const { scenarios, agents, uiPort, metricsAddress, outside = [] } = plan;
  const collector = plan.traces?.destination?.kind === 'file' ? undefined : plan.traces?.destination;
  const needs = [...new Set(scenarios.flatMap(namespaceNeeds))];
  if (needs.every(isInside)) {
    const relay = Relay.find();
    if (relay && collector) await reachCollector(relay, collector);
    for (const url of outside) await relay?.reach(unbracketed(new URL(url).hostname), { tcp: [portOf(url)], udp: [] });
    return relay;
  }
  refuseOutsiders(scenarios, agents !== undefined);
  const command = ownCommand();
  for (const scenario of scenarios) await checkMachineFor(scenario);
  const needsRelay =
    needs.includes('network') && [collector, uiPort, metricsAddress, ...outside].some((each) => each !== undefined);
  // Check the trace collector before the restart. Afterwards the collector is reached through the relay to the host's network,
  // where a missing collector looks like a collector that closes the connection.
  if (needsRelay && collector) await checkDestination(collector);
  return restartAs(inNamespaces(needs, command), needsRelay ? await startRelay() : {});
}

function reachCollector(relay: Relay, collector: Exclude<TraceDestination, { kind: 'file' }>): Promise<void> {
  if (collector.kind === 'jaeger-udp')
    return relay.reach(unbracketed(collector.host), { tcp: [JAEGER_PAGE_PORT], udp: [collector.port] });
  return relay.reach(unbracketed(new URL(collector.url).hostname), { tcp: [portOf(collector.url), JAEGER_PAGE_PORT], udp: [] });
}

function portOf(url: string): number {
  const { port, protocol } = new URL(url);
  return Number(port || (protocol === 'https:' ? 443 : 80));
}

/**
 * Refuses to combine a private network with agents, or with scenarios that use the host's network. A private network has no route
 * to the outside.
 */
function refuseOutsiders(scenarios: readonly ValidScenario[], hasAgents: boolean): void {
  const inside = scenarios.find((each) => namespaceNeeds(each).includes('network'));
  if (inside === undefined) return;
  if (hasAgents)
    throw new ConfigurationError(
      `agents cannot reach the private network of the scenario ${inside.name}: leave out --agents and --on, and use --generators for more load`,
    );
  const outside = scenarios.find((each) => !namespaceNeeds(each).includes('network'));
  if (outside !== undefined)
    throw new ConfigurationError(
      `the scenario ${inside.name} has a private network, and ${outside.name} uses the network of this machine: run them with two commands`,
    );
}
