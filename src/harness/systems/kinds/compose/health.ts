// The health check of a container, from the compose file or from its image.

import type { ContainerFacts } from './container.ts';

/** The engine's defaults for options that a health check omits. */
const USUAL = { intervalMs: 30_000, timeoutMs: 30_000, retries: 3 } as const;
const NS_PER_MS = 1e6;
/** Maximum number of characters of a health check's output in a message. */
const LONGEST_OUTPUT = 1_000;

/** An older result of a health check does not describe the present. */
const RECENT_MS = 1_500;

export function hasHealthCheck({ Config: { Healthcheck: check } }: ContainerFacts): boolean {
  return check?.Test?.[0] !== undefined && check.Test[0] !== 'NONE';
}

export function healthTimes({ Config: config }: ContainerFacts) {
  const { Interval = 0, Timeout = 0, Retries = 0, StartPeriod = 0 } = config.Healthcheck ?? {};
  return {
    intervalMs: Interval / NS_PER_MS || USUAL.intervalMs,
    timeoutMs: Timeout / NS_PER_MS || USUAL.timeoutMs,
    retries: Retries || USUAL.retries,
    startPeriodMs: StartPeriod / NS_PER_MS,
  };
}

/** Returns the command that the engine runs for a health check. */
export function healthCommand({ Config: config }: ContainerFacts): string[] {
  const [form, ...args] = config.Healthcheck?.Test ?? [];
  return form === 'CMD-SHELL' ? [...((config as { Shell?: string[] }).Shell ?? ['/bin/sh', '-c']), ...args] : args;
}

/** The longest time from a start until the engine says healthy or unhealthy. 0 without a check. */
export function healthBudgetMs(facts: ContainerFacts): number {
  if (!hasHealthCheck(facts)) return 0;
  const { intervalMs, timeoutMs, retries, startPeriodMs } = healthTimes(facts);
  // Cap the time, because Node fires a timer at once if its delay is too long.
  return Math.min(startPeriodMs + retries * (intervalMs + timeoutMs), 2 ** 30);
}

/** Returns whether the last health check passed. Undefined unless it began just now. */
export function recentHealth({ State: state }: ContainerFacts, nowWallMs: number): boolean | undefined {
  const check = state.Health?.Log?.at(-1);
  return check !== undefined && nowWallMs - Date.parse(check.Start) <= RECENT_MS ? check.ExitCode === 0 : undefined;
}

export interface Health {
  /** The status that the engine reports: 'starting', 'healthy' or 'unhealthy'. */
  readonly status: string;
  /** Whether the container has ended, and will not be restarted. */
  readonly hasEnded: boolean;
  /** Result of the last check, as a sentence without a final period. */
  readonly last: string;
}

export function healthOf({ State: state }: ContainerFacts): Health {
  // Check that the container is up, because the engine keeps the health status and check results from before a restart.
  const isUp = state.Running && !state.Restarting;
  const check = state.Health?.Log?.findLast(({ Start }) => Date.parse(Start) >= Date.parse(state.StartedAt));
  const output = check?.Output.trim().replaceAll(/\s+/g, ' ').slice(-LONGEST_OUTPUT);
  return {
    status: (isUp && state.Health?.Status) || 'starting',
    hasEnded: !state.Running,
    last:
      check === undefined
        ? 'its health check has not run yet'
        : `its last health check ended with exit code ${check.ExitCode}${output ? `: ${output}` : ', and printed nothing'}`,
  };
}
