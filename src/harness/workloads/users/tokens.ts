// Keeps tokens, and renews them before they expire.

import type { Clock } from '../../../runtime/clock.ts';
import { parseDuration } from '../../../runtime/duration.ts';
import { rememberValue } from '../../../runtime/hidden-values.ts';
import { peek } from '../../../runtime/peek.ts';
import type { Token, TokenOptions } from './inputs.ts';

/** Share of a token's lifetime after which it is renewed, so that no request carries an expired token. */
export const RENEW_AFTER = 0.9;

interface Held {
  readonly promise: Promise<string>;
  /** The token's value. Undefined while it is being fetched. */
  value: string | undefined;
  renewAtMs: number;
}

export class Tokens {
  readonly #clock: Clock;
  readonly #held = new Map<string, Held>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns a token's value. Callers wait for a renewal that is in progress. After a failure, the next call tries again. */
  get(renew: () => Promise<Token>, { name = 'token', refused }: TokenOptions): Promise<string> {
    const held = this.#held.get(name);
    const isRefused = refused !== undefined && held?.value === refused;
    if (held !== undefined && !isRefused && this.#clock.now() < held.renewAtMs) return held.promise;
    // Count the token's lifetime from the moment of the request, because the server may have started the lifetime as early as
    // that.
    const askedMs = this.#clock.now();
    const promise = (async () => checked(await renew()))().then(
      ({ value, lifeMs }) => {
        rememberValue('token', value);
        fresh.renewAtMs = askedMs + lifeMs * RENEW_AFTER;
        return (fresh.value = value);
      },
      (error: unknown) => {
        this.#held.delete(name);
        throw error;
      },
    );
    const fresh: Held = { promise, value: undefined, renewAtMs: Infinity };
    this.#held.set(name, fresh);
    return promise;
  }
}

function checked(token: Token | undefined): { readonly value: string; readonly lifeMs: number } {
  if (typeof token?.value !== 'string')
    throw new TypeError(
      "the function that renews a token must return the token as `value`, such as { value: 'abc', expiresIn: '5m' }",
    );
  const expiresIn = peek(token, 'expiresIn') as Token['expiresIn'];
  return { value: token.value, lifeMs: expiresIn === undefined ? Infinity : parseDuration(expiresIn) };
}
