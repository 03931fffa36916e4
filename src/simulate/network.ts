// Loses, delays, reorders and repeats messages. Each direction can be cut.

import type { Clock } from '../runtime/clock.ts';
import type { Random } from '../runtime/random.ts';
import type { Weather } from './weather.ts';

export class SimulatedNetwork {
  #weather: Weather['network'];
  /** Time at which the cut of each direction ends. */
  readonly #cutUntilMs = new Map<string, number>();
  #lossy = { loss: 0, untilMs: 0 };
  readonly #clock: Clock;
  readonly #random: Random;

  constructor(clock: Clock, random: Random, weather: Weather['network']) {
    this.#clock = clock;
    this.#random = random;
    this.#weather = weather;
  }

  /** Cuts one direction. Messages on their way still arrive. */
  cut(from: string, to: string, durationMs: number): void {
    const way = `${from}>${to}`;
    this.#cutUntilMs.set(way, Math.max(this.#clock.now() + durationMs, this.#cutUntilMs.get(way) ?? 0));
  }

  /** @param loss probability that a message is lost during this time */
  lose(loss: number, durationMs: number): void {
    this.#lossy = { loss, untilMs: this.#clock.now() + durationMs };
  }

  /** Makes the network fast and reliable from now on. */
  calm(): void {
    this.#cutUntilMs.clear();
    this.#lossy = { loss: 0, untilMs: 0 };
    this.#weather = { delayMs: 0.5, straggling: 0, stragglerMs: 0, duplication: 0, loss: 0 };
  }

  /** Calls `arrive` when the message arrives. `mayRepeat` is false for clients' requests. */
  carry(from: string, to: string, mayRepeat: boolean, arrive: () => void): void {
    const { delayMs, straggling, stragglerMs, duplication } = this.#weather;
    if (this.#clock.now() < (this.#cutUntilMs.get(`${from}>${to}`) ?? 0) || this.#random.chance(this.#loss)) return;
    this.#later(straggling > 0 && this.#random.chance(straggling) ? stragglerMs : delayMs, arrive);
    // The copy is late enough to arrive in another term or after a restart.
    if (mayRepeat && duplication > 0 && this.#random.chance(duplication)) this.#later(400, arrive);
  }

  get #loss(): number {
    return this.#clock.now() < this.#lossy.untilMs ? this.#lossy.loss : this.#weather.loss;
  }

  #later(meanMs: number, arrive: () => void): void {
    this.#clock.schedule(0.1 + this.#random.exponential(meanMs), arrive);
  }
}
