// Closes the event streams that flows have opened with `fetch` and do not read.

/**
 * Tracks the event streams that each user has opened. They stay open until a later iteration of that user opens a stream, because
 * the user may have put a stream into its `state`. A stream with a reader belongs to the flow, and stays open.
 */
export class OpenStreams {
  readonly #byUser = new Map<number, { readonly iteration: number; readonly responses: Response[] }>();

  add({ user, iteration }: { readonly user: number; readonly iteration: number }, response: Response): void {
    const last = this.#byUser.get(user);
    if (last?.iteration === iteration) return void last.responses.push(response);
    // Close the streams of the user's previous iteration, except one that this iteration reuses.
    for (const earlier of last?.responses ?? []) if (earlier !== response) closeUnread(earlier);
    this.#byUser.set(user, { iteration, responses: [response] });
  }

  close(): void {
    for (const { responses } of this.#byUser.values()) responses.forEach(closeUnread);
    this.#byUser.clear();
  }
}

export function closeUnread({ body }: Response): void {
  // Ignore the rejection: `cancel` rejects if the stream has a reader, or has failed.
  body?.cancel().catch(() => {});
}
