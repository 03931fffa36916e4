// Finds the consistency models that transactions satisfy. Reads and writes show dependencies between transactions. A cycle of
// dependencies means that no serial order exists. The kinds of dependencies in the cycle show which models it rules out.

import type { Clock } from '../../../runtime/clock.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';
import { CONSISTENCY_MODELS, type ConsistencyModel } from '../../history/promises.ts';
import type { Operation } from '../operation.ts';
import { lineOf } from '../output/operation-line.ts';
import { type CheckerVerdict, type Contradiction, culpritOf } from '../verdict.ts';
import { FORBIDDEN } from './consistency.ts';
import type { Anomaly, TransactionData } from './data.ts';
import { DependencyGraph, ONWARD, REAL_TIME, RW, WR, WW } from './dependency-graph.ts';
import { connectRealTime } from './real-time.ts';
import { TransactionSink } from './sink.ts';
import type { Cycle } from './tangle.ts';
import { Tangle } from './tangle.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude } from '../conclude.ts';

export interface TransactionOptions {
  /** Consistency model to check. Default: 'strict-serializable'. */
  readonly consistency?: ConsistencyModel;
  /** Milliseconds, above 0. Default: no limit. */
  readonly timeLimitMs?: number;
  /** Maximum dependencies to visit per kind of cycle, at least 1. Default: a second's work. */
  readonly maxSteps?: number;
  readonly clock?: Clock;
  readonly signal?: AbortSignal;
}

const MAX_STEPS = 20_000_000;
const EVERYTHING = WW | WR | RW | REAL_TIME | ONWARD;
/** Maximum anomalies to explain, each of a different kind. */
const MAX_EXPLAINED = 4;

/**
 * Checks transactions, in the order of their invocation. Returns `unknown` if no successful
 * transaction read anything, or when time runs out.
 * @param operations operations, or a sink that has received them
 * @throws HistoryStructureError for unsuitable values; the signal's reason when aborted
 */
export async function checkTransactions(
  operations: readonly Operation[] | TransactionSink,
  data: TransactionData,
  options: TransactionOptions = {},
): Promise<CheckerVerdict> {
  const transactions = operations instanceof TransactionSink ? operations : sinkOf(operations, data);
  return new Check(transactions, options).run();
}

function sinkOf(operations: readonly Operation[], data: TransactionData): TransactionSink {
  const sink = new TransactionSink(data);
  for (const operation of operations) sink.replace(sink.add(operation), operation);
  return sink;
}

class Check {
  readonly #transactions: TransactionSink;
  readonly #data: TransactionData;
  readonly #consistency: ConsistencyModel;
  readonly #clock: Clock;
  readonly #timeLimitMs: number;
  readonly #maxSteps: number;
  readonly #signal: AbortSignal | undefined;
  #edges = 0;

  constructor(transactions: TransactionSink, options: TransactionOptions) {
    this.#transactions = transactions;
    this.#data = transactions.data;
    this.#consistency = options.consistency ?? 'strict-serializable';
    this.#clock = options.clock ?? systemClock;
    this.#timeLimitMs = options.timeLimitMs ?? Number.POSITIVE_INFINITY;
    this.#maxSteps = options.maxSteps ?? MAX_STEPS;
    this.#signal = options.signal;
  }

