// Gives each request of a survey the samples that were taken while it was alone in the system.

import { firstWhere } from '../../runtime/bisect.ts';
import type { Interval } from '../../runtime/intervals.ts';
import { CLOCK_SLACK_MS } from '../observe/calls/call.ts';
import type { MemberRecording } from '../observe/profiles/member-agents.ts';
import type { StackSamples } from '../observe/profiles/samples.ts';

/** Returns a function that gives the samples of each profiled service during a request. */
export function indexSamples(recordings: readonly MemberRecording[]): (request: Interval) => Map<string, StackSamples> {
  const profiled = recordings.filter(({ processes }) => processes.length > 0);
  const services = [...Map.groupBy(profiled, ({ service }) => service)].map(([service, members]) => {
    const processes = members.flatMap((each) => each.processes);
    return {
      service,
      selectSamples: indexByTime(
        processes.flatMap(({ samples }) => samples),
        ({ atMs }) => atMs,
      ),
      // A wait that began earlier is that of a background thread.
      selectWaits: indexByTime(
        processes.flatMap(({ waits }) => waits),
        ({ fromMs }) => fromMs,
      ),
    };
  });
  return (request) =>
    new Map(services.map((each) => [each.service, { samples: each.selectSamples(request), waits: each.selectWaits(request) }]));
}

function indexByTime<T>(items: readonly T[], timeOf: (item: T) => number): (within: Interval) => T[] {
  const sorted = items.toSorted((a, b) => timeOf(a) - timeOf(b));
  const findAfter = (ms: number): number => firstWhere(sorted, (item) => timeOf(item) > ms);
  return ({ fromMs, toMs }) => sorted.slice(findAfter(fromMs - CLOCK_SLACK_MS), findAfter(toMs + CLOCK_SLACK_MS));
}
