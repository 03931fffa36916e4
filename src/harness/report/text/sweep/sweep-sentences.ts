// Says what a table of a sweep shows: the best variant, the steps, and the settings that changed nothing.

import { formatPercent, plural } from '../../../../runtime/numbers.ts';
import type { Sweep, SweepStep, SweepTable, SweptSetting } from '../../../result/documents/sweep.ts';
import { type Phrase, phrase, quote, series } from '../layout/phrase.ts';
import { factorText, intervalText, nameVariant } from './sweep-table.ts';

export function describeTable(table: SweepTable, sweep: Sweep): Phrase[] {
  const commits = sweep.settings.findIndex(({ kind }) => kind === 'commit');
  if (commits >= 0) return describeCommits(table, commits, sweep);
  const scaling = table.measure === 'highest rate' ? table.steps.map((step) => describeScaling(step, sweep)) : [];
  return [describeRanking(table, sweep), ...scaling];
}

function describeRanking({ ranking, rows, measure, rounds }: SweepTable, sweep: Sweep): Phrase {
  const name = (variant: number): Phrase => quote(nameVariant(sweep, variant));
  const ranked = rows.filter(({ isRanked }) => isRanked).length;
  switch (ranking.kind) {
    case 'none':
      return 'No variant can be ranked.';
    case 'only':
      return phrase`Only ${name(ranking.variant)} can be ranked.`;
    case 'best': {
      const claim = measure === 'highest rate' ? 'holds the highest rate' : 'is the best';
      const among = ranked < rows.length ? ` of the ${ranked} variants that can be ranked` : '';
      return phrase`${name(ranking.variant)} ${claim}${among}.`;
    }
    case 'tie': {
      const start = `No variant is certainly the best after ${plural(rounds, 'round')}.`;
      const hasGap = rows.some(({ value, problem }) => value === undefined && problem?.kind !== 'error');
      if (hasGap || ranking.variants.length === rows.length) return start;
      return phrase`${start} It is one of ${series(ranking.variants.map(name))}.`;
    }
  }
}

function describeCommits({ steps, rows, rounds }: SweepTable, commits: number, sweep: Sweep): Phrase[] {
  const ofCommits = steps.filter(({ setting }) => setting === commits);
  if (ofCommits.length > 0) return ofCommits.map((step) => describeCommitStep(step, sweep));
  if (rows.filter(({ isRanked }) => isRanked).length < 2) return ['Fewer than two commits can be compared.'];
  return [`No step from one commit to the next is certain after ${plural(rounds, 'round')}.`];
}

function describeCommitStep(step: SweepStep, sweep: Sweep): Phrase {
  const { setting, from, to } = step;
  const commit = phrase`${quote(nameVariant(sweep, to))} ${quote(sweep.variants[to]?.subject ?? '')}`;
  const position = (variant: number): number => sweep.variants[variant]?.choices[setting] ?? 0;
  if (position(to) - position(from) === 1) return phrase`Step of ${sizeText(step)} at ${commit}`;
  return phrase`Step of ${sizeText(step)} after ${quote(nameVariant(sweep, from))}, at the latest at ${commit}`;
}

/** Compares the growth of the rate with that of the setting, if the setting is a number. */
function describeScaling(step: SweepStep, sweep: Sweep): Phrase {
  const { setting, from, to, factor } = step;
  const amount = (variant: number): number =>
    Number(sweep.settings[setting]?.values[sweep.variants[variant]?.choices[setting] ?? 0]);
  const growth = amount(to) / amount(from);
  const isScaling = Number.isFinite(growth) && growth > 1 && factor > 1;
  const share = isScaling ? `, which is ${formatPercent(factor / growth)} of linear scaling` : '';
  return phrase`From ${quote(nameVariant(sweep, from))} to ${quote(nameVariant(sweep, to))}: ${sizeText(step)}${share}.`;
}

function sizeText(step: SweepStep): string {
  const interval = intervalText(step);
  return interval === undefined ? factorText(step.factor) : `${factorText(step.factor)} (${interval})`;
}

/** Returns undefined for a setting that has changed something, or may have. */
export function describeIdleSetting({ kind, name, isMentioned, hasEffect }: SweptSetting): Phrase | undefined {
  if (kind !== 'variable' || hasEffect !== false) return undefined;
  if (isMentioned === false)
    return phrase`${quote(name)} seems to reach nothing: no file that could read it has its name, and it changed no figure. Check its spelling. A container gets only the variables that its compose file lists.`;
  return phrase`${quote(name)} changed no figure beyond the noise. If it should have, check that it reaches the program, and that the load is high enough to need it.`;
}
