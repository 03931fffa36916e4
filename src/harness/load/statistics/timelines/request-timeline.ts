// Records the requests of each second. The timeline of the run counts whole iterations, which may have many requests each.

import type { RequestSecond } from '../../../result/parts/traffic.ts';
import type { Phase, Second } from '../../../result/schema.ts';
import type { Ended } from '../ended.ts';
import type { Listener } from '../recorder.ts';
import { RequestFilter } from './request-filter.ts';
import { Timeline } from './timeline.ts';

export class RequestTimeline implements Listener {
  readonly #timeline: Timeline;
  readonly #filter = new RequestFilter();
  #finishedSeconds = 0;

  constructor(phaseAt: (ms: number) => Phase) {
    this.#timeline = new Timeline(phaseAt);
  }

  ended(operation: Ended): void {
    if (this.#filter.isRequest(operation)) this.#add(operation);
  }

  requestEnded(request: Ended): void {
    this.#filter.requestEnded(request);
    this.#add(request);
  }

  /** Closes the next second. Call it whenever the run closes one. */
  finishSecond(): void {
    this.#timeline.finishNext();
    this.#finishedSeconds++;
  }

  /** The last closed second. Undefined unless an operation has made a request. */
  get last(): Second | undefined {
    return this.#filter.hasInnerRequests ? this.#timeline.last : undefined;
  }

  /** Returns the result's field `requestTimeline` with the closed seconds, unless it would only repeat `timeline`. */
  result(): { requestTimeline?: RequestSecond[] } {
    if (!this.#filter.hasInnerRequests) return {};
    const seconds = this.#timeline.seconds().slice(0, this.#finishedSeconds);
    return {
      requestTimeline: seconds.map(({ scheduled: _scheduled, started: _started, dropped: _dropped, ...second }) => second),
    };
  }

  /** Closes the seconds in which requests ended after the last operation. */
  finish(): void {
    while (this.#timeline.unfinished > 0) this.finishSecond();
  }

  #add({ outcome, scheduledMs, atMs }: Ended): void {
    // A request may be reported a moment after it ended, when its second is closed already.
    this.#timeline.ended(Math.max(atMs, this.#finishedSeconds * 1_000), outcome, (atMs - scheduledMs) * 1_000);
  }
}
