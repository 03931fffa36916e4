// The observers that only feed a recorder: details.json and simulated disks.

import { DiskRecorder } from '../../load/statistics/timelines/disk-recorder.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { RunLinks } from './links/run-links.ts';
import type { Observer } from './observer.ts';

export function observeDetails(links: Pick<RunLinks, 'routeNames'>): Observer {
  return {
    async watch({ system, folder }, elapsedMs) {
      const { DetailLog } = await import('../../load/statistics/files/detail-log.ts');
      const { MemberDetails } = await import('./member-details.ts');
      const log = new DetailLog(system.network, elapsedMs, system.requests);
      const members = new MemberDetails(system, elapsedMs);
      return {
        listeners: [log, members],
        metrics: { readLinks: system.network && (() => log.readTraffic()) },
        faultBegan: () => members.faultBegan(),
        end: ({ startedWallMs }) => log.write(folder, members.finish(startedWallMs), links.routeNames),
      };
    },
  };
}

export function observeDisks(): Observer {
  let disks: DiskRecorder | undefined;
  let simulatedDisks: ScenarioResult['simulatedDisks'];
  return {
    watch: ({ system, options }) => ({
      begin: ({ originMs }) => void (disks = DiskRecorder.start(system.simulatedDisks, options.clock, originMs)),
      end: async ({ recorder }) => void (simulatedDisks = await disks?.finish(recorder.writes.count)),
    }),
    finish: () => ({ describe: () => (simulatedDisks ? { simulatedDisks } : {}) }),
  };
}
