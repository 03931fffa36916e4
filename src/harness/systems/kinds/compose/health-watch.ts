// Tells whether a starting container is healthy. The engine runs a health check only after its `interval`, so the harness also runs it.

import type { Clock } from '../../../../runtime/clock.ts';
import type { ContainerFacts } from './container.ts';
import { type Health, healthCommand, healthOf, healthTimes } from './health.ts';

export interface HealthWatchOptions {
  readonly inspect: () => Promise<ContainerFacts>;
  /** Runs a command in the container, and resolves with its exit code. */
  readonly exec: (command: readonly string[]) => Promise<number>;
  /**
   * Rejects unless the container listens on its port, if it has one. The images of PostgreSQL and MySQL first start a temporary
   * server without TCP. It passes the usual checks, and only their interval keeps that from mattering.
   */
  readonly checkPort: () => Promise<void>;
  /** False leaves all checks to the engine. */
  readonly runsChecks: boolean;
  readonly clock: Clock;
}

/** With an interval up to this, the engine's own checks are soon enough. */
const SHORT_INTERVAL_MS = 1_000;
/** The pause after a failed check is this many times its duration, within the bounds. So checks leave CPU time for the start. */
const PAUSE = { factor: 3, minMs: 250, maxMs: 5_000 };

export class HealthWatch {
  readonly #options: HealthWatchOptions;
  /** The start of the container in which a check of the harness has passed. */
  #passedIn: string | undefined;
  /** Infinity while a check runs. */
  #nextCheckMs = 0;

  constructor(options: HealthWatchOptions) {
    this.#options = options;
  }

  /** Call this again and again while the container starts. Only the engine's checks can make it 'unhealthy'. */
  async read(): Promise<Health> {
    const facts = await this.#options.inspect();
    const health = healthOf(facts);
    const { Running: isRunning, Restarting: isRestarting, StartedAt: startedAt } = facts.State;
    if (health.status === 'healthy' || !isRunning || isRestarting) return health;
    if (this.#passedIn === startedAt) return { ...health, status: 'healthy' };
    const isDue = this.#options.runsChecks && this.#options.clock.now() >= this.#nextCheckMs;
    if (isDue && healthTimes(facts).intervalMs > SHORT_INTERVAL_MS) void this.#check(facts);
    return health;
  }

  async #check(facts: ContainerFacts): Promise<void> {
    const { exec, checkPort, clock } = this.#options;
    this.#nextCheckMs = Infinity;
    let tookMs = 0;
    try {
      await checkPort();
      const startMs = clock.now();
      const code = await exec(healthCommand(facts));
      tookMs = clock.now() - startMs;
      if (code === 0 && tookMs <= healthTimes(facts).timeoutMs) this.#passedIn = facts.State.StartedAt;
    } catch {
      // The port is still closed, or the container has ended. The engine's checks report a lasting problem.
    }
    this.#nextCheckMs = clock.now() + Math.min(PAUSE.maxMs, Math.max(PAUSE.minMs, PAUSE.factor * tookMs));
  }
}
