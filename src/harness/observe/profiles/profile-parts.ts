// Splits a profile by library and by folder. Where no function stands out, these sums still say what the time is spent on.

import { dirname } from 'node:path';
import { sum } from '../../../runtime/sum.ts';
import type { MemberProfile } from '../../result/parts/members.ts';
import { showFunction } from './call-tree.ts';
import type { StackFrame, WeightedStack } from './samples.ts';

const MAX_PARTS = 10;

const V8_PARTS = new Map([
  ['(program)', "Node's native code"],
  ['(garbage collector)', 'garbage collection'],
]);

/** Returns the largest parts first. Each sample counts for one part. */
export function listProfileParts(samples: readonly WeightedStack[]): NonNullable<MemberProfile['parts']> {
  const allMs = sum(samples, ({ ms }) => ms);
  return [...Map.groupBy(samples, ({ stack }) => namePart(stack))]
    .map(([name, own]) => ({ name: showFunction({ name }).name, share: Number((sum(own, ({ ms }) => ms) / allMs).toFixed(4)) }))
    .filter(({ share }) => share > 0)
    .sort((a, b) => b.share - a.share)
    .slice(0, MAX_PARTS);
}

function namePart(stack: readonly StackFrame[]): string {
  // A builtin of Node has no module, so it counts for its caller.
  const frame = stack.findLast(({ library }) => library !== 'node');
  if (frame === undefined) return V8_PARTS.get(stack[0]?.name ?? '') ?? 'other';
  if (frame.library !== undefined) return frame.library;
  if (frame.file === undefined) return frame.name;
  return frame.file.includes('/') ? `${dirname(frame.file)}/` : frame.file;
}
