// Compares how each route's cost grows with the data in the two commits.

import { formatCount, plural, namesInShort } from '../../../../../runtime/numbers.ts';
import { compareSamples, describeRisen } from '../../../../compare/figures/compare-samples.ts';
import { type StoredSamples, unpackSamples } from '../../../../result/parts/samples.ts';
import { findCostlyValue } from '../../../../survey/growth/costly-requests.ts';
import { routeKey } from '../../../../observe/calls/call.ts';
import { describeEmptyLists } from '../../../../report/text/causes/data-growth.ts';
import type { GrowthRow } from '../../../../result/documents/rows.ts';
import {
  type DataGrowth,
  GROWTH_SHAPES,
  type GrowthSeries,
  hasSeedFailed,
  isGrowing,
  type RouteGrowth,
} from '../../../../result/parts/data-growth.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import { describeCause, findHottest } from '../../../../survey/growth/growth-findings.ts';
import { findShape, MIN_RISE, MIN_SIZES } from '../../../../survey/growth/shape.ts';
import { type GateRules, hasFailed } from '../../../gate-verdict.ts';
import { leastChangeFor, type Threshold } from '../../../lists/thresholds.ts';
import type { ExplainedGrowth, GrowthOptions } from '../../../../run/growth-pass.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import { dropSideEffects } from '../../../../survey/growth/side-effects.ts';
import { describeBlocked } from '../../../../report/text/causes/outside-servers.ts';
import { nameSeries, nameShape } from '../../../../result/growth-words.ts';
import { answerGrowth } from '../../../../verdict/survey-answers.ts';
import { ALL_FAIL, nameOwnedRow, type RowOwner, toRouteOwner } from '../scenario-rows.ts';

/**
 * A growing value fails at the first multiple of BASE's if its shape is worse too, and else at the second. The commits are measured
 * one after the other, so a smaller difference in CPU time may be the machine's.
 */
const FACTOR = { worseShape: 2, sameShape: 3 };

const UNITS = {
  queries: { measure: 'calls', unit: 'per operation' },
  rows: { measure: 'calls', unit: 'per operation' },
  'response bytes': { measure: 'traffic', unit: 'bytes' },
  'CPU time': { measure: 'cpu', unit: 'ms' },
} as const;

export interface JudgedGrowth {
  readonly changes: readonly GrowthRow[];
  readonly measured: { readonly base?: DataGrowth; readonly head: DataGrowth };
  readonly question: Question;
  readonly notes: readonly string[];
}

interface RoutePair {
  readonly owner: RowOwner;
  readonly sizes: readonly number[];
  readonly base: RouteGrowth;
  readonly head: RouteGrowth;
}

/**
 * HEAD goes first and chooses the sizes, because its routes may get too slow sooner.
 * @param explain adds the hottest functions, after a CPU time has been judged slower
 */
export async function compareGrowth(
  scenario: string,
  growth: GrowthOptions,
  thresholds: readonly Threshold[],
  measure: (side: Side, plan: GrowthOptions) => Promise<DataGrowth>,
  explain: (head: DataGrowth) => Promise<Pick<ExplainedGrowth, 'dataGrowth' | 'notes'>>,
): Promise<JudgedGrowth> {
  const head = await measure('head', growth);
  const { sizes } = head;
  const unevenRoutes = head.routes.filter(({ series }) => series.some(isUneven)).map(routeKey);
  // BASE must reach the same sizes, even if it or the machine is slower.
  const base =
    sizes.length < MIN_SIZES
      ? undefined
      : await measure('base', { ...growth, budgetMs: 3 * growth.budgetMs, sizes, unevenRoutes });
  const judged = judgeGrowth(scenario, base, head, thresholds);
  if (!judged.changes.some(({ verdict, measure }) => verdict === 'slower' && measure === 'cpu')) return judged;
  const { dataGrowth, notes } = await explain(head);
  return { ...judgeGrowth(scenario, base, dataGrowth, thresholds), notes: [...judged.notes, ...notes] };
}

