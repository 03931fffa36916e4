import type { Failure } from '../failure.ts';
import { withMargin } from '../start-time.ts';

/** The caller is killed first, so that the end of the dependency cannot harm it. */
const CALLER_DOWN_MS = 1_000;
const DEPENDENCY_OFFSET_MS = 500;
/** Least time for which the dependency stays down after the caller's start. A caller without a port counts as ready at once. */
const MIN_START_MS = 4_000;

export const downAtStart: Failure = {
  name: 'down-at-start',
  summary: 'the caller and the dependency are killed, and the caller starts again first',
  actsOn: 'dependency',
  isOutage: true,
  recovery: { maxBackoffMs: 30_000, startSlackMs: 4_000 },
  // The caller itself is down, so any of its operations may fail in any way meanwhile.
  skipsDetector: (kind) => ['spreads', 'hangs', 'needs-optional', 'amplifies', 'leaks'].includes(kind),
  plan({ from, to }, { survey }) {
    const startMs = Math.max(MIN_START_MS, withMargin(survey.startMsOf(from) + survey.startMs));
    const durationMs = CALLER_DOWN_MS - DEPENDENCY_OFFSET_MS + startMs;
    return {
      faults: [
        { fault: { kind: 'crash', target: from }, durationMs: CALLER_DOWN_MS },
        { fault: { kind: 'crash', target: to }, offsetMs: DEPENDENCY_OFFSET_MS, durationMs },
      ],
    };
  },
  imitates: () => 'a reboot, after which services start in any order',
  describe: ({ from, to }) => `when \`${from}\` starts while \`${to}\` is down`,
  describePast: ({ from, to }) => `the start of \`${from}\` without \`${to}\``,
};
