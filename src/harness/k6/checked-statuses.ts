// Finds the failed requests whose status a check has judged. A script has no errors to catch, so that is how it says that it
// expects a status such as 404. The check then passes or fails in place of the request.

import { isServerFailure } from '../result/server-failures.ts';

/** The response of an HTTP request or a gRPC call. */
interface HasStatus {
  readonly status: unknown;
}

interface FailedRequest {
  readonly name: string;
  readonly code: string;
}

const NONE: readonly string[] = [];

export class CheckedStatuses {
  /** The failed requests whose status the script has read since its last request. */
  readonly #read = new Set<FailedRequest>();
  readonly #judged = new WeakSet<FailedRequest>();

  /** Notices when the script reads the status of a request that has failed. */
  watch(response: HasStatus, request: FailedRequest): void {
    let { status } = response;
    const get = (): unknown => {
      if (!this.#judged.has(request)) this.#read.add(request);
      return status;
    };
    const set = (value: unknown): void => {
      status = value;
    };
    Object.defineProperty(response, 'status', { get, set, enumerable: true, configurable: true });
  }

  /** Call it for each request and iteration. A status that was read before it, as for a log line, is not the subject of a later check. */
  requested(): void {
    if (this.#read.size > 0) this.#read.clear();
  }

  /** Call it before the conditions of a check. Only a condition itself can judge an error of the server. */
  beginCheck(): void {
    for (const request of this.#read) if (isServerFailure(request.code)) this.#read.delete(request);
  }

  /** Call it after each condition. Returns the names of the requests that it has judged. */
  takeJudged(holds: boolean): readonly string[] {
    if (this.#read.size === 0) return NONE;
    // A loose condition such as `status !== 404` holds for a broken server too. Only 503 is sent on purpose, to shed load.
    const judged = [...this.#read].filter(({ code }) => !holds || !isServerFailure(code) || code === 'HTTP_503');
    this.#read.clear();
    for (const request of judged) this.#judged.add(request);
    return judged.map(({ name }) => name);
  }
}