/** Whether the gate fails whatever the timed load shows, or must be repeated with another command. */
export function cannotPass({ changes, measured }: JudgedGrowth, rules: GateRules): boolean {
  // An accepted gap may excuse the failed command.
  return hasFailed(changes, rules) || (hasSeedFailed(measured.head) && (rules.gaps ?? []).length === 0);
}

export function warnOfEmptyRoutes({ sent }: SurveyReading): string[] {
  return describeEmptyLists(
    [...Map.groupBy(sent, ({ name }) => name)].flatMap(([name, own]) =>
      own.every(({ isEmptyList }) => isEmptyList) ? name : [],
    ),
  );
}

/** @param base has the first sizes of `head`. Undefined if HEAD has too few to compare */
function judgeGrowth(
  scenario: string,
  base: DataGrowth | undefined,
  head: DataGrowth,
  thresholds: readonly Threshold[],
): JudgedGrowth {
  const ofBase = new Map(base?.routes.map((route) => [routeKey(route), route]));
  const pairs = head.routes.flatMap((route): RoutePair[] => {
    const before = ofBase.get(routeKey(route));
    return before === undefined ? [] : [{ owner: toRouteOwner(scenario, route), sizes: head.sizes, base: before, head: route }];
  });
  const compared = new Set(
    pairs.filter((pair) => pair.head.open === undefined && countSizes(pair.base) >= MIN_SIZES).map((pair) => pair.head),
  );
  const open = head.routes.filter((route) => !compared.has(route)).map(({ name }) => name);
  const [side, broken] = head.problem === undefined && base?.problem !== undefined ? ['BASE', base] : ['HEAD', head];
  return {
    measured: { ...(base && { base }), head },
    changes: pairs.flatMap((pair) => [
      ...judgeFailure(pair),
      ...dropSideEffects(
        pair.head.series.flatMap((series) => judgeSeries(pair, series, thresholds)),
        findCpuGain,
      ),
    ]),
    question: answerGrowth(
      scenario,
      broken.problem === undefined
        ? findMissingCpu(pairs.filter((pair) => compared.has(pair.head)))
        : { ...broken, problem: `in ${side}, ${broken.problem}` },
    ),
    notes:
      base === undefined
        ? []
        : [
            `The growth of ${plural(compared.size, 'route')} was compared up to size ${formatCount(base.sizes.at(-1) ?? 0)}. A cost that shows only with more data stays unseen: --grow-for allows more time.`,
            ...describeBlocked('The growth test', head.outside ?? base.outside),
            ...(head.routes.flatMap(listCpuServices).length === 0
              ? ['The growth of CPU time was not compared, because it could not be read.']
              : []),
            ...(open.length === 0
              ? []
              : [
                  `The growth of these routes is not known, because their data did not grow or they did not work: ${namesInShort(open)}.`,
                ]),
          ],
  };
}

/** Whether a value of the series is that of only some requests. */
function isUneven({ quantity, samples = [] }: GrowthSeries): boolean {
  return quantity !== 'CPU time' && samples.some((each) => findCostlyValue(quantity, unpackSamples(each)) !== undefined);
}

function listCpuServices({ series }: RouteGrowth): string[] {
  return series.flatMap(({ service }) => service ?? []);
}

/** A quadratic loop or a lost index shows only in CPU time, so a route must not pass without it. */
function findMissingCpu(pairs: readonly RoutePair[]): Pick<DataGrowth, 'problem' | 'remedy'> {
  const names = pairs.filter(({ base, head }) => (base.busy ?? head.busy) !== undefined).map(({ head }) => head.name);
  if (names.length === 0) return {};
  return {
    problem: `the CPU time of ${namesInShort(names)} is not known, because a service was busy between the requests`,
    remedy: 'Turn off its background work, or leave the worker out with --without.',
  };
}

function countSizes({ series }: RouteGrowth): number {
  return series[0]?.values.length ?? 0;
}

