// What an exchange needs of code that looks for a failure in a successful response.

export interface BodyProblem {
  readonly code: string;
  readonly message: string;
}

/** Reads a body while it arrives, to see whether it reports a failure. */
export interface BodyWatcher {
  /** @param piece is valid only during the call */
  received(piece: Buffer): void;
  /** Must be called when the response has ended, also after a failure. */
  end(): BodyProblem | undefined;
}
