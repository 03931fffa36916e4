// Validates and begins one fault of a test, with the code that carries out the faults of scenarios.

import type { ContainerRuntimeClient } from 'testcontainers';
import { systemClock as clock } from '../../../runtime/clock.ts';
import { peek } from '../../../runtime/peek.ts';
import type { Random } from '../../../runtime/random.ts';
import type { UntimedFault } from '../../faults/fault-kind.ts';
import { faultProblems, untimedFault } from '../../faults/fault-options.ts';
import { packetMechanismsOf, packetProblems } from '../../faults/network/on-packets.ts';
import type { FaultSurroundings } from '../../faults/proofs/surroundings.ts';
import { beginFault } from '../../faults/scheduling/begin-fault.ts';
import { victimsOf } from '../../faults/scheduling/schedule.ts';
import { problemsOf, ScenarioError } from '../../options/options.ts';
import { impossibleOn } from '../../scenario/system-consistency.ts';
import type { BorrowedNetwork } from '../../systems/found/borrowed-network.ts';
import type { FoundPlace } from '../../systems/found/found-place.ts';
import { FoundSystem } from '../../systems/found/found-system.ts';
import type { Guard } from '../../systems/members/guard.ts';
import type { NetworkControl } from '../../systems/parts.ts';
import { factsOf } from '../../systems/registry.ts';
import { LaunchError } from '../../systems/running-system.ts';
import type { SystemData } from '../../systems/system-kind.ts';
import { SystemWatch } from '../../systems/watch.ts';
import type { Proof } from './attach-types.ts';
import type { NamedContainer } from './named-containers.ts';

/** All that the faults of one attachment act on. */
export interface FaultSite {
  readonly engine: ContainerRuntimeClient;
  readonly containers: readonly NamedContainer[];
  /** The containers as a validated system of the kind `external`. */
  readonly system: SystemData;
  readonly network: BorrowedNetwork;
  readonly guard: Guard;
  /** A temporary folder for logs. */
  readonly folder: string;
}

/** Begins a fault. Resolves with the function that heals it, which must be called once. */
export async function beginInjected(input: unknown, site: FaultSite, random: Random): Promise<() => Promise<Proof>> {
  const { engine, containers, network, guard, folder } = site;
  const fault = validate(input, site.system);
  await network.requireMechanisms(packetMechanismsOf(fault).map(({ name }) => name));
  const surroundingsOf = (system: FaultSurroundings['system']): FaultSurroundings => ({
    system,
    everybody: factsOf(site.system).members,
    witness: { operationsSucceeded: () => undefined, highestLeaderTerm: () => 0 },
    clock,
    // Equal forks make the fault choose the members that were predicted.
    random: random.fork('members'),
    signal: new AbortController().signal,
  });
  // Only the victims are watched, and only during the fault, because the test may restart or stop its containers itself.
  const victims = victimsOf(fault, surroundingsOf({ members: [] }));
  const places = containers.filter(({ member }) => victims.includes(member)).map(toPlace);
  await using cleanup = new AsyncDisposableStack();
  const found = new FoundSystem(places, { engine, guard }, { folder, logFolder: folder, clock });
  cleanup.defer(() => found.stop());
  await found.find();
  found.useNetwork(network);
  const { members, processes, pausing, sockets } = found;
  const active = await beginFault(
    fault,
    surroundingsOf({ members, processes, pausing, sockets, network: refusingIdleRules(network.control) }),
  );
  const afterwards = cleanup.move();
  return async () => {
    await using _afterwards = afterwards;
    await active.end();
    const { fallen } = new SystemWatch(found.events);
    if (fallen.length > 0)
      throw new LaunchError(`${fallen.join(', ')} did not come back after the ${fault.kind}. \`docker logs\` may say why`);
    return await active.proof();
  };
}

function toPlace({ member, service, id }: NamedContainer): FoundPlace {
  return { name: member, service, address: '', control: { kind: 'container', container: id.slice(0, 12) } };
}

/** @throws ScenarioError */
function validate(input: unknown, system: SystemData): UntimedFault {
  if (peek(input, 'at') !== undefined || peek(input, 'duration') !== undefined)
    throw new ScenarioError(['inject(): the fault begins at once and lasts until heal(), so leave out `at` and `duration`']);
  const parsed = untimedFault.safeParse(input, { reportInput: true });
  if (!parsed.success) throw new ScenarioError(problemsOf(parsed.error, 'inject()', 'the fault'));
  const fault = parsed.data;
  const obstacle = impossibleOn(system, fault.kind);
  if (obstacle !== undefined) throw new ScenarioError([`inject(): the fault ${fault.kind} ${obstacle}`]);
  const problems = [...faultProblems(fault, 'fault', factsOf(system).members), ...packetProblems(fault, 'fault')];
  if (problems.length > 0) throw new ScenarioError(problems.map((problem) => `inject(): ${problem}`));
  return fault;
}

/** Wraps a network, so that rules which no packet can meet are refused. A test would take the missing effect for resilience. */
function refusingIdleRules(network: NetworkControl): NetworkControl {
  const joins: NetworkControl['joins'] = (direction) => network.joins?.(direction) ?? true;
  return {
    joins,
    counters: () => network.counters(),
    probe: (direction, messages, timeoutMs) => network.probe(direction, messages, timeoutMs),
    reset: (directions) => network.reset(directions),
    async apply(rules) {
      // The switch comes first, because it knows more exact reasons.
      const applied = await network.apply(rules);
      if (rules.some(joins)) return applied;
      await applied.lift();
      throw new LaunchError(
        'the fault would have no effect: its sides share no network, or one of them does not run or exposes no port. ' +
          "Containers that talk through mapped ports count as 'load'",
      );
    },
  };
}
