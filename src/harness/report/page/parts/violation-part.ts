// Draws what the checkers found wrong, as `check --html` does.

import { formatDuration } from '../../../../runtime/duration.ts';
import { pictureOf } from '../../../check/output/violation-page.ts';
import { nameOfCheck } from '../../../result/evidence.ts';
import type { CheckResult, ScenarioResult } from '../../../result/schema.ts';
import type { FileLink } from '../html/file-link.ts';
import { type Markup, markup, type Part, trusted } from '../html/markup.ts';

/** Returns the time of a violation, in milliseconds from the start. Undefined if no operation shows it. */
export function violationMs({ atMs, violations = [] }: CheckResult): number | undefined {
  const began = violations[0]?.operations.flatMap(({ calledMs }) => calledMs ?? []) ?? [];
  return atMs ?? (began.length === 0 ? undefined : Math.max(0, ...began));
}

/** Shows each violated check. Violations with a drawing come first. */
export function violationPart({ checks }: ScenarioResult, link: FileLink): Part {
  const violated = checks.filter(({ verdict, explanation }) => verdict === 'violated' || explanation !== undefined);
  if (violated.length === 0) return undefined;
  const drawings = ({ violations = [] }: CheckResult) => Math.min(1, violations.length);
  return violated.toSorted((a, b) => drawings(b) - drawings(a)).map((check, at) => violation(check, at === 0, link));
}

/** Shows one violation. If it is the first (`isFirst`) and has no drawing, its text starts expanded. */
function violation(check: CheckResult, isFirst: boolean, link: FileLink): Markup {
  const { reason, explanation, explanationFile: file, violations = [] } = check;
  const name = nameOfCheck(check);
  const atMs = violationMs(check);
  const [picture, ...others] = violations
    .filter(({ operations }) => operations.length > 0)
    // `pictureOf` escapes all text.
    .map((each) => trusted(pictureOf(each, reason === undefined)));
  const also = file !== undefined && markup`<p class="note">Also in ${link(file)}.</p>`;
  const words =
    explanation !== undefined &&
    markup`<details${isFirst && picture === undefined && trusted(' open')}><summary>In words</summary><pre tabindex="0" role="region" aria-label="${`Explanation of ${name}`}">${explanation.trimEnd()}</pre>${also}</details>`;
  return markup`<section class="part violation"><h3><span class="badge bad">violated</span> ${name} <span class="note">${atMs !== undefined && `at ${formatDuration(atMs)}`}</span></h3>
${reason !== undefined && markup`<p class="why">${reason}</p>`}
${picture !== undefined && markup`<div class="drawing" tabindex="0" role="region" aria-label="${`Drawing of ${name}`}">${picture}</div>`}
${others.length > 0 && markup`<details><summary>${others.length} more</summary>${others}</details>`}
${words || also}</section>`;
}
