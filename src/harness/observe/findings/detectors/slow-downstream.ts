// Detects a service that waits for another, slow service.

import { type Detection, type Detector, type Evidence, type Group, groupsOf } from '../detector.ts';
import { slownessOf } from '../slowness.ts';
import { named } from '../format.ts';

export const slowDownstream: Detector = {
  kind: 'slow-downstream',
  title: 'Slow call',
  remedy: 'Look for the cause in the called service, or cache its response.',
  sources: ['spans', 'links'],
  detect(evidence) {
    const called = evidence.steps.filter(({ kind, caller }) => kind === 'own' && caller !== undefined);
    return [
      ...groupsOf(called, ['own']).flatMap((group) => traced(group, evidence)),
      ...groupsOf(evidence.steps, ['call']).flatMap((group) => untraced(group, evidence)),
    ];
  },
};

function traced(group: Group, evidence: Evidence): Detection[] {
  const { service, name, steps, worst } = group;
  const slow = slownessOf(group, evidence);
  if (slow === undefined) return [];
  return [
    {
      service,
      subject: name,
      sentence: `${named(worst.caller ?? '')} waits for ${named(service)}, which takes ${slow.takes} in ${named(name)}`,
      evidence: [...slow.evidence, `The traces of ${named(service)} show no query or call in that time.`],
      steps,
    },
  ];
}

function untraced(group: Group, evidence: Evidence): Detection[] {
  const { service, name, steps } = group;
  const peer = group.worst.call?.to;
  const slow = slownessOf(group, evidence);
  if (slow === undefined) return [];
  return [
    {
      service,
      subject: name,
      peer,
      sentence: `${named(service)} waits for its call ${named(name)}${peer === undefined ? '' : ` to ${named(peer)}`}, which takes ${slow.takes}`,
      evidence: [...slow.evidence, 'The called service sends no spans, so this includes the network round trip.'],
      steps,
    },
  ];
}
