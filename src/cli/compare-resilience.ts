// `windtunnel compare` for results of `windtunnel resilience`.

import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { systemClock } from '../runtime/clock.ts';
import { compareResilience } from '../harness/explore/resilience/compare.ts';
import { COMMENT, renderMarkdown } from '../harness/report/formats/markdown-renderer.ts';
import { resilienceComparisonBlocks } from '../harness/report/text/blocks/resilience.ts';
import { renderForTerminal } from '../harness/report/text/layout/terminal-renderer.ts';
import { readChecked } from '../harness/result/storage/checked-json.ts';
import { storedResilienceSchema } from '../harness/result/storage/migrations/resilience.ts';
import { findRun } from '../harness/result/storage/find.ts';
import { RESILIENCE_FILE, RESILIENCE_FOLDER, RESILIENCE_VERSION } from '../harness/result/documents/resilience.ts';
import { flag, type Invocation, type OptionSpec, text, type TextSpec } from './command.ts';
import { UsageError } from '../runtime/exit-code.ts';
import { wantsColour, widthOf } from '../runtime/terminal.ts';

export const RESILIENCE_OPTION = {
  description: 'compare two results of windtunnel resilience, without --html; exit code 99 for a new weakness',
} satisfies OptionSpec;

export function asksForResilience(invocation: Invocation<{ resilience: typeof RESILIENCE_OPTION }>): boolean {
  const isResult = (path: string) => basename(path) === RESILIENCE_FILE || existsSync(join(path, RESILIENCE_FILE));
  return flag(invocation, 'resilience') || invocation.positionals.some(isResult);
}

/** Prints the comparison, and resolves with the exit code. @throws UsageError, ResultError */
export async function compareMatrices(
  invocation: Invocation<{ html: TextSpec }>,
  root: string,
  format: 'text' | 'json' | 'markdown',
): Promise<number> {
  const [base = '', head = '', ...more] = invocation.positionals;
  if (more.length > 0 || text(invocation, 'html') !== undefined)
    throw new UsageError('results of windtunnel resilience are compared two at a time, and without --html');
  const read = async (spec: string) => {
    const path = await findRun(spec, join(root, RESILIENCE_FOLDER), { clock: systemClock, file: RESILIENCE_FILE });
    return readChecked(path, storedResilienceSchema, 'result of windtunnel resilience', RESILIENCE_VERSION);
  };
  const comparison = compareResilience(await read(base), await read(head));
  const blocks = resilienceComparisonBlocks(comparison);
  const out = process.stdout;
  if (format === 'json') out.write(`${JSON.stringify(comparison, null, 2)}\n`);
  else if (format === 'markdown') out.write(renderMarkdown(blocks, COMMENT));
  else out.write(renderForTerminal(blocks, { colour: wantsColour(out), width: widthOf(out) }));
  return comparison.exitCode;
}
