// Blocks traffic between members, or between members and the load, for the faults `partition` and `hold`. The fault counts as
// proven only if all of this was observed: traffic before the fault, none during the fault, attempts to send, no socket that
// bypasses the block, and a new leader if the old leader lost its majority.

import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Direction } from '../../links/rule.ts';
import { demandBefore, type DirectionReading, type Disturbance, disturb, rise, withRule } from './disturbance.ts';
import { type Evidence, evidence } from '../proofs/evidence.ts';
import type { FaultContext, BegunFault } from '../fault-kind.ts';
import { along } from '../proofs/leaders.ts';
import { blockedPackets, isOnPackets } from '../proofs/packet-evidence.ts';
import { noOtherWay } from '../proofs/other-ways.ts';

export interface Blockage {
  /** Says who cannot reach whom. */
  readonly description: string;
  readonly blocked: readonly Direction[];
  /** Directions that stay open although their opposites are blocked. The proof says how much they carried. */
  readonly open?: readonly Direction[];
  /** `hold`: connections stay, and bytes wait. `cut`: connections break, and new ones fail. */
  readonly mode: 'hold' | 'cut';
}

export async function beginBlockage(
  { description, blocked, open = [], mode }: Blockage,
  { system, leaders }: Pick<FaultContext<unknown, 'network'>, 'system' | 'leaders'>,
): Promise<BegunFault> {
  const disturbance = await disturb(system.network, withRule(blocked, { block: mode }), open);
  const watch = system.sockets?.watch(blocked);
  return {
    end() {
      void watch?.stop();
      return disturbance.end();
    },
    proof: async () => [
      { holds: true, text: description },
      ...effectOf(disturbance, mode),
      ...(open.length > 0 ? [describeOpenWay(disturbance.watched())] : []),
      ...leaders.replacement(along(blocked)),
      ...noOtherWay(await watch?.stop()),
    ],
  };
}

/** Silence in the open direction does not refute the fault: a member that only responds to requests has nothing to send. */
function describeOpenWay(readings: readonly DirectionReading[]): Evidence {
  const bytes = rise(readings, 'bytesForwarded', 'inForce');
  return {
    holds: true,
    text: bytes > 0 ? `${plural(bytes, 'byte')} passed the other way` : 'nothing passed the other way either',
  };
}

function effectOf(disturbance: Disturbance, mode: 'hold' | 'cut'): Evidence[] {
  const readings = disturbance.readings();
  if (isOnPackets(readings)) return [demandBefore(readings), ...blockedPackets(readings, mode)];
  const leaked = rise(readings, 'bytesForwarded', 'inForce');
  // A link discards the held bytes of a connection that breaks, as when its caller is killed.
  const discarded = mode === 'hold' ? rise(readings, 'bytesDiscarded', 'inForce') : 0;
  const waiting = sum(readings, ({ last }) => last.bytesHeld) + discarded;
  const attempts = rise(readings, 'connectionsTotal', 'inForce');
  const broken = rise(readings, 'resets', 'before');
  const pressure = [
    ...(waiting > 0 ? [`${plural(waiting, 'byte')} waited`] : []),
    ...(attempts > 0 ? [`${plural(attempts, 'connection was', 'connections were')} tried`] : []),
  ];
  return [
    demandBefore(readings),
    evidence(leaked === 0, 'not one byte passed the links during it', `${plural(leaked, 'byte')} passed during it`),
    evidence(pressure.length > 0, pressure.join(', '), 'no traffic was attempted during it'),
    ...(mode === 'cut'
      ? [evidence(broken > 0, `${plural(broken, 'connection')} broke`, 'no connection broke when it was cut')]
      : []),
  ];
}
