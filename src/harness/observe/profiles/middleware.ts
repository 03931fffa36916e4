// A middleware of the application lies below all work of a request. While it only waits for the next handler, it counts as part of
// its framework. Otherwise it would be blamed for every view that a library implements.

import type { StackFrame } from './samples.ts';

/** The functions by which frameworks pass a request on, as 'library function'. */
const NEXT_HANDLER = [
  /^(express|router|connect|fastify|koa-compose|hono) (next|dispatch)$/,
  /^(starlette|fastapi|flask|werkzeug) (__call__|call_next|wsgi_app)$/,
  /\.(doFilter|proceed)$/,
];

function isNextHandler({ library, name, file }: StackFrame): boolean {
  return (
    library !== undefined &&
    (file?.startsWith('django/core/handlers/') === true || NEXT_HANDLER.some((each) => each.test(`${library} ${name}`)))
  );
}

/** Stacks that were the same object stay so, because readers group by that. */
export function withoutMiddleware<Sample extends { readonly stack: readonly StackFrame[] }>(
  samples: readonly Sample[],
): Sample[] {
  const stacks = new Map([...new Set(samples.map(({ stack }) => stack))].map((stack) => [stack, hideMiddleware(stack)]));
  return samples.map((sample) => ({ ...sample, stack: stacks.get(sample.stack) ?? [] }));
}

function hideMiddleware(stack: readonly StackFrame[]): readonly StackFrame[] {
  return stack.map((frame, at) => {
    const called = stack[at + 1];
    return frame.library === undefined && called !== undefined && isNextHandler(called)
      ? { ...frame, library: called.library }
      : frame;
  });
}
