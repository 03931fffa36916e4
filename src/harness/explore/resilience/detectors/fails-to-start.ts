import { listCallerExits } from '../caller-exits.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import { describeDeath, dies, reaches } from './dies.ts';

export const failsToStart: WeaknessDetector = {
  kind: 'fails-to-start',
  harm: 'lasting-outage',
  remedy:
    "Retry the first connection until it succeeds, with a timeout on each attempt. If a supervisor restarts the program, say so in its service with `restart: 'on-failure'`.",
  explains: dies.explains ?? [],
  excuses: ['unproven', 'too-short'],
  causes: (effect, evidence) => listCallerExits(evidence, 'failed').some((exit) => reaches(exit, effect, evidence)),
  names: (reason, _, evidence) =>
    reason.kind === 'casualty' &&
    listCallerExits(evidence, 'failed').some((exit) => exit === evidence.result.casualties?.[reason.casualty]),
  detect(evidence): (Detection | Suspicion)[] {
    const { from, to } = evidence.row;
    const last = listCallerExits(evidence, 'failed').at(-1);
    if (last === undefined)
      return listCallerExits(evidence, 'undecided').length > 0 ? [{ service: from, needs: 'watchesLongest' }] : [];
    return [
      {
        label: `${from} fails to start`,
        sentence: `\`${from}\` fails to start while \`${to}\` is down, and does not come back with it.`,
        evidence: describeDeath(last),
        quotesLog: true,
        certainty: 'certain',
        thresholds: {},
      },
    ];
  },
};
