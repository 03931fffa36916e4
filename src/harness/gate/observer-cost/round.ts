// One round: starts a new harness and cluster for each way of tracing, and lets them take turns.

import { type ChildProcess, fork } from 'node:child_process';
import { known } from '../../../runtime/assert.ts';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { entryPoint } from '../../../runtime/entry-point.ts';
import { Random } from '../../../runtime/random.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { TraceOptions } from '../../run/run-traces.ts';
import { LaunchError } from '../../systems/running-system.ts';
import { type Period, takeTurns, TURN_MS } from './turns.ts';
import type { VariantNews, VariantOrder } from './variant-process.ts';

export interface RoundOptions {
  readonly seed: number;
  /** Milliseconds that each variant has for itself. */
  readonly warmUpMs: number;
  readonly measuredMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export interface VariantRun {
  readonly result: ScenarioResult;
  readonly turns: readonly Period[];
}

/**
 * Returns a run for each way of tracing, or none if aborted. Leaves no process behind.
 * @throws LaunchError if a variant ends without a result
 */
export async function runRound(ways: readonly (TraceOptions | undefined)[], options: RoundOptions): Promise<VariantRun[]> {
  const { seed, clock, signal } = options;
  const times = { warmUpMs: options.warmUpMs * ways.length, measuredMs: options.measuredMs * ways.length };
  const variants = ways.map((traces) => new Variant({ seed, traces, ...times }, ways.length));
  const haveReached = (stage: number) =>
    signal.aborted || variants.some(({ failure }) => failure !== undefined) || variants.every((each) => each.stage >= stage);
  try {
    // A variant that began early would be warmer than the others.
    while (!haveReached(STAGE.ready)) await sleep(clock, TURN_MS);
    for (const variant of variants) variant.begin();
    while (!haveReached(STAGE.loading)) await sleep(clock, TURN_MS);
    const pids = variants.flatMap(({ child }) => child.pid ?? []);
    const turns = await takeTurns(pids, { clock, random: new Random(seed), isOver: () => haveReached(STAGE.checking) });
    while (!haveReached(STAGE.done)) await sleep(clock, TURN_MS);
    if (signal.aborted) return [];
    for (const { failure } of variants) if (failure !== undefined) throw new LaunchError(`observer cost: ${failure}`);
    return variants.map(({ result }, at) => ({ result: known(result, 'it is done'), turns: turns[at] ?? [] }));
  } finally {
    await Promise.all(variants.map((variant) => variant.end()));
  }
}

const STAGE = { starting: 0, ready: 1, loading: 2, checking: 3, done: 4 };

const PRELOAD = entryPoint(new URL('./slow-timers.ts', import.meta.url), import.meta.url);
const PROGRAM = entryPoint(new URL('./variant-process.ts', import.meta.url), import.meta.url);

class Variant {
  readonly child: ChildProcess;
  stage = STAGE.starting;
  result: ScenarioResult | undefined;
  failure: string | undefined;
  readonly #exited: Promise<unknown>;

  constructor(order: VariantOrder, variants: number) {
    const preload = `--import=${PRELOAD.href}?variants=${variants}`;
    this.child = fork(PROGRAM, [JSON.stringify(order)], {
      env: { ...process.env, NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${preload}` },
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      execArgv: [],
      // Ctrl-C must reach only this process, which then ends the variants in order.
      detached: true,
    });
    this.child.on('message', (news: VariantNews) => this.#hear(news));
    this.child.on('error', (error) => (this.failure ??= error.message));
    this.child.on('disconnect', () => {
      if (this.result === undefined) this.failure ??= `process ${this.child.pid} ended without a result`;
    });
    this.#exited = new Promise((resolve) => this.child.once('exit', resolve).once('error', resolve));
  }

  begin(): void {
    if (this.child.connected) this.child.send('begin');
  }

  async end(): Promise<void> {
    if (this.child.connected) this.child.disconnect();
    await this.#exited;
  }

  #hear(news: VariantNews): void {
    if (news.type === 'failure') this.failure = news.message;
    else if (news.type === 'result') [this.stage, this.result] = [STAGE.done, news.result];
    else if (news.type === 'ready') this.stage = STAGE.ready;
    else if (news.step === 'load') this.stage = STAGE.loading;
    else if (this.stage === STAGE.loading) this.stage = STAGE.checking;
  }
}
