// Polyfills for Node 22. Import this file first. Remove it when support for Node 22 ends.

type End = () => unknown;

/** AsyncDisposableStack, without `disposed`. */
export class CleanupStack {
  readonly #ends: End[] = [];

  defer(end: End): void {
    this.#ends.push(end);
  }

  use<T extends AsyncDisposable | Disposable | null | undefined>(resource: T): T {
    if (resource)
      this.defer(() => (Symbol.asyncDispose in resource ? resource[Symbol.asyncDispose]() : resource[Symbol.dispose]()));
    return resource;
  }

  adopt<T>(value: T, end: (value: T) => unknown): T {
    this.defer(() => end(value));
    return value;
  }

  /** Makes all deferred calls, last first. Throws the error, or a SuppressedError for several. */
  async disposeAsync(): Promise<void> {
    let failure: { readonly error: unknown } | undefined;
    for (const end of this.#ends.splice(0).reverse()) {
      try {
        await end();
      } catch (error) {
        failure = { error: failure === undefined ? error : suppressing(error, failure.error) };
      }
    }
    if (failure !== undefined) throw failure.error;
  }

  /** Moves everything to a new stack and leaves this one empty. */
  move(): CleanupStack {
    const moved = new CleanupStack();
    for (const end of this.#ends.splice(0)) moved.defer(end);
    return moved;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.disposeAsync();
  }
}

function suppressing(error: unknown, suppressed: unknown): Error {
  const both = Object.assign(new Error('An error was suppressed during disposal'), { error, suppressed });
  both.name = 'SuppressedError';
  return both;
}

globalThis.AsyncDisposableStack ??= CleanupStack as unknown as typeof AsyncDisposableStack;
