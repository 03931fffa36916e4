// Finds the consistency models that transactions satisfy. Reads and writes show dependencies between transactions. A cycle of
// dependencies means that no serial order exists. The kinds of dependencies in the cycle show which models it rules out.

import { formatDuration } from '../../../runtime/duration.ts';
import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';
import { CONSISTENCY_MODELS, type ConsistencyModel } from '../../history/promises.ts';
import type { Operation } from '../operation.ts';
import { lineOf } from '../output/operation-line.ts';
import { type CheckerVerdict, type Contradiction, culpritOf, type Violation } from '../verdict.ts';
import { FORBIDDEN } from './consistency.ts';
import type { Anomaly, TransactionData } from './data.ts';
import { DependencyGraph, ONWARD, REAL_TIME, RW, WR, WW } from './dependency-graph.ts';
import { connectRealTime } from './real-time.ts';
import { TransactionSink } from './sink.ts';
import type { Cycle } from './tangle.ts';
import { Tangle } from './tangle.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude, type Gap, noEvidence, type SearchOutcome } from '../conclude.ts';
import { Deadline, type SearchLimits } from '../deadline.ts';
import { searchSchedule } from './schedule-search.ts';

export interface TransactionOptions extends SearchLimits {
  /** Consistency model to check. Default: 'strict-serializable'. */
  readonly consistency?: ConsistencyModel;
}

