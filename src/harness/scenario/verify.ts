// What the scenario's `verify` gets besides the clients, and what one call of it has found.

import { didYouMean } from '../../runtime/did-you-mean.ts';
import { excerpt } from '../../runtime/plain-text.ts';
import type { Acknowledged } from '../workloads/acknowledgements.ts';
import { findConditionProblem } from '../workloads/function/conditions.ts';
import type { SetupContext, VerifyContext } from './hook-inputs.ts';

const MAX_RULES = 100;
const MAX_MESSAGE_LENGTH = 100_000;

/** What the loads saw. */
export interface LoadEvidence {
  readonly acknowledged: Acknowledged['values'];
  /** Number of successes of each request and operation, by its name. */
  readonly successes: ReadonlyMap<string, number>;
}

/** A named check of `verify`, or a failed assertion of a hook. */
export interface RuleOutcome {
  readonly name: string;
  readonly holds: boolean;
  readonly message?: string | undefined;
}

/** Whether an error comes from a failed assertion: of node:assert, Chai or Vitest, or of Jest. */
export function isFailedAssertion(error: unknown): error is Error {
  return error instanceof Error && (error.name === 'AssertionError' || 'matcherResult' in error);
}

export function brokenRule(name: string, message: string | undefined): RuleOutcome {
  return { name, holds: false, message: message && excerpt(message, MAX_MESSAGE_LENGTH, '…') };
}

/** One call of `verify`. */
export class Verification {
  readonly #rules = new Map<string, RuleOutcome>();
  readonly functions: Omit<VerifyContext, keyof SetupContext | 'setup'>;

  constructor({ acknowledged, successes }: LoadEvidence) {
    this.functions = {
      check: (name, holds, details) => this.#check(name, holds, details),
      acknowledged: (name) =>
        (acknowledged.get(name) ?? this.#withoutValues(name, [...acknowledged.keys()])).map(
          (text) => JSON.parse(text) as unknown,
        ),
      succeeded(name) {
        const names = [...successes.keys()];
        const count = successes.get(name);
        if (count !== undefined) return count;
        throw new TypeError(
          `no request or operation is called '${name}'${didYouMean(name, names) || `; there are ${names.join(', ')}`}`,
        );
      },
    };
  }

  /** The rules in the order of their first check. A rule that is checked several times holds if it always does. */
  get rules(): RuleOutcome[] {
    return [...this.#rules.values()];
  }

  #check(name: string, holds: unknown, details: unknown): boolean {
    const problem = findConditionProblem('check', name, holds);
    if (problem !== undefined) throw new TypeError(problem);
    if (typeof name !== 'string' || name.trim() === '')
      throw new TypeError("the first argument of check is the name of a rule, as in check('no order is lost', lost === 0)");
    if (!this.#rules.has(name) && this.#rules.size >= MAX_RULES)
      throw new RangeError(
        `verify has more than ${MAX_RULES} checks; put ids into the third argument of check, and not into its name`,
      );
    const message = details === undefined || typeof details === 'string' ? details : JSON.stringify(details);
    if (this.#rules.get(name)?.holds !== false) this.#rules.set(name, holds ? { name, holds: true } : brokenRule(name, message));
    return Boolean(holds);
  }

  /** A rule on an empty list always holds, so a name that no flow has used must not pass for one. */
  #withoutValues(name: string, names: readonly string[]): never {
    const advice = names.length === 0 ? `call acknowledge('${name}', value) in a flow` : `there are ${names.join(', ')}`;
    throw new TypeError(`no flow has called acknowledge() with the name '${name}'${didYouMean(name, names) || `; ${advice}`}`);
  }
}
