// Detects any other span that takes much of the time, such as a step of the service's code or opening a connection.

import { type Detector, groupsOf } from '../detector.ts';
import { slownessOf } from '../slowness.ts';
import { named } from '../format.ts';

export const slowStep: Detector = {
  kind: 'slow-step',
  title: 'Slow step',
  remedy: 'Speed up that step, or move it out of the request.',
  detect: (evidence) =>
    groupsOf(evidence.steps, ['internal', 'connect', 'timing']).flatMap((group) => {
      const { service, name, steps, worst } = group;
      const slow = slownessOf(group, evidence);
      if (slow === undefined) return [];
      const what = worst.kind === 'connect' ? `to make a connection, in ${named(name)}` : `in ${named(name)}`;
      const source = worst.kind === 'timing' ? ['Its Server-Timing header says so.'] : [];
      const who = service === '' || worst.kind === 'timing' ? 'The server' : named(service);
      return [
        {
          service,
          subject: name,
          sentence: `${who} takes ${slow.takes} ${what}`,
          evidence: [...source, ...slow.evidence],
          steps,
        },
      ];
    }),
};
