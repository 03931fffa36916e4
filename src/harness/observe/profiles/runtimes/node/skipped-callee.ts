// V8 loses a function's frame while that function runs certain built-ins, such as `toLowerCase`, and charges the sample to the line
// that has called it. A line that does nothing but call a function takes no time itself, so its samples are the function's.

import type { Profiler } from 'node:inspector';
import { sum } from '../../../../../runtime/sum.ts';

/** Matches a line such as `const rows = await this.merge(orders, 2);`, and captures the function's name. */
const PLAIN_CALL =
  /^\s*(?:return |(?:const |let |var )?[\w$.]+ = )?(?:await )?(?:[\w$]+\.)*([\w$]+)\((?![^)]*\.\.\.)[\w$.,' ]*\);?\s*$/;

/** Matches a condition without calls, such as `if (url === '/orders') `. */
const GUARD = /^\s*if \([^()]*\) /;
/** Matches `res.json(...)` and the like, and captures the argument. Unlike `JSON.stringify`, these have frames of their own. */
const RESPONDING = /\b(?:res|response|reply)\.(?:end|write|send|json)\(([^()]*\([^()]*\))\)(?=;?\s*$)/;

/**
 * Returns the share of a node's own samples that belongs to each of its children, by their ids.
 * @param lines the script as V8 has run it
 */
export function findSkippedCallees(
  { positionTicks = [] }: Profiler.ProfileNode,
  children: readonly Profiler.ProfileNode[],
  lines: readonly string[],
): Map<number, number> {
  const [shares, allTicks] = [new Map<number, number>(), sum(positionTicks, ({ ticks }) => ticks)];
  for (const { line, ticks } of positionTicks) {
    const call = (lines[line - 1] ?? '').replace(GUARD, '').replace(RESPONDING, '$1');
    const name = PLAIN_CALL.exec(call)?.[1];
    const [callee, namesake] = children.filter(({ callFrame }) => callFrame.functionName === name);
    if (callee !== undefined && namesake === undefined) shares.set(callee.id, (shares.get(callee.id) ?? 0) + ticks / allTicks);
  }
  return shares;
}
