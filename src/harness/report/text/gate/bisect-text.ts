// Renders a bisection for the terminal.

import { formatNanoseconds, plural } from '../../../../runtime/numbers.ts';
import { safeLine } from '../../../../runtime/plain-text.ts';
import type {
  Bisect,
  BisectChange,
  BisectComparison,
  BisectRange,
  BisectStep,
  OpenReason,
} from '../../../result/documents/bisect.ts';
import { causePhrase, type Change, changeSentence, changeText } from '../comparison/change.ts';
import { describeCount } from '../comparison/comparison-changes.ts';
import { describeRow } from '../comparison/describe-row.ts';
import { type Block, GAP, type Item, paragraph } from '../layout/block.ts';
import { type Phrase, phrase, quote, quoteName, series } from '../layout/phrase.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';
import { plainDeep, type TextOptions } from '../layout/text.ts';
import { makeNamer } from './gate-changes.ts';
import { intervalText } from './gate-format.ts';

const MAX_LISTED_COMMITS = 10;
const MAX_CAUSES = 3;
const MAX_REASON_LENGTH = 200;

const OPEN_TEXTS: Readonly<Record<OpenReason, string>> = {
  broken: 'The commits before the last one cannot be measured.',
  merge: 'The merged branch could not be judged by itself, or explains only a small part.',
  spread: 'The slowdown seems to be spread over many small steps.',
  unconfirmed: 'No commit was clearly worse than its parent. The steps may be too small for the noise of this machine.',
  interrupted: 'The search was interrupted.',
};

const OUTCOME_WORDS: Readonly<Record<BisectComparison['outcome'], string>> = {
  above: 'looks worse',
  below: 'looks good',
  slower: 'confirmed as worse',
  'not slower': 'not worse',
  undecided: 'undecided',
  broken: 'skipped',
};

/** Returns text that ends in a newline. Text from commits and results cannot contain terminal escapes. */
export function renderBisect(original: Bisect, options: TextOptions): string {
  const bisect = plainDeep(original);
  const { good, bad, ends, steps, ranges, others, reasons, warnings } = bisect;
  const blocks: Block[] = [
    GAP,
    paragraph(nameCommit(good), { label: 'GOOD' }),
    paragraph(nameCommit(bad), { label: 'BAD' }),
    paragraph(ends === undefined ? '' : describeSlowdown(ends.change), { label: `in ${plural(bisect.commitCount, 'commit')}` }),
    paragraph(others.length === 0 ? '' : phrase`${series(others.map(quote))}. To follow one of them, name it with --figure.`, {
      label: 'also worse',
      tone: 'doubtful',
    }),
    { kind: 'list', marker: '!', tone: 'doubtful', items: warnings.map((text) => ({ text: quote(text) })) },
    GAP,
    describeOutcome(bisect),
    { kind: 'list', marker: '-', items: reasons.map((text) => ({ text: quote(text) })) },
    { kind: 'list', marker: '▸', items: steps.map(describeStep) },
    { kind: 'list', marker: '?', items: ranges.map((range) => describeRange(range, bisect)) },
  ];
  return renderForTerminal(blocks, options);
}

/** Describes a comparison in one line of the progress. */
export function describeComparison({ from, to, outcome, factor, reason }: BisectComparison): string {
  const detail = reason === undefined ? changeText(factor) : safeLine(reason, MAX_REASON_LENGTH);
  return `${shorten(to)} beside ${shorten(from)}: ${OUTCOME_WORDS[outcome]} (${detail})`;
}

function describeOutcome({ status, commit, steps, exit }: Bisect): Block {
  const outcome = { kind: 'outcome', exitCode: exit.code } as const;
  if (commit === undefined) {
    const words = status === 'interrupted' ? 'interrupted' : `no answer: ${exit.reasons.join('; ')}`;
    return { ...outcome, symbol: '?', emoji: '❔', tone: 'doubtful', words };
  }
  const words =
    steps.length === 1
      ? `the cause is ${shorten(commit)}`
      : `it got worse in ${steps.length} steps, and the largest is ${shorten(commit)}`;
  return { ...outcome, symbol: '✓', emoji: '✅', tone: 'good', words };
}

function describeStep(step: BisectStep): Item {
  const merge = step.isMerge
    ? ['The merged branch by itself does not explain that, so the cause is the merge or its combination of changes.']
    : [];
  return {
    text: nameCommit(step),
    body: phrase`Beside its parent ${shorten(step.parent)}, ${describeSlowdown(step.change)}`,
    paragraphs: [...listCauses(step.change), ...merge],
  };
}

function describeRange({ from, to, why, commits, change }: BisectRange, { comparisons }: Bisect): Item {
  const failure = comparisons.find((each) => each.reason !== undefined && commits.some(({ commit }) => commit === each.to));
  const error =
    failure?.reason === undefined ? [] : [phrase`${shorten(failure.to)}: ${quote(safeLine(failure.reason, MAX_REASON_LENGTH))}`];
  const listed = commits.length <= MAX_LISTED_COMMITS ? commits.map(nameCommit) : [];
  return {
    text: `${shorten(from)}..${shorten(to)} remains, with ${plural(commits.length, 'commit')}`,
    body: describeSlowdown(change),
    paragraphs: [...listCauses(change), OPEN_TEXTS[why], ...error, ...listed],
  };
}

function describeSlowdown(change: BisectChange): Phrase {
  if (!('row' in change) || change.row.type !== 'timed') return changeSentence(toChange(change));
  const interval = intervalText(change.row.first);
  return [changeSentence({ ...toChange(change), causes: [] }), interval === '–' ? '' : `, interval ${interval}`];
}

/** Returns the causes that the sentence of the change does not name. */
function listCauses(change: BisectChange): Phrase[] {
  if ('count' in change) return [];
  const { row } = change;
  const grown = row.type === 'timed' ? (row.grown ?? []) : [];
  const functions = grown.map(
    ({ name, base, head }) => phrase`${quoteName(name)} ${formatNanoseconds(base)} → ${formatNanoseconds(head)}`,
  );
  const causes = [...(row.causes ?? []).slice(row.type === 'timed' ? 0 : 1).map(causePhrase), ...functions].slice(0, MAX_CAUSES);
  return row.edited === true ? [...causes, 'The benchmark itself was edited.'] : causes;
}

function toChange(change: BisectChange): Change {
  if ('count' in change) return describeCount(change.count);
  const { row } = change;
  return { ...makeNamer([row])(row), ...describeRow(row), isFolded: false };
}

function nameCommit({ commit, subject }: Bisect['good']): Phrase {
  return phrase`${shorten(commit)} ${quote(subject)}`;
}

function shorten(commit: string): string {
  return commit.slice(0, 7);
}
