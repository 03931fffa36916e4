// A system for tests of the search. It answers each try by arithmetic, and counts the time that the try would have taken.

import type { RateTry } from '../../../result/parts/max-rate.ts';
import type { PlayedTry, TriedSystem, TryOrder } from '../tried-system.ts';

export interface SystemModel {
  /** Iterations per second that the system can serve in this try. */
  readonly capacity: (order: TryOrder, system: ModelledSystem) => number;
  /** After an overload, the system serves only this share of its capacity, until it has had no overload for this long. */
  readonly collapse?: { readonly share: number; readonly forMs: number };
  /** Time of an iteration, with its pauses. Default 20. */
  readonly iterationMs?: number;
  readonly isOwned?: boolean;
  /** Whether this try must end the search. */
  readonly stops?: (order: TryOrder) => boolean;
}

export class ModelledSystem implements TriedSystem<PlayedTry> {
  readonly isFresh = false;
  readonly restart: (() => Promise<void>) | undefined;
  readonly orders: TryOrder[] = [];
  elapsedMs = 0;
  restarts = 0;
  readonly #model: SystemModel;
  #unwellUntilMs = 0;

  constructor(model: SystemModel) {
    this.#model = model;
    const restart = async (): Promise<void> => {
      this.restarts++;
      this.#unwellUntilMs = 0;
    };
    this.restart = model.isOwned === true ? restart : undefined;
  }

  async play(order: TryOrder): Promise<PlayedTry> {
    const { capacity, collapse, iterationMs = 20, stops } = this.#model;
    const { rate, restMs, warmupMs, measuredMs, purpose } = order;
    this.orders.push(order);
    this.elapsedMs += restMs;
    const healthy = capacity(order, this);
    const isUnwell = this.elapsedMs < this.#unwellUntilMs || rate > healthy;
    const served = collapse !== undefined && isUnwell ? collapse.share * healthy : healthy;
    this.elapsedMs += warmupMs + measuredMs;
    if (collapse !== undefined && rate > served) this.#unwellUntilMs = this.elapsedMs + collapse.forMs;
    const held = rate <= served && iterationMs <= warmupMs;
    const tried: RateTry = {
      rate,
      achieved: Math.min(rate, served),
      durationMs: measuredMs,
      isConfirmation: purpose === 'confirmation',
      p50: held ? iterationMs : iterationMs + 1_000,
      errors: 0,
      dropped: 0,
      held,
      ...(!held && { breach: { kind: 'fell-behind' } }),
    };
    return { tried, endsSearch: stops?.(order) ?? false, iterationMs: served > 0 ? iterationMs : undefined, unanswered: 0 };
  }
}