  async run(): Promise<CheckerVerdict> {
    const deadline = this.#clock.now() + this.#timeLimitMs;
    const late = () => this.#unknown(`no verdict within ${formatDuration(this.#timeLimitMs)}`, REMEDIES.moreTime);
    this.#transactions.finish();
    await yieldToEventLoop(this.#signal);
    const outcomes = Array.from({ length: this.#transactions.size }, (_, at) => this.#transactions.at(at).outcome);
    const anomalies = [...this.#data.infer((transaction) => outcomes[transaction] as Operation['outcome'])];
    if (anomalies.some(({ gravity }) => gravity === 'all')) return this.#judged(anomalies, []);
    if (anomalies.length === 0 && this.#data.counts.reads === 0)
      return this.#unknown('no successful transaction read anything', REMEDIES.moreReads);
    if (this.#clock.now() >= deadline) return late();
    await yieldToEventLoop(this.#signal);
    const graph = new DependencyGraph();
    graph.addNodes(this.#transactions.size);
    anomalies.push(...this.#data.connect(graph));
    await yieldToEventLoop(this.#signal);
    connectRealTime(graph, this.#transactions, this.#data);
    graph.seal();
    this.#edges = graph.edges;
    if (this.#clock.now() >= deadline) return late();
    await yieldToEventLoop(this.#signal);
    const operationOf = (transaction: number) => this.#transactions.at(transaction);
    const tangles = graph
      .components(EVERYTHING)
      .map((component) => new Tangle(graph, component, this.#transactions.size, this.#data, operationOf, this.#maxSteps));
    return this.#judged(anomalies, tangles);
  }

  get #examined() {
    return {
      checker: this.#data.name,
      counts: { transactions: this.#transactions.size, ...this.#data.counts, edges: this.#edges },
    };
  }

  #unknown(reason: string, remedy: string): CheckerVerdict {
    return { ...this.#examined, ...conclude(undefined, [{ unexamined: this.#transactions.size, reason, remedy }]) };
  }

  #judged(anomalies: readonly Anomaly[], tangles: readonly Tangle[]): CheckerVerdict {
    const relevantTo = (model: ConsistencyModel) => anomalies.filter(({ gravity }) => FORBIDDEN[model].gravity.includes(gravity));
    const answers = new Map(
      CONSISTENCY_MODELS.map((model) => {
        const isRuledOut = tangles.map((tangle) => tangle.rulesOut(model));
        if (relevantTo(model).length > 0 || isRuledOut.includes(true)) return [model, 'violated'] as const;
        return [model, isRuledOut.includes(undefined) ? 'unknown' : 'valid'] as const;
      }),
    );
    const satisfies = CONSISTENCY_MODELS.filter((model) => answers.get(model) === 'valid');
    const verdict = answers.get(this.#consistency);
    if (verdict === 'valid') return { ...this.#examined, satisfies, ...conclude(undefined, []) };
    if (verdict === 'unknown') {
      return {
        ...this.#unknown('there are too many dependencies to search them all for a forbidden cycle', REMEDIES.smallerHistory),
        satisfies,
      };
    }
    const relevant = relevantTo(this.#consistency);
    const cycles = tangles.flatMap((tangle) => tangle.cycles(this.#consistency));
    const all = [...relevant, ...cycles.toSorted((a, b) => weight(a) - weight(b))];
    const names = [...new Set(all.map(({ name }) => name))];
    const first = names.flatMap((name) => all.find((anomaly) => anomaly.name === name) ?? []).slice(0, MAX_EXPLAINED);
    return {
      ...this.#examined,
      verdict: 'violated',
      reason: `not ${adjectiveOf(this.#consistency)}: ${names.join(', ') || 'the transactions depend on each other in a cycle, which is too long to show'}`,
      symptoms: names,
      explanation: this.#explanationOf(first),
      contradictions: first.map((anomaly) => this.#contradictionOf(anomaly)),
      culprit: culpritOf((first[0]?.involved ?? []).map((at) => this.#transactions.at(at))),
      satisfies,
    };
  }

  #contradictionOf(anomaly: Anomaly | Cycle): Contradiction {
    const { name, meaning, involved } = anomaly;
    const label = (transaction: number) => `T${involved.indexOf(transaction) + 1}`;
    const dependencies = 'dependencies' in anomaly ? anomaly.dependencies : [];
    return {
      title: `${name} (${meaning})`,
      operations: involved.map((at) => ({
        name: label(at),
        operation: this.#transactions.at(at),
        text: this.#data.describe(at),
      })),
      dependencies: dependencies.map(({ before, after, kind, text }) => ({
        before: label(before),
        after: label(after),
        kind,
        text,
      })),
    };
  }

  #explanationOf(anomalies: readonly (Anomaly | Cycle)[]): string[] {
    return anomalies.flatMap(({ name, meaning, involved, steps }) => [
      `${name} (${meaning}):`,
      ...ends(involved.map((at, number) => `  T${number + 1} = ${lineOf(this.#transactions.at(at), this.#data.describe(at))}`)),
      ...ends(steps.map((step) => `  ${step}`)),
    ]);
  }
}

/** Lines to show from each end of a long cycle. */
const SHOWN_AT_ENDS = 10;

function ends(lines: readonly string[]): readonly string[] {
  const left = lines.length - 2 * SHOWN_AT_ENDS;
  if (left <= 1) return lines;
  return [...lines.slice(0, SHOWN_AT_ENDS), `  ... (${left} not shown)`, ...lines.slice(-SHOWN_AT_ENDS)];
}

/** Returns a cycle's sort key. Cycles that depend on real-time or process order come last. */
function weight({ name }: Cycle): number {
  return name.endsWith('-realtime') ? 2 : name.endsWith('-process') ? 1 : 0;
}

function adjectiveOf(model: ConsistencyModel): string {
  return model === 'strict-serializable' ? 'strictly serializable' : model;
}
