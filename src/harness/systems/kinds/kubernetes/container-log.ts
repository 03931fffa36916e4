// Reads the log of one container of a pod, across its restarts, without duplicate lines.

import type { Clock } from '../../../../runtime/clock.ts';
import { repeatUntilAborted } from '../../../../runtime/wait.ts';
import { type ApiAccess, answered } from './api/api-access.ts';
import { podsPath, streamOf } from './api/api-stream.ts';
import { readLines } from '../../members/output-lines.ts';

export interface ContainerLogOptions {
  readonly access: ApiAccess;
  readonly pod: string;
  readonly container: string;
  /** Wall-clock time from which the log is read. Earlier lines are left out. */
  readonly sinceMs: number;
  readonly clock: Clock;
  /** `wallMs` is the time at which the node received the line. */
  readonly onLine: (line: string, wallMs: number) => void;
  /** Called if the API server refuses several requests in a row for the log of a running container. */
  readonly onProblem: (error: unknown) => void;
}

/** Matches the kubelet's timestamp at the start of a line. Timestamps have a fixed length, so they compare as strings. */
const STAMPED = /^(\d{4}-\d\d-\d\dT\S+) (.*)$/s;
const ASK_AGAIN_MS = 1_000;
const FAILURES_IN_A_ROW = 3;
/** Time for the last lines of an exited container to arrive. */
const LAST_LINES_MS = 1_500;

export class ContainerLog {
  readonly #options: ContainerLogOptions;
  /** The kubelet's time of the latest line. */
  #latest = '';
  #following = new AbortController();

  constructor(options: ContainerLogOptions) {
    this.#options = options;
  }

  /** Follows the log of the running container, until `finish`. */
  follow(): void {
    this.#following.abort();
    this.#following = new AbortController();
    void this.#follow(this.#following.signal);
  }

  /**
   * Stops following, and fetches what is still missing. Never rejects.
   * @param which 'previous' if the container has restarted since
   */
  async finish(which: 'latest' | 'previous'): Promise<void> {
    this.#following.abort();
    const late = new AbortController();
    const cancel = this.#options.clock.schedule(LAST_LINES_MS, () => late.abort());
    // Ignore errors: the log of a deleted pod cannot be read.
    await this.#read({ previous: String(which === 'previous') }, late.signal).catch(() => {});
    cancel();
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { access, pod, clock, onProblem } = this.#options;
    let failures = 0;
    // Reconnect in a loop, because the stream also ends if a proxy closes it or the kubelet restarts.
    await repeatUntilAborted(clock, ASK_AGAIN_MS, signal, async () => {
      try {
        await answered(access, `read the log of the pod ${pod}`, this.#read({ follow: 'true' }, signal));
        failures = 0;
      } catch (error) {
        if (++failures === FAILURES_IN_A_ROW && !signal.aborted) onProblem(error);
      }
    });
  }

  async #read(mode: Readonly<Record<string, string>>, signal: AbortSignal): Promise<void> {
    const { access, pod, container, sinceMs, onLine } = this.#options;
    const known = this.#latest;
    // The server accepts only whole seconds in `sinceTime`, so it repeats some lines. They are filtered out below.
    const sinceTime = new Date(known || sinceMs).toISOString().replace(/\.\d+/, '');
    const query = new URLSearchParams({ container, timestamps: 'true', sinceTime, ...mode });
    const answer = await streamOf(access, { path: `${podsPath(access)}/${pod}/log?${query.toString()}`, signal });
    /** Timestamp of the line that is being read. After a carriage return, the rest of a line has no time. */
    let time = '';
    await readLines(answer, (whole) => {
      const [, stamp = time, line = whole] = STAMPED.exec(whole) ?? [];
      time = stamp;
      const wallMs = Date.parse(time);
      if (signal.aborted || time <= known || !(wallMs >= sinceMs)) return;
      if (time > this.#latest) this.#latest = time;
      onLine(line, wallMs);
    });
  }
}
