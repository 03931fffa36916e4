// Records how many virtual users were active in each second. Generators count them with each batch, so a request costs nothing.

import { sum } from '../../../../runtime/sum.ts';
import type { LoadUsers } from '../../../result/parts/traffic.ts';

/** The number of active users of each load in one generator. */
export type ActiveUsers = readonly (readonly [load: string, users: number])[];

/** The users of one load in one generator. */
interface Series {
  /** The highest count of each second. */
  readonly peaks: number[];
  latest: number;
}

export class UserCounts {
  readonly #loads = new Map<string, Map<number, Series>>();

  /** Takes the counts of a generator in the order of time. */
  add(generator: number, atMs: number, users: ActiveUsers): void {
    const second = Math.max(0, Math.floor(atMs / 1_000));
    for (const [load, count] of users) {
      const series = this.#findSeries(load, generator);
      // A generator that was blocked for a whole second still had its users.
      while (series.peaks.length < second) series.peaks.push(series.latest);
      series.peaks[second] = Math.max(series.peaks[second] ?? 0, count);
      series.latest = count;
    }
  }

  /** Returns the number of users of a load that are active now. */
  latest(load: string): number {
    return sum([...(this.#loads.get(load)?.values() ?? [])], ({ latest }) => latest);
  }

  /** Returns the number of users of all loads in one second of the run. */
  inSecond(second: number): number {
    return sum(
      [...this.#loads.values()].flatMap((each) => [...each.values()]),
      ({ peaks }) => peaks[second] ?? 0,
    );
  }

  /** Returns the result's field `users`, if any were counted. */
  result(): { users?: LoadUsers[] } {
    const users = [...this.#loads].map(([load, byGenerator]) => {
      const all = [...byGenerator.values()].map(({ peaks }) => peaks);
      const length = Math.max(...all.map((peaks) => peaks.length));
      return { load, counts: Array.from({ length }, (_, second) => sum(all, (peaks) => peaks[second] ?? 0)) };
    });
    return users.length === 0 ? {} : { users };
  }

  #findSeries(load: string, generator: number): Series {
    let byGenerator = this.#loads.get(load);
    if (byGenerator === undefined) this.#loads.set(load, (byGenerator = new Map<number, Series>()));
    let series = byGenerator.get(generator);
    if (series === undefined) byGenerator.set(generator, (series = { peaks: [], latest: 0 }));
    return series;
  }
}
