// Reads a container's resource usage from the stream of statistics that the Docker engine sends each second.

import type { Readable } from 'node:stream';
import type { ContainerRuntimeClient } from 'testcontainers';
import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { sum } from '../../../runtime/sum.ts';
import { readLines } from '../members/output-lines.ts';
import type { Usage, UsageLimits, UsageStream } from '../members/seen-member.ts';

/** The fields of Docker's statistics that the harness reads. Which ones are missing depends on the engine and cgroup version. */
export interface EngineStats {
  readonly read?: string;
  readonly cpu_stats?: {
    readonly cpu_usage?: { readonly total_usage?: number };
    readonly throttling_data?: { readonly periods?: number; readonly throttled_periods?: number };
  };
  readonly memory_stats?: { readonly usage?: number; readonly stats?: Readonly<Record<string, number>> };
  readonly pids_stats?: { readonly current?: number };
  readonly blkio_stats?: {
    readonly io_service_bytes_recursive?: readonly { readonly op: string; readonly value: number }[] | null;
  };
}

export function containerUsage(engine: ContainerRuntimeClient, id: string): UsageStream {
  return async (onUsage, signal) => {
    try {
      const container = engine.container.getById(id);
      const { HostConfig, Id, State } = await container.inspect();
      const { NanoCpus = 0, CpuQuota = 0, CpuPeriod = 0, Memory = 0 } = HostConfig;
      const cores = NanoCpus / 1e9 || CpuQuota / (CpuPeriod || 100_000);
      const limits = { ...(cores > 0 && { cores }), ...(Memory > 0 && { memoryBytes: Memory }) };
      const stream = (await container.stats({ stream: true })) as Readable;
      if (signal.aborted) stream.destroy();
      else signal.addEventListener('abort', () => stream.destroy(), { once: true });
      await readLines(stream, (line) => {
        const usage = usageOf(jsonObjectIn(line) ?? {}, limits);
        if (usage !== undefined) onUsage(usage, { id: Id, pid: State.Pid });
      });
    } catch {
      // The container is gone. The member's exit is reported separately, so the error can be ignored here.
    }
  };
}

/**
 * Converts Docker's statistics to a usage sample. Returns undefined for a stopped container, for which the engine sends zeros.
 */
export function usageOf(stats: EngineStats, limits: UsageLimits): Usage | undefined {
  const { cpu_stats: cpu, memory_stats: { usage, stats: memory = {} } = {}, blkio_stats: disk } = stats;
  const nanoseconds = cpu?.cpu_usage?.total_usage;
  if (!nanoseconds) return undefined;
  // Read the anonymous memory instead of `usage`. `usage` includes the page cache, so a member that writes files would seem to
  // leak.
  const own = memory['anon'] ?? memory['total_rss'];
  const transfers = disk?.io_service_bytes_recursive;
  // The list is empty if the kernel keeps no statistics of the container's devices.
  const bytes = (kind: string): number | undefined =>
    transfers?.length ? sum(transfers, ({ op, value }) => (op.toLowerCase() === kind ? value : 0)) : undefined;
  return {
    takenMs: Date.parse(stats.read ?? '') || undefined,
    cpuSeconds: nanoseconds / 1e9,
    ...(limits.cores !== undefined && {
      periods: cpu?.throttling_data?.periods,
      throttledPeriods: cpu?.throttling_data?.throttled_periods,
    }),
    memoryBytes: own === undefined ? usage : own + (memory['file_mapped'] ?? memory['total_mapped_file'] ?? 0),
    threads: stats.pids_stats?.current,
    diskReadBytes: bytes('read'),
    diskWrittenBytes: bytes('write'),
    limits,
  };
}
