// A pass of single requests on a system that keeps running. Its owner decides after each round whether it needs another.

import { known } from '../../runtime/assert.ts';
import { type Clock, sharedTimeOffsetMs } from '../../runtime/clock.ts';
import { abortable } from '../../runtime/wait.ts';
import type { Generators } from '../load/generators/generators.ts';
import type { UnreadLink } from '../observe/calls/call-totals.ts';
import { liesWithin, type SentRequest } from '../observe/calls/call.ts';
import { attributeUnreadTraffic, type RequestWithTraffic } from '../observe/calls/round-trips.ts';
import { linkName } from '../result/parts/calls.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import type { CallSource, Edge, LinkGap } from '../links/call-report.ts';
import { factsOf } from '../systems/registry.ts';
import type { RunningSystem } from '../systems/running-system.ts';
import { RunCalls } from './observers/links/run-calls.ts';

export interface PassReading {
  readonly rounds: number;
  /** The requests of the round that does not count. */
  readonly warmUp: readonly Pick<SentRequest, 'load' | 'name'>[];
  /** All requests, also those that failed. */
  readonly sent: readonly SentRequest[];
  /** The successful requests whose calls are known. */
  readonly single: readonly RequestWithTraffic[];
  /** Whether some requests are missing from `single` because there were too many calls to keep. */
  readonly isTruncated: boolean;
  readonly hasLinks: boolean;
  /** The pairs of services whose links have carried traffic. */
  readonly links: readonly Edge[];
  readonly unread: readonly UnreadLink[];
  readonly gaps: readonly LinkGap[];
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
  { calls: source, linkGaps = [] }: Pick<RunningSystem, 'calls' | 'linkGaps'>,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<SinglePass> {
  const send = () => abortable(generators.sendSingle(), signal);
  const warmUp = await send();
  const calls = new RunCalls(factsOf(scenario.system).members, scenario.loads, source ?? NO_CALLS, clock);
  const originMs = (await calls.beginPass()) + sharedTimeOffsetMs();
  const gaps = source === undefined && linkGaps.length === 0 ? explainNoLinks(scenario) : linkGaps;
  let rounds = 0;
  return {
    routeNames: calls.routeNames,
    async playRound() {
      rounds++;
      for (const each of await send()) calls.addRequest({ ...each, sentMs: each.sentMs - originMs, atMs: each.atMs - originMs });
      await calls.read();
    },
    async read() {
      await calls.readAfterIdle(signal);
      const analysis = calls.analyse(1);
      const pass = known(analysis.pass, 'the pass has begun');
      const { unread, problem } = calls;
      const links = new Map([...pass.calls, ...unread.traffic].map(({ from, to }) => [linkName({ from, to }), { from, to }]));
      return {
        rounds,
        warmUp: warmUp.map(({ load, operation }) => ({ load, name: calls.nameRequest(load, operation) })),
        sent: pass.requests,
        single: attributeUnreadTraffic(analysis.counted.single, pass, unread.traffic),
        isTruncated:
          pass.complete.length > 1 || pass.requests.some((each) => !pass.complete.some((time) => liesWithin(each, time))),
        hasLinks: source !== undefined,
        links: [...links.values()],
        unread: unread.links,
        gaps: problem === undefined ? gaps : [{ reason: `the links stopped reporting (${problem})`, isFailure: true }],
      };
    },
    [Symbol.dispose]: () => calls[Symbol.dispose](),
  };
}

/** A single service calls no other, so nothing is missed. */
function explainNoLinks({ system, readCalls }: ValidScenario): LinkGap[] {
  if (new Set(factsOf(system).members.map(({ service }) => service)).size < 2) return [];
  return [{ reason: readCalls === false ? '`readCalls` is off' : 'the services connect without links' }];
}
