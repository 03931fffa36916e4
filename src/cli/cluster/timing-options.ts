// The flags for the election timeout and the heartbeat, which `node` and `cluster up` share.

import {
  DEFAULT_ELECTION_TIMEOUT_MS,
  DEFAULT_HEARTBEAT_MS,
  findTimingProblem,
  type NodeTiming,
} from '../../reference/node/timing.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { type Invocation, type OptionSpecs, text } from '../command.ts';

export const TIMING_OPTIONS = {
  'election-timeout': {
    placeholder: 'D',
    description: 'a node that hears no leader for one to two times this long stands for election; the same for every node',
    defaultText: `${DEFAULT_ELECTION_TIMEOUT_MS}ms`,
  },
  heartbeat: {
    placeholder: 'D',
    description: "time between the leader's heartbeats, below --election-timeout",
    defaultText: `${DEFAULT_HEARTBEAT_MS}ms`,
  },
} satisfies OptionSpecs;

/** @throws UsageError or DurationError */
export function readTiming(invocation: Invocation<typeof TIMING_OPTIONS>): NodeTiming {
  const read = (name: keyof typeof TIMING_OPTIONS): number | undefined => {
    const given = text(invocation, name);
    return given === undefined ? undefined : parseDuration(given);
  };
  const timing = { electionTimeoutMs: read('election-timeout'), heartbeatMs: read('heartbeat') };
  const problem = findTimingProblem(timing);
  if (problem !== undefined) throw new UsageError(`${problem}: change --election-timeout or --heartbeat`);
  return timing;
}
