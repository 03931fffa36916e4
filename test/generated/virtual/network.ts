// Connections between virtual services. Their bytes pass the product's own decoders and recorders, as they do in a link.

import type { CallSource } from '../../../src/harness/links/call-report.ts';
import { DirectionState } from '../../../src/harness/links/direction-state.ts';
import { CallFaults } from '../../../src/harness/links/faults/call-faults.ts';
import { InterceptedConnection } from '../../../src/harness/links/faults/intercepted-connection.ts';
import { CallerSession } from '../../../src/harness/links/plans/caller-session.ts';
import type { Sender } from '../../../src/harness/links/protocols/wire-protocol.ts';
import { CallLog } from '../../../src/harness/links/recorder/call-log.ts';
import { CallRecorder } from '../../../src/harness/links/recorder/call-recorder.ts';
import { CallObserver } from '../../../src/harness/links/recorder/tap/call-observer.ts';
import { createCallSource } from '../../../src/harness/links/recorder/tap/call-source.ts';
import {
  type AppliedRules,
  CLIENT,
  type DirectedRule,
  type Direction,
  type DirectionCounters,
  directionKey,
} from '../../../src/harness/links/rule.ts';
import type { CallWitness, NetworkControl } from '../../../src/harness/systems/parts.ts';
import { type Clock, sleep } from '../../../src/runtime/clock.ts';
import type { Random } from '../../../src/runtime/random.ts';
import { toBytes } from './dialects.ts';
import type { Planner } from './planner.ts';

export interface Connection {
  /** Passes bytes without taking any time. */
  pass(sender: Sender, bytes: Buffer): void;
  /** Lets the link keep the statements from now on, and ask for their plans when the application has no more work. */
  answerQuestions(planner: Planner): void;
  /** Sends a request, and resolves when its response has arrived. Never resolves if the connection closes first. */
  exchange(request: Buffer, respond: () => Promise<Buffer> | Buffer): Promise<void>;
  isOpen(): boolean;
  close(): void;
}

export interface NetworkOptions {
  readonly services: readonly string[];
  readonly hasLink: (direction: Direction) => boolean;
  readonly recordsCalls: boolean;
  readonly clock: Clock;
  readonly random: Random;
}

const ROUND_TRIP_MS = 0.3;
const NOWHERE = { push() {}, end() {}, abort() {} };

export class VirtualNetwork implements NetworkControl, CallWitness {
  readonly source: CallSource;
  /** Whether the links have been told to read the plan of every statement. */
  readsAllPlans = false;
  readonly #options: NetworkOptions;
  readonly #observer: CallObserver;
  readonly #log = new CallLog();
  readonly #states = new Map<string, DirectionState>();
  #rules = 0;

  constructor(options: NetworkOptions) {
    const { services, clock } = options;
    this.#options = options;
    this.#observer = new CallObserver({ services: Object.fromEntries(services.map((each) => [each, each])) }, clock);
    this.source = createCallSource(clock, [
      (order) => {
        this.readsAllPlans = order.plans === 'all';
        return Promise.resolve({ ...this.#observer.take(order), busyShare: 0 });
      },
    ]);
  }

  connect(from: string, to: string): Connection {
    const { clock, random, hasLink } = this.#options;
    const states = { caller: this.#findState({ from, to }), member: this.#findState({ from: to, to: from }) };
    const tap = hasLink({ from, to }) ? this.#observer.tap({ from, to }) : undefined;
    const intercepted = this.#intercept(states.caller);
    let isOpen = true;
    states.caller.isDialler = true;
    for (const { counters } of Object.values(states)) {
      counters.connectionsTotal++;
      counters.connectionsOpen++;
    }
    let session: CallerSession | undefined;
    const carry = (sender: Sender, bytes: Buffer): void => {
      const { counters, idle } = states[sender];
      counters.bytesIn += bytes.length;
      counters.bytesForwarded += bytes.length;
      if (!idle) counters.chunksDelayed++;
      tap?.add(sender, bytes);
      intercepted?.[sender === 'caller' ? 'fromCaller' : 'fromMember'].push(bytes);
    };
    const pass = (sender: Sender, bytes: Buffer): void =>
      session === undefined ? carry(sender, bytes) : session[sender === 'caller' ? 'fromCaller' : 'fromMember'].push(bytes);
    return {
      pass,
      answerQuestions(planner) {
        if (tap === undefined) return;
        session = new CallerSession(tap.plans, {
          fromCaller: { ...NOWHERE, push: (bytes) => carry('caller', bytes) },
          fromMember: { ...NOWHERE, push: (bytes) => carry('member', bytes) },
          send: (question) => queueMicrotask(() => pass('member', toBytes(planner(question.toString('latin1'))))),
          isClear: () => true,
        });
      },
      isOpen: () => isOpen,
      async exchange(request, respond) {
        if (!isOpen) return new Promise(() => {});
        pass('caller', request);
        await sleep(clock, (states.caller.rule.delayMs ?? 0) + ROUND_TRIP_MS * (0.75 + 0.5 * random.float()));
        const response = await respond();
        if (!states.member.idle) await sleep(clock, states.member.rule.delayMs ?? 0);
        return isOpen ? pass('member', response) : new Promise(() => {});
      },
      close() {
        isOpen = false;
        for (const { counters } of Object.values(states)) counters.connectionsOpen--;
        tap?.close();
        session?.fromMember.end();
        intercepted?.close();
      },
    };
  }

  calls(): ReturnType<CallWitness['calls']> {
    return Promise.resolve(
      structuredClone({ nowMs: this.#options.clock.now(), calls: this.#log.calls, statements: this.#log.statements }),
    );
  }

  counters(): Promise<DirectionCounters[]> {
    const atMs = this.#options.clock.now();
    return Promise.resolve(
      [...this.#states.values()].map(({ direction, counters, isDialler, calls }) => ({
        ...direction,
        ...counters,
        atMs,
        isDialler,
        ...(calls && { calls: calls.recorder.counters() }),
      })),
    );
  }

  apply(rules: readonly DirectedRule[]): Promise<AppliedRules> {
    if (rules.some(({ rule }) => rule.delayMs === undefined)) throw new Error('the virtual network can only delay');
    const name = `rule ${++this.#rules}`;
    for (const each of rules) this.#findState(each).setRule(name, each.rule);
    return Promise.resolve({ lift: () => Promise.resolve(rules.forEach((each) => this.#findState(each).liftRule(name))) });
  }

  reset(): Promise<number> {
    throw new Error('the virtual network can only delay');
  }

  probe(direction: Direction): Promise<number[]> {
    return Promise.resolve([ROUND_TRIP_MS / 2 + (this.#findState(direction).rule.delayMs ?? 0)]);
  }

  #intercept(state: DirectionState): InterceptedConnection | undefined {
    const { clock, random, recordsCalls } = this.#options;
    const { direction } = state;
    if (!recordsCalls || direction.from === CLIENT) return undefined;
    state.calls ??= {
      recorder: new CallRecorder({ direction, log: this.#log, keepsCalls: true, clock }),
      faults: new CallFaults(clock, random),
    };
    return new InterceptedConnection({ toMember: NOWHERE, toCaller: NOWHERE }, state.calls, clock);
  }

  #findState({ from, to }: Direction): DirectionState {
    const key = directionKey({ from, to });
    const state = this.#states.get(key) ?? new DirectionState({ from, to }, this.#options.clock, this.#options.random);
    this.#states.set(key, state);
    return state;
  }
}