/** Steps of one search, unless the options have a limit. They take about a second. */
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
  readonly #options: TransactionOptions;
  readonly #deadline: Deadline;
  readonly #signal: AbortSignal | undefined;
  #edges = 0;

  constructor(transactions: TransactionSink, options: TransactionOptions) {
    this.#transactions = transactions;
    this.#data = transactions.data;
    this.#consistency = options.consistency ?? 'strict-serializable';
    this.#options = options;
    this.#deadline = new Deadline(options);
    this.#signal = options.signal;
  }

  async run(): Promise<CheckerVerdict> {
    const late = () => ({ ...this.#examined, ...conclude(undefined, [this.#gap()]) });
    this.#transactions.finish();
    await yieldToEventLoop(this.#signal);
    const outcomes = Array.from({ length: this.#transactions.size }, (_, at) => this.#transactions.at(at).outcome);
    const anomalies = [...this.#data.infer((transaction) => outcomes[transaction] as Operation['outcome'])];
    if (anomalies.some(({ gravity }) => gravity === 'all')) return this.#judged(anomalies, []);
    if (anomalies.length === 0 && this.#data.counts.reads === 0)
      return {
        ...this.#examined,
        ...conclude(undefined, [noEvidence('no successful transaction read anything', REMEDIES.moreReads)]),
      };
    if (this.#deadline.isTimeOver) return late();
    await yieldToEventLoop(this.#signal);
    const graph = new DependencyGraph();
    graph.addNodes(this.#transactions.size);
    anomalies.push(...this.#data.connect(graph));
    await yieldToEventLoop(this.#signal);
    connectRealTime(graph, this.#transactions, this.#data);
    graph.seal();
    this.#edges = graph.edges;
    if (this.#deadline.isTimeOver) return late();
    await yieldToEventLoop(this.#signal);
    const operationOf = (transaction: number) => this.#transactions.at(transaction);
    const limits = { maxSteps: this.#options.maxSteps ?? MAX_STEPS, isTimeOver: () => this.#deadline.isTimeOver };
    const tangles = graph
      .components(EVERYTHING)
      .map((component) => new Tangle(graph, component, this.#transactions.size, this.#data, operationOf, limits));
    return this.#judged(anomalies, tangles);
  }

  get #examined() {
    return {
      checker: this.#data.name,
      counts: { transactions: this.#transactions.size, ...this.#data.counts, edges: this.#edges },
    };
  }

  #gap(): Gap {
    const unexamined = this.#transactions.size;
    if (this.#deadline.isTimeOver)
      return {
        unexamined,
        reason: `no verdict within ${formatDuration(this.#options.timeLimitMs ?? 0)}`,
        remedy: REMEDIES.moreTime,
      };
    const reason = 'there are too many dependencies to search them all for a forbidden cycle';
    return { unexamined, reason, remedy: REMEDIES.smallerHistory };
  }

  /** Searches for an anomaly that the model forbids. If the dependencies show none, `unordered` are transactions that do. */
  async #findForbidden(
    model: ConsistencyModel,
    anomalies: readonly Anomaly[],
    tangles: readonly Tangle[],
  ): Promise<{ readonly outcome: SearchOutcome; readonly unordered?: readonly number[] }> {
    if (anomalies.some(({ gravity }) => FORBIDDEN[model].gravity.includes(gravity))) return { outcome: 'found' };
    let outcome: SearchOutcome = 'impossible';
    for (const tangle of tangles) {
      const own = tangle.findForbiddenCycle(model);
      if (own === 'found') return { outcome: own };
      if (own === 'gave up') outcome = own;
    }
    // Without any cycle there is a serial order, which is a valid order of the writes too.
    const isOpen = model === 'snapshot-isolation' && outcome === 'impossible' && tangles.length > 0;
    const writes = isOpen ? this.#data.findUnorderedWrites?.() : undefined;
    if (writes === undefined) return { outcome };
    const accesses = writes.accesses.map((access, at) => ({ ...access, operation: this.#transactions.at(at) }));
    const effort = { steps: 0 };
    const deadline = new Deadline({ maxSteps: MAX_STEPS, ...this.#deadline.limitsLeft }, effort);
    const schedule = await searchSchedule(
      accesses,
      { keeps: 'nothing', hasSnapshots: true, known: writes.known },
      deadline,
      effort,
    );
    if (schedule.outcome === 'impossible') return { outcome: 'found', unordered: schedule.involved };
    return { outcome: schedule.outcome === 'found' ? 'impossible' : 'gave up' };
  }

  async #judged(anomalies: readonly Anomaly[], tangles: readonly Tangle[]): Promise<CheckerVerdict> {
    // The requested model comes first, so that the others cannot use up its time.
    const { outcome, unordered } = await this.#findForbidden(this.#consistency, anomalies, tangles);
    const gap = outcome === 'gave up' && this.#gap();
    const proof = outcome === 'found' ? this.#prove(anomalies, tangles, unordered) : undefined;
    const satisfies: ConsistencyModel[] = [];
    for (const model of CONSISTENCY_MODELS) {
      const own = model === this.#consistency ? outcome : (await this.#findForbidden(model, anomalies, tangles)).outcome;
      if (own === 'impossible') satisfies.push(model);
    }
    return { ...this.#examined, satisfies, ...conclude(proof, [gap]) };
  }

  #prove(anomalies: readonly Anomaly[], tangles: readonly Tangle[], unordered: readonly number[] | undefined): Violation {
    const relevant = anomalies.filter(({ gravity }) => FORBIDDEN[this.#consistency].gravity.includes(gravity));
    if (unordered !== undefined) {
      const meaning = 'two transactions that overlap appended to the same list';
      const steps = ['in every order of the appends that nobody read, one of them missed an earlier append'];
      relevant.push({ name: 'lost-update', meaning, gravity: 'snapshot', involved: unordered, steps });
    }
    const cycles = tangles.flatMap((tangle) => tangle.cycles(this.#consistency));
    const all = [...relevant, ...cycles.toSorted((a, b) => weight(a) - weight(b))];
    const names = [...new Set(all.map(({ name }) => name))];
    const first = names.flatMap((name) => all.find((anomaly) => anomaly.name === name) ?? []).slice(0, MAX_EXPLAINED);
    return {
      reason: `not ${adjectiveOf(this.#consistency)}: ${names.join(', ') || 'the transactions depend on each other in a cycle, which is too long to show'}`,
      symptoms: names,
      explanation: this.#explanationOf(first),
      contradictions: first.map((anomaly) => this.#contradictionOf(anomaly)),
      culprit: culpritOf((first[0]?.involved ?? []).map((at) => this.#transactions.at(at))),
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
