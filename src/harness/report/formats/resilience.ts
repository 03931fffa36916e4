// The formats of resilience.json, by the names of the reporters of a run.

import { hostname } from 'node:os';
import { basename, dirname, relative, resolve } from 'node:path';
import { EXIT } from '../../../runtime/exit-code.ts';
import { findAcceptedGap, type MatrixRow, type Resilience, resilienceSchema } from '../../result/documents/resilience.ts';
import { resilienceBlocks, resilienceOutcome } from '../text/blocks/resilience.ts';
import { describeVariables } from '../text/blocks/weakness-groups.ts';
import { renderForTerminal } from '../text/layout/terminal-renderer.ts';
import { html } from './html.ts';
import { renderSuites, type Suite } from './junit.ts';
import { JOB_SUMMARY, renderMarkdown } from './markdown-renderer.ts';
import type { ReportContext } from './reporter.ts';

type Render = (result: Resilience, context: ReportContext) => string | Promise<string>;

const MAX_SCREEN_LINES = 50;

export const RESILIENCE_FORMATS: Readonly<Record<string, Render>> = {
  screen: (result, context) => renderText(result, context, MAX_SCREEN_LINES),
  text: (result, context) => renderText(result, context, Infinity),
  json: (result) => `${JSON.stringify(resilienceSchema.parse(result), null, 2)}\n`,
  markdown: (result) => renderMarkdown(resilienceBlocks(result, undefined), JOB_SUMMARY),
  junit: (result) => renderSuites([suiteOf(result)], hostname()),
  async html(result, { resultPath, file = '.' }) {
    const { renderResiliencePage } = await import('../page/resilience-page.ts');
    return renderResiliencePage(
      result,
      relative(dirname(file), dirname(resultPath)),
      html.defaultFile,
      basename(resolve(dirname(file))),
    );
  },
};

function renderText(
  result: Resilience,
  { page, terminal = { colour: false, width: 120 } }: ReportContext,
  maxLines: number,
): string {
  return renderForTerminal(resilienceBlocks(result, page, terminal.width, maxLines < Infinity), terminal, maxLines);
}

function suiteOf(result: Resilience): Suite {
  const { scenario, startedAt, elapsedMs, exitCode, id, rows, problem } = result;
  const outcome = exitCode === EXIT.passed ? 'passed' : exitCode === EXIT.thresholds ? 'failure' : 'error';
  return {
    name: `resilience of ${scenario}`,
    startedAt,
    durationMs: elapsedMs,
    properties: { run: id, exitCode },
    cases: [
      { name: 'all rows pass', outcome, lines: [resilienceOutcome(result).words, problem] },
      ...rows.map((row) => rowCase(row, result)),
    ],
  };
}

function rowCase({ id, outcome, problem, cells, weaknesses }: MatrixRow, result: Resilience): Suite['cases'][number] {
  const gap = findAcceptedGap(result, id) === undefined ? 'error' : 'skipped';
  return {
    name: id,
    outcome: outcome === 'weak' ? 'failure' : problem !== undefined ? gap : outcome === 'accepted' ? 'skipped' : 'passed',
    lines: [
      ...weaknesses.flatMap(({ sentence, evidence, remedy, repeat, isAccepted }) =>
        isAccepted
          ? [`Accepted: ${sentence}`]
          : [sentence, ...evidence, remedy, describeVariables(repeat) || undefined, repeat.command],
      ),
      problem && `undecided: ${problem}`,
      ...cells.map(({ operation, text }) => `${operation}: ${text}`),
    ],
  };
}
