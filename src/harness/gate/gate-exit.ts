// Chooses the exit code of a gate, and words its reasons.

import { EXIT } from '../../runtime/exit-code.ts';
import { formatCount, formatShare } from '../../runtime/numbers.ts';
import { perOperation } from '../result/documents/comparison.ts';
import type { Gate, GateSubject } from '../result/documents/gate.ts';

/** Exit codes, most serious first. A slowdown outranks anything undecided. */
const SERIOUSNESS: readonly number[] = [EXIT.violated, EXIT.interrupted, EXIT.regression, EXIT.error, EXIT.invalid];

/** @param isUnpaired whether BASE has benchmarks, and none of them has a counterpart in HEAD */
export function gateExit(gate: Omit<Gate, 'exit'>, strict: boolean, isUnpaired = false): Gate['exit'] {
  const reasons: { readonly code: number; readonly text: string }[] = [];
  for (const subject of gate.subjects) {
    const { id, verdict, reason, violated, harmless, fewSamples } = subject;
    if (verdict === 'slower') reasons.push({ code: EXIT.regression, text: worseText(subject) });
    if (verdict === 'failed')
      reasons.push({ code: violated === true ? EXIT.violated : EXIT.error, text: `${id} failed ${reason ?? ''}` });
    if (verdict === 'undecided' && (strict || (harmless ?? fewSamples) !== true))
      reasons.push({ code: EXIT.invalid, text: `${id} is undecided${reason === undefined ? '' : `: ${reason}`}` });
  }
  for (const { benchmark, count, base, head, verdict } of gate.counts) {
    if (verdict !== 'more') continue;
    const text = `${benchmark}: ${perOperation(base)} ${count} an operation became ${perOperation(head)}`;
    reasons.push({ code: EXIT.regression, text });
  }
  for (const [reason, files] of Map.groupBy(gate.unhonoured ?? [], (each) => each.reason)) {
    const names = files.map(({ file }) => file).join(', ');
    const remedy = "Install or build each commit's packages with --prepare, or pass --prepare true if they play no part.";
    reasons.push({ code: EXIT.invalid, text: `the commits differ in ${names}, but ${reason.replace(/\.$/, '')}. ${remedy}` });
  }
  // A file that only BASE cannot load is no problem if HEAD changed the file: the change counts as its repair.
  const ofHead = new Set(gate.broken.flatMap(({ side, file }) => (side === 'head' ? [file] : [])));
  for (const { side, file, error, unchanged } of gate.broken) {
    if (side === 'head') reasons.push({ code: EXIT.error, text: `not measured: ${error}` });
    else if (unchanged === true && !ofHead.has(file))
      reasons.push({ code: EXIT.invalid, text: `not compared, because BASE cannot run it: ${error}` });
  }
  if (gate.status === 'interrupted') reasons.push({ code: EXIT.interrupted, text: 'interrupted before the end' });
  else if (gate.subjects.length + gate.added.length + gate.broken.length === 0 && (gate.shard ?? gate.scenarios) === undefined)
    reasons.push({ code: EXIT.error, text: 'HEAD has no benchmark any more' });
  else if (isUnpaired && gate.subjects.length === 0 && reasons.length === 0)
    reasons.push({
      code: EXIT.invalid,
      text: 'nothing was compared, because no benchmark runs in both commits: list renamed ones in results/renamed.json',
    });
  reasons.sort((a, b) => SERIOUSNESS.indexOf(a.code) - SERIOUSNESS.indexOf(b.code));
  return { code: reasons[0]?.code ?? EXIT.passed, reasons: reasons.map(({ text }) => text) };
}

/** Describes a regression: 'orders/total is slower: x2.10', 'orders/total allocated: x3.00'. */
export function worseText({ id, measure, first, base = 0, head = 0, counted }: GateSubject): string {
  if (counted !== undefined)
    return `${id}: ${formatCount(base)} became ${formatCount(head)}, and the limit is ${formatCount(counted.limit)}`;
  if (measure === 'failures') return `${id}: ${formatShare(base / 100)} became ${formatShare(head / 100)}`;
  if (measure === 'instructions') return `${id} takes more instructions: x${(first.ratio ?? NaN).toFixed(3)}`;
  return `${id}${measure === 'time' ? ' is slower' : ''}: x${(first.ratio ?? NaN).toFixed(2)}`;
}
