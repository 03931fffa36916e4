// Compares two result files of other benchmark runners. Such files have no measurement of the machine's speed, and no exact
// counts.

import type { Figure } from '../../benchmarks/formats/figures.ts';
import { makeCommonNames } from '../../benchmarks/formats/names.ts';
import type { Recording } from '../../benchmarks/formats/recording.ts';
import { COMPARISON_VERSION, type Comparison } from '../../result/documents/comparison.ts';
import { byName, splitPairs } from './choose-results.ts';
import { describeNoise } from './compare.ts';
import { askAboutFiltered, askAboutTimes, concludeComparison } from './comparison-questions.ts';
import { CLEARLY_WITHOUT_YARDSTICK, judge, relate } from './judge.ts';
import type { Quantity, RecordedTimeRow } from '../../result/documents/recorded-rows.ts';
import { nameBenchmarkFigure } from './microbenchmarks.ts';

export function compareRecordings(base: Recording, head: Recording, filter = ''): Comparison {
  const rename = makeCommonNames([...base.figures, ...head.figures]);
  const list = ({ figures }: Recording): Map<string, Figure> => byName(figures.map(rename), ({ id }) => id);
  const [before, after] = [list(base), list(head)];
  const names = [...new Set([...before.keys(), ...after.keys()])];
  const questions = names.map((name) => (name.includes(filter) ? askAboutTimes(name) : askAboutFiltered(name)));
  const { both, onlyInBase, onlyInHead } = splitPairs(
    names.filter((name) => name.includes(filter)).map((name) => ({ name, base: before.get(name), head: after.get(name) })),
  );
  const isOtherCpu = base.cpu !== undefined && head.cpu !== undefined && base.cpu !== head.cpu;
  const figures: Omit<Comparison, 'exit'> = {
    schema: 'windtunnel-comparison',
    schemaVersion: COMPARISON_VERSION,
    base: sideOf(base),
    head: sideOf(head),
    differences: isOtherCpu ? [{ what: 'CPU', base: base.cpu, head: head.cpu, matters: 'much' }] : [],
    onTimes: describeNoise(CLEARLY_WITHOUT_YARDSTICK),
    correctness: [],
    measurements: [...both.flatMap(measurementOf), ...head.skipped.map(unjudged)],
    counts: [],
    allocations: both.flatMap(([one, other]) =>
      one.unit === 'bytes' ? [{ benchmark: one.benchmark, base: one.value, head: other.value }] : [],
    ),
    onlyInBase,
    onlyInHead,
  };
  return concludeComparison(figures, questions);
}

function measurementOf([base, head]: readonly [Figure, Figure]): RecordedTimeRow[] {
  const { benchmark, label, unit, better } = head;
  if (unit === 'bytes') return [];
  const sides = { base: quantityOf(base), head: quantityOf(head) };
  const related = relate({ ...nameBenchmarkFigure(benchmark, label || 'median'), unit, better, ...sides }, undefined);
  return [judge(related, undefined, CLEARLY_WITHOUT_YARDSTICK)];
}

function unjudged({ id, reason }: Recording['skipped'][number]): RecordedTimeRow {
  return relate({ ...nameBenchmarkFigure(id, 'median'), unit: 'per operation' }, reason);
}

function quantityOf({ value, interval95 }: Figure): Quantity {
  return { value, ...(interval95 && { interval95 }) };
}

function sideOf({ id, startedAt, commit }: Recording): Comparison['base'] {
  return { id, startedAt, ...(commit !== undefined && { commit }) };
}
