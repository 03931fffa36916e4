import { LONGEST_TIMER_MS } from '../../runtime/clock.ts';

/**
 * What to do after a failure. Directives are those of Erlang/OTP, with Akka's names.
 * - `resume`: continue with the next message. The instance keeps its state.
 * - `restart`: after a backoff, a new instance takes over the mailbox. Children are stopped.
 * - `stop`: stop the actor and its children.
 * - `escalate`: the parent fails instead, and its supervision decides. A top-level actor stops.
 */
export type Directive = 'resume' | 'restart' | 'stop' | 'escalate';

/** Origin of the error: the factory, a hook, the message handler, or a child that escalated. */
export type FailurePhase = 'create' | 'started' | 'restarted' | 'receive' | 'stopped' | 'child';

export interface Failure {
  readonly error: unknown;
  /** The actor that threw: the supervised one or a descendant that escalated. */
  readonly originId: string;
  readonly phase: FailurePhase;
}

export interface SupervisionOptions {
  /** A directive, or a function that returns a directive. If the function throws, the actor stops. Default `restart`. */
  readonly onFailure?: Directive | ((error: unknown, failure: Failure) => Directive);
  /** Backoff before a first restart; it doubles with each further restart. >= 0, default 100. */
  readonly backoffBaseMs?: number;
  /** The longest backoff. From backoffBaseMs to 2^31 - 1, default 10,000. */
  readonly backoffCapMs?: number;
  /** Restarts allowed within `windowMs`. An integer >= 0, default 10. */
  readonly maxRestarts?: number;
  /** Period in which restarts are counted. > 0, default 60,000. */
  readonly windowMs?: number;
  /** What to do when `maxRestarts` is exceeded. Default `stop`. */
  readonly onLimit?: 'stop' | 'escalate';
  /**
   * How long a stop or restart waits for the hook `stopped`, and a stop without `drain` for a running handler or start hook. It
   * then reports a StopTimeoutError as an event, and goes on. From 0 to 2^31 - 1, or Infinity. Default 30,000.
   */
  readonly stopTimeoutMs?: number;
}

export type Supervision = Required<SupervisionOptions>;

const DEFAULTS: Supervision = {
  onFailure: 'restart',
  backoffBaseMs: 100,
  backoffCapMs: 10_000,
  maxRestarts: 10,
  windowMs: 60_000,
  onLimit: 'stop',
  stopTimeoutMs: 30_000,
};
const DIRECTIVES: readonly unknown[] = ['resume', 'restart', 'stop', 'escalate'];

/** Fills in `defaults`. Throws RangeError for values that are out of range. */
export function resolveSupervision(options: SupervisionOptions = {}, defaults: Supervision = DEFAULTS): Supervision {
  const supervision = { ...defaults, ...options };
  const { onFailure, backoffBaseMs, backoffCapMs, maxRestarts, windowMs, onLimit, stopTimeoutMs } = supervision;
  const demand = (valid: boolean, rule: string, value: unknown) => {
    if (!valid) throw new RangeError(`supervision.${rule}, not ${String(value)}`);
  };
  const finite = (value: number, low: number) => Number.isFinite(value) && value >= low;
  demand(
    typeof onFailure === 'function' || DIRECTIVES.includes(onFailure),
    'onFailure must be a directive or a function',
    onFailure,
  );
  demand(finite(backoffBaseMs, 0), 'backoffBaseMs must be >= 0', backoffBaseMs);
  demand(
    finite(backoffCapMs, backoffBaseMs) && backoffCapMs <= LONGEST_TIMER_MS,
    `backoffCapMs must be from backoffBaseMs (${backoffBaseMs}) to ${LONGEST_TIMER_MS}`,
    backoffCapMs,
  );
  demand(Number.isSafeInteger(maxRestarts) && maxRestarts >= 0, 'maxRestarts must be an integer >= 0', maxRestarts);
  demand(finite(windowMs, Number.MIN_VALUE), 'windowMs must be > 0', windowMs);
  demand(onLimit === 'stop' || onLimit === 'escalate', "onLimit must be 'stop' or 'escalate'", onLimit);
  demand(
    stopTimeoutMs === Infinity || (finite(stopTimeoutMs, 0) && stopTimeoutMs <= LONGEST_TIMER_MS),
    `stopTimeoutMs must be from 0 to ${LONGEST_TIMER_MS}, or Infinity`,
    stopTimeoutMs,
  );
  return supervision;
}

export interface Circumstances {
  readonly nowMs: number;
  readonly draining: boolean;
  /** Whether the actor has an instance. False after its factory failed, so that `resume` is impossible. */
  readonly hasInstance: boolean;
}

export type Decision =
  | { readonly directive: 'restart'; readonly delayMs: number }
  | { readonly directive: 'resume' | 'stop' | 'escalate' };

export class Supervisor {
  readonly #supervision: Supervision;
  #restartedAt: readonly number[] = [];

  constructor(supervision: Supervision) {
    this.#supervision = supervision;
  }

  get stopTimeoutMs(): number {
    return this.#supervision.stopTimeoutMs;
  }

  /** Decides about one failure. Each decision to restart counts towards the limit. */
  decide(failure: Failure, { nowMs, draining, hasInstance }: Circumstances): Decision {
    const directive = this.#choose(failure);
    if (directive === 'resume' && !hasInstance) return { directive: 'stop' };
    if (directive !== 'restart') return { directive };
    // An actor that is stopping after its remaining messages (draining) restarts without backoff. So if it cannot start, stop it,
    // or it would restart in a busy loop.
    const startFailed = failure.phase === 'create' || failure.phase === 'started' || failure.phase === 'restarted';
    return draining && startFailed ? { directive: 'stop' } : this.#restart(nowMs);
  }

  #choose(failure: Failure): Directive {
    const { onFailure } = this.#supervision;
    if (typeof onFailure !== 'function') return onFailure;
    try {
      const directive = onFailure(failure.error, failure);
      return DIRECTIVES.includes(directive) ? directive : 'stop';
    } catch {
      return 'stop';
    }
  }

  #restart(nowMs: number): Decision {
    const { backoffBaseMs, backoffCapMs, maxRestarts, windowMs, onLimit } = this.#supervision;
    const recent = this.#restartedAt.filter((at) => nowMs - at < windowMs);
    this.#restartedAt = recent;
    if (recent.length >= maxRestarts) return { directive: onLimit };
    this.#restartedAt = [...recent, nowMs];
    // The exponent is capped, because a base of 0 times Infinity would be NaN.
    return { directive: 'restart', delayMs: Math.min(backoffCapMs, backoffBaseMs * 2 ** Math.min(recent.length, 52)) };
  }
}
