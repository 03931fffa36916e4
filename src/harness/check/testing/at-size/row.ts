// Defines a row of the test at size: a simulated system, and the anomalies that can be planted in its history.

import type { Random } from '../../../../runtime/random.ts';
import type { HistoryEvent, HistoryModel } from '../../../history/event.ts';
import type { Consistency } from '../../../history/promises.ts';
import { interleaver, type SimulatedCall, type SimulatedClient } from '../interleave.ts';

export interface SimulatedLoad {
  readonly random: Random;
  /** Approximate number of operations. */
  readonly operations: number;
  readonly clients: number;
  /** Whether an outage at a random place leaves operations unanswered. */
  readonly hasOutage: boolean;
  readonly onEvent: (event: HistoryEvent) => void;
}

export interface AtSizeRow {
  readonly model: HistoryModel;
  /** Default: the model's strongest. */
  readonly consistency?: Consistency;
  /** Tells apart rows that have the same model and consistency model. */
  readonly variant?: string;
  /** The field `initial` of the history's header. */
  readonly initial?: unknown;
  /** Names of the anomalies that the consistency model forbids. */
  readonly anomalies: readonly string[];
  /** Records one history. With an anomaly it must be certainly wrong, and without one right. */
  readonly simulate: (load: SimulatedLoad, anomaly: string | undefined) => void;
}

/** The behaviour of the clients of a simulated system. */
export interface Script {
  /** One turn of a client, of one or more calls. @param begun number of calls that all clients have begun */
  readonly turn: (begun: number) => SimulatedClient;
  /** The turns that plant each anomaly. Their calls all get answers, while the other clients go on. */
  readonly plants: Readonly<Record<string, (begun: number) => SimulatedClient>>;
  /** The reads after the load. */
  readonly end?: () => SimulatedClient;
  /** Share of the calls that fail, and of those that get no answer, outside the outage. Default: 0. */
  readonly failRate?: number;
}

/** Share of the calls that an outage leaves unanswered. */
export const OUTAGE_SHARE = 0.01;

/** Runs the clients of a script. One of them plants the anomaly at a random place. */
function play(load: SimulatedLoad, script: Script, anomaly: string | undefined): void {
  const { random, operations, clients, hasOutage, onEvent } = load;
  const drawPlace = (): number => random.integer(Math.ceil(0.05 * operations), Math.floor(0.95 * operations));
  const outageAt = drawPlace();
  const plantAt = drawPlace();
  let plant = anomaly === undefined ? undefined : script.plants[anomaly];
  if (anomaly !== undefined && plant === undefined) throw new Error(`the script cannot plant ${anomaly}`);
  let begun = 0;
  function* counted(turn: SimulatedClient, isReliable: boolean): SimulatedClient {
    for (let next = turn.next(); next.done !== true;) {
      begun++;
      next = turn.next(yield isReliable ? { ...next.value, isReliable } : next.value);
    }
  }
  function* client(): SimulatedClient {
    while (begun < operations || plant !== undefined) {
      const due = begun >= plantAt ? plant : undefined;
      if (due !== undefined) plant = undefined;
      yield* counted((due ?? script.turn)(begun), due !== undefined);
    }
  }
  const isDown = (): boolean => hasOutage && begun >= outageAt && begun < outageAt + OUTAGE_SHARE * operations;
  const run = interleaver({ random, stepMs: 0.1, failRate: script.failRate ?? 0, isDown, onEvent });
  run(Array.from({ length: clients }, client));
  if (script.end !== undefined) run([script.end()], true);
}

/** Returns the row of a script. */
export function scripted(row: Omit<AtSizeRow, 'simulate'>, createScript: (load: SimulatedLoad) => Script): AtSizeRow {
  return { ...row, simulate: (load, anomaly) => play(load, createScript(load), anomaly) };
}

/** Returns a call that gets this answer, and has no effect. */
export function answering(call: SimulatedCall, answer: unknown): SimulatedCall {
  return { ...call, apply: () => answer };
}
