// Lets the body of a generator wait. Compilers for ES2015 turn an async function into a generator, and pass it to a helper.
// The rewritten body yields each `Pending`. Its helper does not see that, but gets a `Pending` from `next`.

import { after, mustWait, Pending } from './waiting.ts';

type Step = IteratorResult<unknown>;
type GeneratorFunction = (this: unknown, ...args: unknown[]) => Generator;

export function waitingGenerator(create: GeneratorFunction): GeneratorFunction {
  return function (...args) {
    const generator = create.apply(this, args);
    const next = generator.next.bind(generator);
    const resume = (): unknown => proceed(next());
    // The body takes the result, or the error, from its `Pending` itself.
    const proceed = (step: Step): unknown => (step.value instanceof Pending ? after(step.value, resume, resume) : step);
    for (const name of ['next', 'throw', 'return'] as const) {
      const method: (value: unknown) => Step = generator[name].bind(generator);
      const value = (given: unknown): unknown => {
        // A loop with `of` takes a `Pending` for a step. This throws for such a lost wait.
        mustWait(undefined);
        return proceed(method(given));
      };
      Object.defineProperty(generator, name, { value });
    }
    return generator;
  };
}
