// Reads what a sweep compares from the result of one run.

import { EXIT } from '../../../runtime/exit-code.ts';
import type { VariantSample } from '../../compare/variants/reading.ts';
import type { SweptFigure, VariantLoad, VariantProblem } from '../../result/documents/sweep.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import type { FigureReading } from './sweep-subject.ts';

export type ScenarioMeasure = Extract<SweptFigure['measure'], 'mean' | 'throughput' | 'highest rate'>;

const SCALES: Readonly<Record<ScenarioMeasure, Pick<SweptFigure, 'unit' | 'better'>>> = {
  mean: { unit: 'ms', better: 'lower' },
  throughput: { unit: 'per second', better: 'higher' },
  'highest rate': { unit: 'per second', better: 'higher' },
};

const PROBLEMS: ReadonlyMap<number, VariantProblem['kind']> = new Map([
  [EXIT.violated, 'violation'],
  [EXIT.thresholds, 'thresholds'],
  [EXIT.invalid, 'undecided'],
]);

/** @param chosen the figure of the other variants. Default: the one that suits this run's load */
export function readRunOfVariant(run: Run, name: string, chosen: ScenarioMeasure | undefined): Omit<FigureReading, 'variant'> {
  const problem = findProblem(run);
  const [scenario] = run.scenarios;
  if (scenario === undefined || scenario.totals.started === 0) return { problem };
  const measure = chosen ?? chooseMeasure(scenario);
  const figure: SweptFigure = { kind: 'scenario', name, measure, ...SCALES[measure] };
  const { maxRate } = scenario;
  const limit = maxRate && { isAtLeast: maxRate.isAtLeast, endedBy: maxRate.endedBy, resource: maxRate.resource };
  return { figure, problem, load: readLoad(scenario), limit, sample: readSample(scenario, measure) };
}

function findProblem({ exit, scenarios: [scenario] }: Run): VariantProblem | undefined {
  if (exit.code === EXIT.passed) return undefined;
  const kind = PROBLEMS.get(exit.code) ?? 'error';
  const reason = kind === 'error' ? scenario?.statusReason : undefined;
  const prefix = `${scenario?.name}: `;
  const sentences = exit.reasons.map((each) => (each.startsWith(prefix) ? each.slice(prefix.length) : each));
  const [commonest] = scenario?.failures ?? [];
  if (kind === 'thresholds' && commonest !== undefined) sentences.push(`the most frequent error is ${commonest.code}`);
  return { kind, reason: reason ?? sentences.join('; ') };
}

/**
 * At a fixed rate, all variants that keep up have the same throughput, so their response times differ. The mean shows a change of
 * the slowest requests as well as one of the typical ones.
 */
function chooseMeasure({ configuration }: ScenarioResult): ScenarioMeasure {
  const loads = Object.values(configuration['loads'] ?? {}) as readonly { readonly executor?: string }[];
  const isClosedLoop = loads.length > 0 && loads.every(({ executor }) => executor?.endsWith('arrival-rate') !== true);
  return isClosedLoop ? 'throughput' : 'mean';
}

function readLoad({ requests: [total], totals: { dropped } }: ScenarioResult): VariantLoad | undefined {
  if (total === undefined || total.count + dropped === 0) return undefined;
  return {
    p50: total.responseTime?.p50,
    p95: total.responseTime?.p95,
    okPerSecond: total.okPerSecond,
    failedShare: (total.failed + dropped) / (total.count + dropped),
  };
}

function readSample(scenario: ScenarioResult, measure: ScenarioMeasure): VariantSample | undefined {
  const { maxRate, status, invalid, lateness = [], requests } = scenario;
  if (measure === 'highest rate') {
    if (maxRate?.rate === undefined) return undefined;
    return { value: maxRate.rate, upperBound: maxRate.isAtLeast ? Infinity : (maxRate.failedRate ?? Infinity) };
  }
  if (status !== 'complete' || invalid.length + lateness.length > 0) return undefined;
  const [total] = requests;
  const value = measure === 'throughput' ? total?.okPerSecond : total?.responseTime?.mean;
  return value === undefined ? undefined : { value };
}
