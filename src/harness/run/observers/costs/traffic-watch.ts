// Records the members' traffic during the load. The run's metrics read it once a second, and at the start and the end of a fault.
// A catch-up is shorter than that, so a cluster's traffic is read more often until it has recovered.

import { type Cancel, every } from '../../../../runtime/clock.ts';
import type { DirectionCounters } from '../../../links/rule.ts';
import { addUpTraffic, type TrafficReading } from '../../../observe/costs/traffic.ts';
import type { Member } from '../../../systems/running-system.ts';
import type { LaunchedRun } from '../../run-state.ts';
import type { LoadWatch } from '../observer.ts';

const LINK_INTERVAL_MS = 100;
/** A reading of the kernel's counters starts programs, so only a run that measures no times takes further ones. */
const PACKET_INTERVAL_MS = 250;

/** @param readings gets the readings */
export function watchTraffic(
  { system: { network, members }, options: { clock, isForCosts } }: LaunchedRun,
  elapsedMs: () => number,
  replicas: readonly Member[],
  readings: TrafficReading[],
): LoadWatch {
  if (network === undefined || members.length < 2) return {};
  const ids = replicas.map(({ id }) => id);
  let hasPackets: boolean | undefined;
  let isReading = false;
  let cancel: Cancel | undefined;
  const record = (counters: readonly DirectionCounters[]): void => {
    readings.push({ atMs: elapsedMs(), traffic: addUpTraffic(counters, ids) });
    hasPackets = counters.some(({ packets }) => packets !== undefined);
  };
  const isDue = (): boolean => {
    if (isReading || hasPackets === undefined) return false;
    return !hasPackets || (isForCosts === true && elapsedMs() - (readings.at(-1)?.atMs ?? 0) >= PACKET_INTERVAL_MS);
  };
  const read = async (): Promise<void> => {
    isReading = true;
    // A network that has failed makes the run invalid elsewhere.
    await network.counters().then(record, () => {});
    isReading = false;
  };
  return {
    networkRead: record,
    begin({ plannedFaults, phase }) {
      if (plannedFaults.length === 0 || ids.length === 0) return;
      cancel = every(clock, LINK_INTERVAL_MS, () => {
        if ((phase() === 'fault' || phase() === 'recovery') && isDue()) void read();
      });
    },
    end() {
      cancel?.();
      return Promise.resolve();
    },
  };
}
