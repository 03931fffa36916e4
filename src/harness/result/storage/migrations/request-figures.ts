// The first releases stored histograms, but not the rows of figures that reports show. The rows are derived from the histograms.

import { sum } from '../../../../runtime/sum.ts';
import { percentilesMs, summariseTimes } from '../../parts/latency.ts';
import type { FlowFigures, RequestFigures } from '../../parts/requests.ts';
import type { ScenarioResult, Statistic } from '../../schema.ts';
import { mergeTimes } from '../../statistics/merge-times.ts';

type RowName = Pick<RequestFigures, 'load' | 'name'>;

export function deriveFigures(scenario: ScenarioResult): void {
  scenario.loads ??= [];
  scenario.headline ??= [];
  const { statistics, steps = [], timeline } = scenario;
  for (const load of scenario.loads.filter(({ dropped }) => dropped > 0))
    load.droppedIn ??= [...new Set(timeline.filter(({ dropped }) => dropped > 0).map(({ phase }) => phase))];

  // A percentile with fewer than ten samples above it was left out.
  for (const entry of scenario.headline.filter(({ timed }) => timed === undefined)) {
    const times = mergeTimes(select(statistics, entry).filter(({ phase }) => phase === entry.phase));
    Object.assign(entry, { ...percentilesMs(times, 'p50', 'p95', 'p99'), ...entry, timed: times.count });
  }

  if (scenario.requests !== undefined) return;
  const inFlows = steps.filter(({ isRequest }) => isRequest);
  const iterations = statistics.filter(({ load }) => inFlows.some((each) => each.load === load));
  const requests = [...statistics.filter((cell) => !iterations.includes(cell)), ...inFlows];
  const totals: RowName[] = requests.length === 0 ? [] : [{}, ...listLoads(requests).map((load) => ({ load }))];
  scenario.requests = [...totals, ...listNames(requests)].map((name) => deriveRow(name, requests, scenario));

  const deriveFlows = (kind: FlowFigures['kind'], cells: readonly Statistic[]): FlowFigures[] =>
    listNames(cells).map((name) => ({ kind, ...deriveRow(name, cells, scenario), name: name.name }));
  const otherSteps = steps.filter((cell) => !inFlows.includes(cell));
  if (steps.length > 0) scenario.flows = [...deriveFlows('iteration', iterations), ...deriveFlows('step', otherSteps)];
}

function listLoads(cells: readonly Statistic[]): string[] {
  return [...new Set(cells.map(({ load }) => load))];
}

/** Lists each name with its load. A name of several loads also gets a row for all of them. */
function listNames(cells: readonly Statistic[]): (RowName & { readonly name: string })[] {
  return [...Map.groupBy(cells, ({ operation }) => operation)].flatMap(([name, own]) => {
    const ofLoads = listLoads(own).map((load) => ({ load, name }));
    return ofLoads.length > 1 ? [...ofLoads, { name }] : ofLoads;
  });
}

function select(cells: readonly Statistic[], { load, name }: RowName): Statistic[] {
  return cells.filter((cell) => (load ?? cell.load) === cell.load && (name ?? cell.operation) === cell.operation);
}

function deriveRow(name: RowName, all: readonly Statistic[], scenario: ScenarioResult): RequestFigures {
  const cells = select(all, name);
  const ok = cells.filter(({ outcome }) => outcome === 'ok');
  const count = sum(cells, (cell) => cell.count);
  const succeeded = sum(ok, (cell) => cell.count);
  const times = mergeTimes(cells);
  return {
    ...name,
    count,
    failed: count - succeeded,
    perSecond: sum(cells, (cell) => computeRate(cell, scenario)),
    okPerSecond: sum(ok, (cell) => computeRate(cell, scenario)),
    timed: times.count,
    inWarmUp: succeeded - times.count,
    ...(times.count > 0 && { ...summariseTimes(mergeTimes(cells, 'serviceTime')), responseTime: summariseTimes(times) }),
  };
}

/** Rates leave out the warm-up, unless the load had nothing else. */
function computeRate({ load, phase, count }: Statistic, { loads, statistics, phases }: ScenarioResult): number {
  if (phase === 'warmup' && statistics.some((each) => each.load === load && each.phase !== 'warmup')) return 0;
  const afterWarmUpMs = sum(phases, (each) => (each.phase === 'warmup' ? 0 : each.endMs - each.startMs));
  const runningMs = loads.find((each) => each.load === load)?.runningMs ?? afterWarmUpMs;
  return runningMs > 0 ? (count * 1_000) / runningMs : 0;
}
