// Clients of the workload `lin-kv`. They record their operations and the results.

import type { Clock } from '../runtime/clock.ts';
import { sleep } from '../runtime/clock.ts';
import type { Random } from '../runtime/random.ts';
import { MISMATCH, type NewHistoryEvent } from '../harness/history/event.ts';
import type { HistoryWriter } from '../harness/history/writer.ts';
import { type OperationPlan, planOf } from '../harness/load/users/plan.ts';
import { type ValidWorkload, workloadKind } from '../harness/workloads/registry.ts';
import type { Call } from '../harness/workloads/action.ts';
import { registers } from '../harness/workloads/checked/registers.ts';
import { type Body, ERRORS, errorOf } from './protocol.ts';
import type { Router } from './router.ts';

export interface ClientsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly router: Router;
  readonly history: HistoryWriter;
  readonly nodes: readonly string[];
  readonly clients: number;
  readonly keys: number;
  /** Operations per second of all clients together, > 0. */
  readonly rate: number;
  readonly timeoutMs: number;
}

type Outcome = Pick<NewHistoryEvent, 'type' | 'value' | 'error'>;

/** Time to read every key at the end, and the pause between attempts. */
const LAST_READS_MS = 10_000;
const LAST_READS_PAUSE_MS = 50;

export class Clients {
  readonly #options: ClientsOptions;
  readonly #plan: OperationPlan;
  readonly #beganMs: number;
  /**
   * Next process number in the history. After an operation with an unknown result, the client takes a new number, because that
   * operation stays open in the history, and a process may have only one open operation.
   */
  #nextProcess = 0;
  readonly #end = new AbortController();

  constructor(options: ClientsOptions) {
    this.#options = options;
    this.#beganMs = options.clock.now();
    const kind = workloadKind(registers.kind);
    const workload = kind.valid(kind.schema.parse({ kind: registers.kind, keys: options.keys })) as ValidWorkload;
    this.#plan = planOf('lin-kv', workload, options.random.fork('plan'), { index: 0, of: 1 });
  }

  /** Resolves after `stop`, when every operation has ended. */
  async run(): Promise<void> {
    await Promise.all(Array.from({ length: this.#options.clients }, (_, client) => this.#work(client)));
  }

  stop(): void {
    this.#end.abort();
  }

  /** Reads every key from any node that responds. Returns the keys for which no node responded. */
  async readAll(): Promise<string[]> {
    const { clock, nodes } = this.#options;
    const untilMs = clock.now() + LAST_READS_MS;
    const unread: string[] = [];
    for (const read of this.#plan.finalReads() as Call[]) {
      let outcome: Outcome | undefined;
      for (let at = 0; outcome?.type !== 'ok' && clock.now() < untilMs; at++) {
        if (at > 0) await sleep(clock, LAST_READS_PAUSE_MS);
        outcome = await this.#carryOut(read, nodes[at % nodes.length] as string, 'c0', this.#nextProcess);
      }
      if (outcome?.type !== 'ok') unread.push(String(read.key));
    }
    return unread;
  }

  async #work(client: number): Promise<void> {
    const { clock, random, clients, rate, nodes } = this.#options;
    const pauses = random.fork(`client ${client}`);
    let process = this.#nextProcess++;
    const { signal } = this.#end;
    for (;;) {
      await sleep(clock, pauses.exponential((1_000 * clients) / rate), signal).catch(() => {});
      if (signal.aborted) return;
      const planned = this.#plan.next();
      const node = nodes[client % nodes.length] as string;
      const { type, value } = await this.#carryOut(planned as Call, node, `c${client + 1}`, process);
      if (type === 'ok') this.#plan.learn(planned, { outcome: 'ok', value });
      else if (type === 'info') process = this.#nextProcess++;
    }
  }

  async #carryOut(call: Call, node: string, client: string, process: number): Promise<Outcome> {
    const { history, router, timeoutMs } = this.#options;
    const { operation: f, key = 0, value = null } = call;
    const record = (event: Outcome) => history.append({ process, f, key: String(key), timeNs: this.#nowNs, node, ...event });
    record({ type: 'invoke', value });
    const answer = await router.ask(client, node, questionOf(f, key, value), timeoutMs);
    const outcome = outcomeOf(f, value, answer);
    record(outcome);
    return outcome;
  }

  get #nowNs(): number {
    return Math.round((this.#options.clock.now() - this.#beganMs) * 1e6);
  }
}

function questionOf(f: string, key: number, value: unknown): Body {
  if (f === 'read') return { type: f, key };
  if (f === 'write') return { type: f, key, value };
  const [from, to] = value as readonly unknown[];
  return { type: f, key, from, to };
}

/** Classifies a response. A read has no effect, so a read without a response counts as failed rather than unknown. */
function outcomeOf(f: string, value: unknown, answer: Body | undefined): Outcome {
  const unsure = f === 'read' ? 'fail' : 'info';
  if (answer === undefined) return { type: unsure, value, error: 'timeout' };
  if (answer.type === `${f}_ok`) return { type: 'ok', value: f === 'read' ? answer['value'] : value };
  if (answer.type !== 'error') return { type: unsure, value, error: `answered ${answer.type}` };
  const { code } = answer as Body & { readonly code?: number };
  const isAbsent = code === ERRORS['key-does-not-exist'].code;
  if (f === 'read' && isAbsent) return { type: 'ok', value: null };
  if (f === 'cas' && (isAbsent || code === ERRORS['precondition-failed'].code)) return { type: 'fail', value, error: MISMATCH };
  const { name, isDefinite } = errorOf(code);
  return { type: isDefinite ? 'fail' : unsure, value, error: name };
}
