// Runs simulated clients in a random interleaving, and records their history.

import type { Random } from '../../../runtime/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Consistency } from '../../history/promises.ts';
import type { CheckerResult, Question } from '../checkers/checker.ts';
import { examine } from '../examination.ts';
import { Pairing } from '../operation.ts';

export interface SimulatedCall {
  readonly f: string;
  readonly value: unknown;
  readonly key?: string;
  readonly final?: true;
  /** Whether the call gets its answer, whatever happens to other calls. */
  readonly isReliable?: boolean;
  /** Whether the call takes effect if it gets no answer. Default: at once, later or never, by chance. */
  readonly ifUnanswered?: 'applied' | 'dropped';
  /** Whether the system can carry out the call now. Until then the call waits. Default: always. */
  readonly isReady?: () => boolean;
  /** Carries it out, at some moment between its call and its end. Returns the answer. */
  readonly apply: (nowMs: number) => unknown;
}

/** Yields calls, and receives their answers: undefined if a call failed or got none. */
export type SimulatedClient = Generator<SimulatedCall, void, unknown>;

export interface Interleaving {
  readonly random: Random;
  /** Time between two steps of any clients. */
  readonly stepMs: number;
  /** Share of the calls that fail, and of those whose answer is lost. */
  readonly failRate: number;
  /** Whether the system is in an outage, in which no call gets an answer. Default: never. */
  readonly isDown?: () => boolean;
  readonly onEvent: (event: HistoryEvent) => void;
}

/** The answer of a call that the system refuses. The call is recorded as `fail`. */
export const REFUSED = Symbol('refused');

/** Share of the calls that an outage only delays, among those that it keeps from taking effect at once. */
const DELAYED_SHARE = 0.5;
/** Chance, at each step after an outage, that one of the calls that it has delayed takes effect. */
const LATE_CHANCE = 0.05;

/** Returns a function that runs clients until all have ended. Its calls continue one history. */
export function interleaver({ random, stepMs, failRate, isDown = () => false, onEvent }: Interleaving) {
  let [index, nowMs, processes] = [0, 0, 0];
  const delayed: SimulatedCall[] = [];
  function drawOutcome(): 'ok' | 'fail' | 'info' {
    if (isDown()) return 'info';
    if (random.chance(failRate)) return 'fail';
    return random.chance(failRate) ? 'info' : 'ok';
  }
  function applyUnanswered(call: SimulatedCall): void {
    if (call.ifUnanswered === 'dropped') return;
    if (call.ifUnanswered === 'applied' || random.chance(0.5)) call.apply(nowMs);
    else if (isDown() && random.chance(DELAYED_SHARE)) delayed.push(call);
  }
  function* steps(client: SimulatedClient, isReliable: boolean): Generator<void> {
    let process = processes++;
    for (let next = client.next(); next.done !== true;) {
      const call = next.value;
      const { f, value, key, final } = call;
      const named = { process, f, ...(key !== undefined && { key }), ...(final && { final }) };
      onEvent({ index: index++, ...named, type: 'invoke', value, timeNs: nowMs * 1e6 });
      yield;
      while (call.isReady?.() === false) yield;
      const outcome = isReliable || call.isReliable === true ? 'ok' : drawOutcome();
      if (outcome === 'info') applyUnanswered(call);
      const answer = outcome === 'ok' ? call.apply(nowMs) : undefined;
      const type = answer === REFUSED ? 'fail' : outcome;
      yield;
      onEvent({ index: index++, ...named, type, value: type === 'ok' ? answer : value, timeNs: nowMs * 1e6 });
      if (type === 'info') process = processes++;
      yield;
      next = client.next(type === 'ok' ? answer : undefined);
    }
  }
  return (clients: readonly SimulatedClient[], isReliable = false): void => {
    const running = clients.map((client) => steps(client, isReliable));
    while (running.length > 0) {
      const at = random.integer(0, running.length - 1);
      nowMs += stepMs;
      if (running[at]?.next().done === true) running.splice(at, 1);
      if (delayed.length > 0 && !isDown() && random.chance(LATE_CHANCE)) delayed.pop()?.apply(nowMs);
    }
  };
}

/** Returns the verdict of the model's own checker. */
export async function verdictOn(
  events: readonly HistoryEvent[],
  model: Question['model'],
  consistency: Consistency,
): Promise<CheckerResult> {
  const { sink, check } = examine({ model, consistency, initial: [null], nilReadIsUnknown: false });
  const pairing = new Pairing(sink);
  for (const event of events) pairing.add(event);
  return (await check({}))[0] as CheckerResult;
}
