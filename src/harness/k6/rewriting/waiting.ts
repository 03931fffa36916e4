// Lets calls that look synchronous wait, without blocking the thread.
//
// A call that cannot end at once returns a `Pending` instead of its result. The rewritten caller recognises it, awaits it, and
// returns a `Pending` of its own. Code that was not rewritten, such as `Array.prototype.sort`, would take a `Pending` for a result.
// So the newest one is remembered until somebody claims it, and one that nobody claims is an error.

type Refuse = (problem: string) => Error;

const NOT_CLAIMED =
  'a request, sleep or group was started where the script cannot wait for it: in a getter, a setter, a generator, a default ' +
  'value, a field of a class, or a callback of a built-in function such as sort or replace. Call it before that place';

let unclaimed: Pending | undefined;
/** Reports a mistake of the script that has started the newest wait. */
let refuse: Refuse = (problem) => new Error(problem);

/** A call that has not ended yet. */
export class Pending {
  /** Resolves when the call has ended. Never rejects. */
  ended: Promise<unknown> | undefined = undefined;
  value: unknown = undefined;
  #error: unknown = undefined;
  #hasFailed = false;

  fail(error: unknown): void {
    this.#hasFailed = true;
    this.#error = error;
  }

  /** Returns the result of the ended call, or throws its error. */
  take(): unknown {
    if (this.#hasFailed) throw this.#error;
    return this.value;
  }

  /** Lets a promise adopt the call, when a callback of `then` returns it. A promise reads this property at once, but calls it later. */
  // oxlint-disable-next-line unicorn/no-thenable
  get then(): Promise<unknown>['then'] {
    if (unclaimed === this) unclaimed = undefined;
    return (onValue, onError) =>
      Promise.resolve(this.ended)
        .then(() => this.take())
        .then(onValue, onError);
  }
}

function offer(pending: Pending, ended: Promise<unknown>): Pending {
  pending.ended = ended;
  return (unclaimed = pending);
}

function takeUnclaimedError(): Error {
  unclaimed = undefined;
  return refuse(NOT_CLAIMED);
}

/** One call of a rewritten function. */
export class Call extends Pending {
  isConstructor = false;
  #hasEnded = false;

  constructor() {
    super();
    // A default value of a parameter, or an argument, may have started a wait.
    if (unclaimed !== undefined) throw takeUnclaimedError();
  }

  /** Returns what the function returns to its caller. `body` is the promise of its rewritten body, which has just been started. */
  begin(body: Promise<void>, newTarget?: unknown): unknown {
    if (this.#hasEnded) return this.take();
    offer(this, body);
    // An object that a constructor returns would replace the instance. `constructed` finds the call without that.
    this.isConstructor = newTarget !== undefined;
    return this.isConstructor ? undefined : this;
  }

  end(): void {
    this.#hasEnded = true;
    if (unclaimed !== undefined) this.fail(takeUnclaimedError());
  }
}

/** One call of an async function. Its caller waits until the function reaches an `await` of its own, or ends. */
export class AsyncCall extends Pending {
  #hasYielded = false;
  #resumeCaller: ((value?: unknown) => void) | undefined = undefined;

  begin(body: Promise<unknown>): unknown {
    if (this.#hasYielded) return body;
    this.value = body;
    return offer(this, new Promise((resolve) => (this.#resumeCaller = resolve)));
  }

  /** Lets the caller continue, and returns its argument. */
  release(awaited?: unknown): unknown {
    this.#hasYielded = true;
    this.#resumeCaller?.();
    if (unclaimed !== undefined) throw takeUnclaimedError();
    return awaited;
  }
}

/** Whether the result of a call is a `Pending`, which the caller must then wait for. */
export function mustWait(result: unknown): result is Pending {
  if (unclaimed === undefined) return false;
  if (unclaimed !== result) throw takeUnclaimedError();
  unclaimed = undefined;
  return true;
}

/** Returns the result of `new` or `super()`: the instance, or a `Pending` if its constructor, or the executor of a promise, waits. */
export function constructed(instance: unknown): unknown {
  const inner = unclaimed;
  if (inner === undefined) return instance;
  const isOwn = inner instanceof Call && inner.isConstructor;
  if (!isOwn && !(instance instanceof Promise)) throw takeUnclaimedError();
  unclaimed = undefined;
  return after(inner, (returned) => (isOwn && Object(returned) === returned ? returned : instance));
}

/**
 * Makes the script wait for a promise. Built-in modules return the result of this function.
 * @param start called only if no earlier wait was lost
 * @param onMistake reports a wait that the script cannot perform, and returns the error to throw
 */
export function waitFor(start: () => Promise<unknown>, onMistake: Refuse): Pending {
  if (unclaimed !== undefined) throw takeUnclaimedError();
  refuse = onMistake;
  const pending = new Pending();
  const ended = start().then(
    (value) => void (pending.value = value),
    (error: unknown) => pending.fail(error),
  );
  return offer(pending, ended);
}

/** Returns a `Pending` that continues a claimed one. `next` and `onError` may return a further `Pending`. */
export function after(first: Pending, next: (value: unknown) => unknown, onError?: (error: unknown) => unknown): Pending {
  const pending = new Pending();
  const proceed = (): unknown => {
    let value: unknown;
    try {
      value = first.take();
    } catch (error) {
      if (onError === undefined) throw error;
      return onError(error);
    }
    return next(value);
  };
  const finish = async (): Promise<void> => {
    await first.ended;
    try {
      const result = proceed();
      pending.value = mustWait(result) ? (await result.ended, result.take()) : result;
    } catch (error) {
      pending.fail(error);
    }
  };
  return offer(pending, finish());
}

/**
 * Calls a function of the script, and passes its result to `next`: at once if the function does not wait, and otherwise when it
 * has ended. Built-in functions call their callbacks in this way, and return the result.
 */
export function chain(call: () => unknown, next: (value: unknown) => unknown, onError?: (error: unknown) => unknown): unknown {
  let result: unknown;
  try {
    result = call();
    if (mustWait(result)) return after(result, next, onError);
  } catch (error) {
    if (onError === undefined) throw error;
    return onError(error);
  }
  return next(result);
}

/**
 * Calls a function of the script for each item in turn, until `next` returns true. Returns the result of `finish`, or a `Pending`.
 * The items are read one at a time, so the function may change their collection.
 */
export function inTurn<Item>(
  items: Iterator<Item>,
  call: (item: Item) => unknown,
  next: (value: unknown, item: Item) => boolean | void,
  finish: () => unknown,
): unknown {
  const pending = new Pending();
  const continueAfter = async (first: Pending, firstItem: Item): Promise<void> => {
    try {
      await first.ended;
      let isDone = next(first.take(), firstItem) === true;
      while (!isDone) {
        const step = items.next();
        if (step.done === true) break;
        const result = call(step.value);
        isDone = next(mustWait(result) ? (await result.ended, result.take()) : result, step.value) === true;
      }
      pending.value = finish();
    } catch (error) {
      pending.fail(error);
    }
  };
  for (let step = items.next(); step.done !== true; step = items.next()) {
    const result = call(step.value);
    if (mustWait(result)) return offer(pending, continueAfter(result, step.value));
    if (next(result, step.value) === true) break;
  }
  return finish();
}

/** Calls a function of the script from outside it. Resolves with the result, after all its waits. */
export async function settle(call: () => unknown): Promise<unknown> {
  const result = call();
  return mustWait(result) ? (await result.ended, result.take()) : result;
}
