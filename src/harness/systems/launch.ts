import { assert } from '../../runtime/assert.ts';
import type { Part } from './parts.ts';
import { factsOf, systemKind } from './registry.ts';
import type { LaunchContext, Launched, SystemAddresses, SystemData } from './system-kind.ts';

export interface LaunchedSystem extends Launched {
  readonly addresses: SystemAddresses & {
    /** Suffix of the run's tables and keys, which keeps them apart from those of earlier runs. */
    readonly namespace: string;
  };
}

/** Starts a system of any kind, or attaches to a running one. @throws LaunchError; everything that was started is then stopped */
export async function launch(system: SystemData, context: LaunchContext): Promise<LaunchedSystem> {
  const launched = await systemKind(system).launch(system, context);
  const { name, offers, isLaunched } = factsOf(system);
  const onRequest: Partial<Record<Part, boolean>> = {
    // A running system gets a switch only for faults, and not to count its traffic.
    network:
      context.packetFaults !== undefined &&
      (isLaunched || context.faults?.some(({ needs }) => needs.includes('network')) === true),
    proxies: context.needsLinks === true,
    requests: context.callReading?.includesLoad === true,
  };
  const due = (Object.keys(offers) as Part[]).filter((part) => onRequest[part] ?? true);
  const missing = due.filter((part) => offers[part] === true && !launched.system[part]);
  if (missing.length > 0) await launched.system.stop();
  assert(missing.length === 0, `${name} has what it offers: ${missing.join(', ')}`);
  // Data may outlive the run. Without a suffix, a value from an earlier run would look as if no client had written it.
  const namespace = isLaunched ? '' : `_${Math.floor(context.clock.wallTime()).toString(36)}`;
  return { ...launched, addresses: { ...launched.addresses, namespace } };
}
