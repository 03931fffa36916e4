import { known } from '../../../runtime/assert.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { ClockInjection, ClockState, DiskInjection, DiskState, Roles } from '../../systems/parts.ts';
import type { Member } from '../../systems/running-system.ts';
import type { FaultSurroundings } from '../proofs/surroundings.ts';

export type NodeInjection = ClockInjection | DiskInjection;
type NodeState = ClockState & DiskState;

export interface WorldOptions {
  readonly leader?: string;
  /** How a node ends after a crash or a shutdown. */
  readonly how?: string;
  readonly succeeded?: number;
  readonly nodes?: number;
  /** Replaces the nodes n1, n2 and so on. */
  readonly members?: readonly Member[];
  readonly keepsRunning?: boolean;
  readonly staysStopped?: boolean;
  readonly neverRejoins?: boolean;
  /** The nth `isConnected` answers true, although the node is off the network. */
  readonly onNetworkAtAsking?: number;
  readonly staysOff?: boolean;
  /** Whether a delay of packets is over before the fault is. */
  readonly passesEarly?: boolean;
  /** Packets that the kernel drops. */
  readonly drops?: number;
  /** Nodes that refuse everything. */
  readonly refuses?: readonly string[];
  /** A node's measurements after an injection begins, or before it ends. */
  readonly measures?: (node: string, injection: NodeInjection, when: 'before' | 'after') => Partial<NodeState>;
}

/** Creates members from a count per service. Those of `node` are n1, n2 and so on. */
export function membersOf(services: Readonly<Record<string, number>>, withRoles: readonly string[] = ['node']): Member[] {
  return Object.entries(services).flatMap(([service, count]) =>
    Array.from({ length: count }, (_, at) => ({
      id: service === 'node' ? `n${at + 1}` : count === 1 ? service : `${service}-${at + 1}`,
      service,
      hasRoles: withRoles.includes(service),
    })),
  );
}

export function rolesOf(leader: () => string | undefined): Roles {
  return { elects: true, leader, waitForLeader: async () => known(leader(), 'somebody leads') };
}

/** A cluster that obeys, or fails in one way, and remembers its calls. */
export function world(options: WorldOptions = {}) {
  const calls: string[] = [];
  const clock = new VirtualClock(1_000_000);
  const state = { term: 3, paused: new Set<string>(), off: new Set<string>(), asked: 0 };
  const endings = new Map<string, PromiseWithResolvers<string>>();
  const ending = (node: string) => {
    const known = endings.get(node) ?? Promise.withResolvers<string>();
    endings.set(node, known);
    return known;
  };
  const told = (what: string, node: string) => {
    calls.push(`${what} ${node}`);
    if (options.refuses?.includes(node)) throw new Error(`${node} refuses`);
  };
  const everybody = options.members ?? membersOf({ node: options.nodes ?? 3 });
  const measured = (node: string, injection: NodeInjection, when: 'before' | 'after'): NodeState => ({
    wallMs: clock.wallTime(),
    monotonicMs: clock.now(),
    syncs: 0,
    shortestSyncMs: 0,
    longestSyncMs: 0,
    ...options.measures?.(node, injection, when),
  });
  const injector = {
    async inject(node: string, injection: NodeInjection) {
      told(`inject ${injection.inject}`, node);
      return { before: measured(node, injection, 'before'), after: measured(node, injection, 'after') };
    },
  };
  const context: FaultSurroundings = {
    clock,
    everybody,
    signal: new AbortController().signal,
    system: {
      members: everybody.map(({ id }, at) => ({ id, directHttpEndpoint: `127.0.0.1:${at + 1}` })),
      roles: rolesOf(() => options.leader),
      processes: {
        async crash(node) {
          told('crash', node);
          return options.how ?? 'SIGKILL';
        },
        restart: async (node) => told('restart', node),
        async shutDown(node) {
          told('shut down', node);
          return options.how ?? 'exit code 0';
        },
        ended: (node) => ending(node).promise,
      },
      data: {
        async wipe(node) {
          told('wipe', node);
          return options.how ?? 'SIGKILL';
        },
        async waitForRejoin(node) {
          told('wait for', node);
          if (options.neverRejoins) throw new Error(`${node} did not catch up`);
        },
      },
      clocks: injector,
      disks: injector,
      pausing: {
        async pause(node) {
          told('pause', node);
          if (!options.keepsRunning) state.paused.add(node);
        },
        async resume(node) {
          told('resume', node);
          if (!options.staysStopped) state.paused.delete(node);
        },
        isPaused: (node) => Promise.resolve(state.paused.has(node)),
      },
      disconnecting: {
        async disconnect(node) {
          told('disconnect', node);
          state.off.add(node);
        },
        async reconnect(node) {
          told('reconnect', node);
          if (!options.staysOff) state.off.delete(node);
        },
        isConnected: (node) => Promise.resolve(++state.asked === options.onNetworkAtAsking || !state.off.has(node)),
      },
      async packetDelay(node, { delayMs, jitterMs }) {
        told(`delay by ${delayMs} to ${delayMs + jitterMs} ms the packets of`, node);
        return { isInForce: () => Promise.resolve(options.passesEarly !== true), lift: async () => told('lift', node) };
      },
      async packetFilter(node, probability) {
        told(`drop ${probability} of the packets of`, node);
        return { dropped: () => Promise.resolve(options.drops ?? 0), lift: async () => told('lift', node) };
      },
    },
    witness: { operationsSucceeded: () => options.succeeded ?? 10, highestLeaderTerm: () => state.term },
    random: new Random(1),
  };
  return { context, calls, state, clock, end: (node: string, how: string) => ending(node).resolve(how) };
}
