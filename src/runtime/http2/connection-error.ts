/** A violation of the protocol that ends the whole connection. Only clients show its message, which names the server. */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';
  /** The error code for the GOAWAY frame. */
  readonly http2Code: number;

  /** @param what what the server sent */
  constructor(http2Code: number, what: string) {
    super(`the server sent ${what}`);
    this.http2Code = http2Code;
  }
}
