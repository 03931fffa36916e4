// Counts a nameless callback, such as that of `filter`, as a line of the function in which it is written. A loop would otherwise be
// split between the two, by whatever the compiler has inlined.

import type { Repository } from './repository.ts';
import type { StackFrame } from './samples.ts';

type Stack = readonly StackFrame[];

const NAMELESS = /^(\(anonymous\)|<(lambda|genexpr|listcomp|dictcomp|setcomp)>)$/;

/** Returns samples in whose stacks such callbacks have the name and the first line of the function around them. */
export function nameCallbacks<Sample extends { readonly stack: Stack }>(
  samples: readonly Sample[],
  repository: Repository,
): Sample[] {
  const stacks = new Map([...new Set(samples.map(({ stack }) => stack))].map((stack) => [stack, nameIn(stack, repository)]));
  return samples.map((sample) => ({ ...sample, stack: stacks.get(sample.stack) ?? [] }));
}

function nameIn(stack: Stack, repository: Repository): Stack {
  let caller: StackFrame | undefined;
  const named: StackFrame[] = [];
  for (const frame of stack) {
    const isPart = caller !== undefined && NAMELESS.test(frame.name) && isWrittenIn(frame, caller, repository);
    // Two frames with one name would look like a recursion.
    if (isPart && named.at(-1) === caller) named.pop();
    named.push(isPart ? { ...frame, ...caller, runningLine: frame.runningLine ?? frame.line } : frame);
    if (frame.library === undefined) caller = named.at(-1);
  }
  return named;
}

/** Runtimes do not tell where a function ends, but its body is indented. */
function isWrittenIn({ file, line = 0 }: StackFrame, outer: StackFrame, repository: Repository): boolean {
  if (file !== outer.file || outer.line === undefined || line < outer.line) return false;
  if (line === outer.runningLine) return true;
  const [first, ...body] = repository.readLines(outer).slice(outer.line - 1, line);
  // The parenthesis that closes a long list of parameters is not indented.
  return first !== undefined && body.every((text) => /^\s*(\).*[{:]\s*)?$/.test(text) || text.search(/\S/) > first.search(/\S/));
}
