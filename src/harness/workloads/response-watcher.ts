// The interface through which the HTTP drivers show their responses to the survey. `http/survey-responses.ts` implements it.

export interface WatchedRequest {
  readonly method: string;
  readonly origin: string;
  readonly path: string;
  readonly expectStatus: readonly number[] | undefined;
}

export interface KeptResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
}

export interface ResponseWatcher {
  /** Returns the path and query to which the request must go, if they are not its own. */
  divert(request: WatchedRequest): string | undefined;
  /** Returns the response of a request that must not be sent. */
  substitute(request: WatchedRequest): KeptResponse | undefined;
  /** Returns a reader for the response to a request that is sent. */
  watch(request: WatchedRequest): {
    began(status: number, headers: KeptResponse['headers']): void;
    received(piece: Buffer): void;
  };
}
