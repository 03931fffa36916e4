import { deferred } from '../../../runtime/deferred.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import { type Direction, directionKey } from '../../links/rule.ts';
import { duration } from '../../options/options.ts';
import { PACKET_DELAY } from '../../systems/network/packet-mechanisms.ts';
import { demandBefore, disturb, type DirectionReading, rise, withRule } from '../network/disturbance.ts';
import { type Evidence, evidence } from '../proofs/evidence.ts';
import { applyInMembers, defineAlias, defineNetworkFault } from '../network/network-fault.ts';
import { delayedPackets, isOnPackets } from '../proofs/packet-evidence.ts';
import type { NetworkControl } from '../../systems/parts.ts';

const PROBES = 3;
/** Time limit for a probe message. It is long, because the machine is busy with the load. */
const PROBE_PATIENCE_MS = 5_000;

const NOTHING_MEASURED: Evidence = {
  holds: false,
  text: 'no delay was measured: when it began, the sides were down or had no network in common',
};

export const latency = defineNetworkFault({
  kind: 'latency',
  summary: 'delays all traffic by `delay`, plus a random time of up to `jitter`',
  provenBy: 'how long probe messages take on the same network path before and during the fault',
  befalls: 'links',
  impact: 'slower',
  options: deferred(() => ({
    /** Time that is added in each direction, > 0. */
    delay: duration({ zero: 'refused' }),
    /** Maximum random time that is added to `delay`, uniformly distributed. Default 0. */
    jitter: duration({ zero: 'allowed' }).default(0),
  })),
  onPackets: { mechanisms: () => [PACKET_DELAY] },
  hunted: { options: () => [{ delay: '50ms', jitter: '50ms' }, { delay: '200ms' }] },
  async begin({ options: { delay: delayMs, jitter: jitterMs }, system, directions }) {
    const joined = directions.filter((direction) => system.network.joins?.(direction) ?? true);
    const before = await fastest(system.network, joined, PROBE_PATIENCE_MS);
    const disturbance = await disturb(system.network, withRule(directions, { delayMs, jitterMs }));
    // Start the latency probes while the fault is active. `end` waits for them before it removes the delay.
    const probing = fastest(system.network, joined, PROBE_PATIENCE_MS + (delayMs + jitterMs) * (PROBES + 1));
    probing.catch(() => {});
    let during: readonly (number | undefined)[] = [];
    return {
      async end() {
        try {
          during = await probing;
        } finally {
          await disturbance.end();
        }
      },
      proof() {
        const readings = disturbance.readings();
        return [
          demandBefore(readings),
          ...(joined.length === 0 ? [NOTHING_MEASURED] : []),
          ...joined.map((direction, at) => slower(direction, delayMs, before[at], during[at])),
          ...(isOnPackets(readings) ? delayedPackets(readings) : [delayedChunks(readings)]),
        ];
      },
    };
  },
});

export const delayPackets = defineAlias(latency, {
  kind: 'delay-packets',
  summary: 'for pods: Chaos Mesh delays every packet that leaves the pod by `delay`, and by up to `jitter` more',
  provenBy: 'the state that Chaos Mesh reports at the start and the end of the fault',
  needs: ['packetDelay'],
  impact: 'slower',
  options: deferred(() => ({
    /** Time that is added to each packet. */
    delay: latency.options.delay,
    /** Random variation of `delay`, passed to Chaos Mesh as its `jitter`. Default 0. */
    jitter: latency.options.jitter,
  })),
  hunted: { options: () => [{ delay: '100ms', jitter: '50ms' }] },
  async begin({ options: { delay: delayMs, jitter: jitterMs }, members, system }) {
    const { end, observed: lasted } = await applyInMembers(
      members,
      (member) => system.packetDelay(member, { delayMs, jitterMs }),
      (delay) => delay.isInForce(),
    );
    const evidenceFor = (member: string): Evidence =>
      evidence(
        lasted.get(member) === true,
        `the packets of ${member} were delayed at the beginning and at the end`,
        `the packets of ${member} were not delayed until the end`,
      );
    return { end, proof: () => members.map(evidenceFor) };
  },
});

function delayedChunks(readings: readonly DirectionReading[]): Evidence {
  const delayed = rise(readings, 'chunksDelayed', 'inForce');
  return evidence(
    delayed > 0,
    `${plural(delayed, 'chunk')} of the system's traffic arrived late`,
    'no traffic of the system was delayed',
  );
}

/**
 * Sends a few probe messages in each direction, and returns the shortest transit time. Longer times are treated as measurement
 * noise.
 */
function fastest(network: NetworkControl, directions: readonly Direction[], timeoutMs: number): Promise<(number | undefined)[]> {
  return Promise.all(
    directions.map(async (direction) => {
      const samplesMs = await network.probe(direction, PROBES, timeoutMs);
      return samplesMs.length === 0 ? undefined : Math.min(...samplesMs);
    }),
  );
}

function slower(direction: Direction, delayMs: number, before: number | undefined, during: number | undefined): Evidence {
  const name = directionKey(direction);
  if (before === undefined || during === undefined) return { holds: false, text: `${name}: the probe did not arrive` };
  return {
    // The delay is not proven if the link was already this slow before the fault.
    holds: during >= delayMs && before < delayMs,
    text: `${name} took ${formatDuration(before)} before and ${formatDuration(during)} during it`,
  };
}
