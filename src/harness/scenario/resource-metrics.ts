// Threshold metrics for the resource usage of members.

import type { MemberFigure } from '../result/parts/members.ts';

const OUTSIDE = "/proc, the Docker engine, or the service's process_* metrics";
const RUNTIME = "the metrics of the service's runtime, which it must serve or send";

/** The resource metrics by name. `from` says where a value comes from, for the message that reports a missing value. */
export const RESOURCE_METRICS = {
  cpu: { figure: 'cpu', from: OUTSIDE },
  memory: { figure: 'memoryBytes', from: OUTSIDE },
  threads: { figure: 'threads', from: OUTSIDE },
  open_files: { figure: 'openFiles', from: "/proc, or the member's process_* metrics" },
  disk_read: { figure: 'diskReadBytes', from: OUTSIDE },
  disk_written: { figure: 'diskWrittenBytes', from: OUTSIDE },
  heap: { figure: 'heapBytes', from: RUNTIME },
  gc_time: { figure: 'gcMsPerSecond', from: RUNTIME },
  event_loop_delay: { figure: 'eventLoopDelayMs', from: RUNTIME },
} as const satisfies Record<string, { readonly figure: MemberFigure; readonly from: string }>;
export type ResourceMetric = keyof typeof RESOURCE_METRICS;

export function isResourceMetric(name: string): name is ResourceMetric {
  return Object.hasOwn(RESOURCE_METRICS, name);
}
