// A pass of single requests on a system that keeps running. Its owner decides after each round whether it needs another.

import { type Clock, sharedTimeOffsetMs } from '../../runtime/clock.ts';
import { abortable } from '../../runtime/wait.ts';
import type { Generators } from '../load/generators/generators.ts';
import type { SingleRequest } from '../observe/calls/attribution.ts';
import type { SentRequest } from '../observe/calls/call.ts';
import type { Dependency } from '../result/parts/calls.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import type { CallSource } from '../systems/links/call-report.ts';
import { factsOf } from '../systems/registry.ts';
import { RunCalls } from './run-calls.ts';

export interface PassReading {
  /** All requests, also those that failed. */
  readonly sent: readonly SentRequest[];
  /** The successful requests whose calls are known. */
  readonly single: readonly SingleRequest[];
  readonly hasLinks: boolean;
  /** The pairs of services whose calls the links could not read. */
  readonly unread: readonly Pick<Dependency, 'from' | 'to'>[];
  readonly notes: readonly string[];
}

export interface SinglePass extends Disposable {
  /** Runs each load once. @throws GeneratorError, or the signal's reason */
  playRound(): Promise<void>;
  /** Evaluates all rounds so far. */
  read(): Promise<PassReading>;
  readonly routeNames?: RunCalls['routeNames'];
}

/** Without links, a pass still shows the sizes of the responses. */
const NO_CALLS: CallSource = { take: () => Promise.resolve({ totals: [], edges: [], calls: [], connections: [], busyShare: 0 }) };

/** Plays one round that does not count, because first requests open connections and fill caches. Rejects like `playRound`. */
export async function beginSinglePass(
  scenario: ValidScenario,
  generators: Generators,
  source: CallSource | undefined,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<SinglePass> {
  const send = () => abortable(generators.sendSingle(), signal);
  await send();
  const calls = new RunCalls(factsOf(scenario.system).members, scenario.loads, source ?? NO_CALLS, clock);
  const originMs = (await calls.beginPass()) + sharedTimeOffsetMs();
  return {
    routeNames: calls.routeNames,
    async playRound() {
      for (const each of await send()) calls.addRequest({ ...each, sentMs: each.sentMs - originMs, atMs: each.atMs - originMs });
      await calls.read();
    },
    async read() {
      await calls.readAfterIdle(signal);
      const { pass, counted } = calls.analyse();
      const unread = counted.dependencies.filter((each) => each.unread !== undefined);
      return { sent: pass?.requests ?? [], single: counted.single, hasLinks: source !== undefined, unread, notes: calls.notes };
    },
    [Symbol.dispose]: () => calls[Symbol.dispose](),
  };
}