function judgeFailure({ owner, base, head }: RoutePair): GrowthRow[] {
  if (head.failed === undefined || countSizes(base) <= countSizes(head)) return [];
  const { size, failure } = head.failed;
  return [
    {
      type: 'growth',
      ...nameOwnedRow(owner, 'failures with more data'),
      ...ALL_FAIL,
      reason: `at size ${formatCount(size)}, it fails only in HEAD (${failure})`,
      withData: { size },
    },
  ];
}

function findCpuGain({ measure, base, head }: GrowthRow): number {
  return measure === 'cpu' ? head - base : NaN;
}

/** Returns undefined if BASE has such costly requests too. A count that was always 0 has no samples. */
function judgePart(
  head: StoredSamples = [],
  base?: StoredSamples,
): { readonly isCertain: boolean; readonly share?: string } | undefined {
  const after = unpackSamples(head);
  const before = base === undefined ? after.map(() => 0) : unpackSamples(base);
  const { change } = compareSamples({ before, after }, (value) => FACTOR.worseShape * value);
  if (change === undefined || change.head <= FACTOR.worseShape * change.base) return undefined;
  return { isCertain: change.isCertain, ...(change.risen && { share: describeRisen(change.risen, after.length) }) };
}

function judgeSeries(
  { owner, sizes, base, head }: RoutePair,
  whole: GrowthSeries,
  thresholds: readonly Threshold[],
): GrowthRow[] {
  const { quantity, service } = whole;
  const length = Math.min(countSizes(base), countSizes(head));
  // A count that was always 0 has no series. CPU time without one was not measured.
  const {
    values = service === undefined ? sizes.map(() => 0) : [],
    withBackground,
    samples,
  } = base.series.find((each) => each.quantity === quantity && each.service === service) ?? {};
  if (Math.min(length, values.length) < MIN_SIZES) return [];
  const read = (all: readonly number[], highest = all) => ({
    // During a long request, the estimate of the background work can exceed all that a service does for the request.
    atMost: highest[length - 1] ?? 0,
    value: all[length - 1] ?? 0,
    shape: findShape(sizes, { quantity, values: all.slice(0, length) }),
  });
  const [before, after, size] = [read(values, withBackground), read(whole.values, whole.withBackground), sizes[length - 1] ?? 0];
  const identity = nameOwnedRow(owner, `growth of ${nameSeries(whole)}`);
  const isWorse = (one: typeof before, other: typeof before): boolean => {
    const isShapeWorse = GROWTH_SHAPES.indexOf(one.shape ?? 'flat') > GROWTH_SHAPES.indexOf(other.shape ?? 'flat');
    const factor = Math.max(
      isShapeWorse ? FACTOR.worseShape : FACTOR.sameShape,
      Math.exp(leastChangeFor(identity.question, thresholds) ?? 0),
    );
    return isGrowing(one) && one.value >= Math.max(factor * other.value, other.atMost + MIN_RISE[quantity]);
  };
  if (!isWorse(after, before) && !isWorse(before, after)) return [];
  const isSlower = isWorse(after, before);
  const part = isSlower && isUneven(whole) ? judgePart(whole.samples?.[length - 1], samples?.[length - 1]) : { isCertain: true };
  if (part === undefined) return [];
  const place = isSlower ? findHottest(head, whole) : undefined;
  return [
    {
      type: 'growth',
      ...identity,
      ...UNITS[quantity],
      better: 'lower',
      verdict: isSlower ? 'slower' : 'faster',
      ...(!part.isCertain && { verdict: 'undecided', fewSamples: true, suspected: true }),
      reason: `up to size ${formatCount(size)}, it is ${nameShape(before.shape)} in BASE and ${nameShape(after.shape)} in HEAD${part.share === undefined ? '' : `, ${part.share}`}${isSlower ? describeCause(head, whole) : ''}`,
      base: before.value,
      head: after.value,
      ...(before.value > 0 && after.value > 0 && { ratio: after.value / before.value }),
      withData: { size, ...(place && { place }) },
    },
  ];
}
