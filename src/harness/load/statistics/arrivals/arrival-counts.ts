// Counts each load's arrivals per second, and those that found no free virtual user.

interface Second {
  due: number;
  dropped: number;
}

export class ArrivalCounts {
  readonly #loads = new Map<string, Second[]>();

  due(load: string, atMs: number): void {
    this.#at(load, atMs).due++;
  }

  dropped(load: string, atMs: number): void {
    const second = this.#at(load, atMs);
    second.due++;
    second.dropped++;
  }

  most(load: string): number {
    return Math.max(0, ...this.#secondsOf(load).map(({ due }) => due));
  }

  /** Returns the largest number of arrivals that were dropped in one unbroken sequence of seconds with drops. */
  longestQueue(load: string): number {
    let [longest, queue] = [0, 0];
    for (const { dropped } of this.#secondsOf(load)) {
      queue = dropped === 0 ? 0 : queue + dropped;
      longest = Math.max(longest, queue);
    }
    return longest;
  }

  #secondsOf(load: string): readonly Second[] {
    return this.#loads.get(load) ?? [];
  }

  #at(load: string, ms: number): Second {
    let seconds = this.#loads.get(load);
    if (seconds === undefined) this.#loads.set(load, (seconds = []));
    const at = Math.floor(ms / 1_000);
    while (seconds.length <= at) seconds.push({ due: 0, dropped: 0 });
    return seconds[at] as Second;
  }
}
