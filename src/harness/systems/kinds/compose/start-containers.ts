// Starts the containers of a compose file, and waits for the conditions in their `depends_on`.

import { type Clock, sleep } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { stepTimeoutMs } from '../../../../runtime/step-timeout.ts';
import { sum } from '../../../../runtime/sum.ts';
import { poll, withTimeout } from '../../../../runtime/wait.ts';
import { LaunchError } from '../../running-system.ts';
import type { ServiceContainer } from './container.ts';
import { hasHealthCheck, healthOf } from './health.ts';
import { JOB_WITHIN_MS } from './job.ts';
import type { ComposeServiceMember } from './member.ts';
import { type Created, placeOf } from './places.ts';
import { startInOrder } from './startup.ts';

interface ContainerStartOptions {
  readonly startByCompose: (name: string) => Promise<void>;
  readonly findMember: (name: string) => ComposeServiceMember | undefined;
  /** Called when a dependency runs or is healthy, before its dependants start. */
  readonly onReached: (name: string) => Promise<void>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Time to start the containers, besides the waits for dependencies. */
const COMPOSE_WITHIN_MS = 30_000;
const HEALTH_POLL_MS = 100;
/** Time to wait after a dependency has failed, so that the member's own, more specific error is reported first. */
const REASON_WITHIN_MS = 3_000;

/**
 * The start has a time limit, because a member that has not started has no running timeout of its own.
 * @throws LaunchError
 */
export async function startContainers(created: readonly Created[], options: ContainerStartOptions): Promise<void> {
  const { startByCompose, clock, signal } = options;
  const withinMs = findTimeLimitMs(created);
  const problem = `the run has not started all services after ${formatDuration(withinMs)}: it still waits for a condition in depends_on. Look in the services' logs for a health check that never passes, or a job that never ends`;
  const startables = created.map(({ name, container, start: { needs, isByCompose } }) => ({
    name,
    needs,
    start: async () => {
      signal.throwIfAborted();
      await container.start(isByCompose ? () => startByCompose(name) : undefined);
    },
    reach: (condition: string) => reach(container, condition, options),
  }));
  try {
    await withTimeout(clock, withinMs, startInOrder(startables), () => {
      throw new LaunchError(problem);
    });
  } catch (error) {
    if (errorMessage(error).includes('its dependency')) await sleep(clock, REASON_WITHIN_MS, signal).catch(() => {});
    throw error;
  }
}

/** The start may wait for each member and job in turn. */
function findTimeLimitMs(created: readonly Created[]): number {
  const waitsMs = created.map((each) =>
    each.outline.isJob
      ? (each.outline.settings.readyWithin ?? stepTimeoutMs(JOB_WITHIN_MS))
      : placeOf(each).definition.readyWithin,
  );
  // Cap the time, because Node fires a timer at once if its delay is too long.
  return Math.min(COMPOSE_WITHIN_MS + sum(waitsMs), 2 ** 30);
}

/** See `Startable.reach`. */
async function reach(
  container: ServiceContainer,
  condition: string,
  options: ContainerStartOptions,
): Promise<string | undefined> {
  const { findMember, onReached, clock, signal } = options;
  if (condition === 'service_completed_successfully') {
    const code = await container.exitCode(signal);
    return code === 0 ? undefined : `ended with exit code ${code}`;
  }
  if (condition === 'service_healthy') {
    if (!hasHealthCheck(container.created)) return 'has no health check, which the condition service_healthy requires';
    const health = await poll(clock, { intervalMs: HEALTH_POLL_MS, signal }, async () => {
      const now = await (findMember(container.member)?.health.read() ?? container.inspect().then(healthOf));
      return (now.status !== 'starting' || now.hasEnded) && now;
    });
    if (health?.status !== 'healthy') return health?.hasEnded === true ? 'has ended' : `is unhealthy: ${health?.last}`;
  }
  await onReached(container.member);
  return undefined;
}
