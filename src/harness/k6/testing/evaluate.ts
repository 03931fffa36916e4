// Runs the body of a function before and after the rewriting.

import { compileFunction } from 'node:vm';
import { parse } from 'acorn';
import { RUNTIME } from '../rewriting/calls.ts';
import { rewriteModule } from '../rewriting/rewrite.ts';
import { RUNTIME_HELPERS } from '../rewriting/runtime.ts';
import { settle, waitFor } from '../rewriting/waiting.ts';

export interface Evaluation {
  readonly log: unknown[];
  readonly result?: unknown;
  readonly error?: string;
}

export function rewritten(source: string): string {
  return rewriteModule(parse(source, { ecmaVersion: 'latest', sourceType: 'commonjs', preserveParens: true }), source, undefined)
    .text;
}

/**
 * Runs statements that may call `log(x)` and `io(x)`. Both record their argument, and return it.
 * @param how 'waiting' makes `io` wait, as a request does
 */
export async function evaluate(body: string, how: 'unchanged' | 'rewritten' | 'waiting'): Promise<Evaluation> {
  const entries: unknown[] = [];
  const log = (value: unknown) => (entries.push(typeof value === 'function' ? 'function' : JSON.stringify(value)), value);
  const later = (value: unknown) =>
    waitFor(
      () => Promise.resolve().then(() => [log(value)][0]),
      (problem) => new Error(problem),
    );
  const source = `'use strict'; return function () {${body}\n}`;
  const make = compileFunction(how === 'unchanged' ? source : rewritten(source), [RUNTIME, 'log', 'io']) as (
    ...args: unknown[]
  ) => () => unknown;
  const run = make(RUNTIME_HELPERS, log, how === 'waiting' ? later : log);
  try {
    return { log: entries, result: JSON.stringify(await settle(run)) };
  } catch (error) {
    return {
      log: entries,
      error: error instanceof Error ? (error.name === 'Error' ? error.message : error.name) : JSON.stringify(error),
    };
  }
}
