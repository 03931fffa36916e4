// Detects one statement that takes much of the time.

import { type Detector, groupsOf } from '../detector.ts';
import { slownessOf } from '../slowness.ts';
import { named } from '../format.ts';

export const slowStatement: Detector = {
  kind: 'slow-statement',
  title: 'Slow query',
  remedy: 'Run `EXPLAIN` on the query, and look for a missing index.',
  sources: ['spans', 'links'],
  detect: (evidence) =>
    groupsOf(evidence.steps, ['statement']).flatMap((group) => {
      const { service, name, steps } = group;
      const slow = slownessOf(group, evidence);
      if (slow === undefined) return [];
      const sentence = `${named(service)} runs ${named(name)}, which takes ${slow.takes}`;
      return [{ service, subject: name, peer: group.worst.call?.to, sentence, evidence: slow.evidence, steps }];
    }),
};
