// Runs one round: starts a new harness and cluster for each tracing variant, and lets the variants take turns.

import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { sourcePath, sourceUrl } from '../../../runtime/package-files.ts';
import { Random } from '../../../runtime/random.ts';
import { poll } from '../../../runtime/wait.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { type ChildRun, startChildRun } from '../../run/child-run.ts';
import type { TraceOptions } from '../../run/run-options.ts';
import { LaunchError } from '../../systems/running-system.ts';
import { type Period, takeTurns, TURN_MS } from './turns.ts';
import type { VariantMessage, VariantOrder } from './variant-process.ts';

export interface RoundOptions {
  readonly seed: number;
  /**
   * This duration and `measuredMs` count only the time in which a variant (one tracing set-up) runs, not the time in which it is
   * frozen while other variants run.
   */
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
  const haveReached = (stage: number): boolean =>
    signal.aborted || variants.some(({ failure }) => failure !== undefined) || variants.every((each) => each.stage >= stage);
  const waitFor = (stage: number): Promise<unknown> => poll(clock, { intervalMs: TURN_MS }, () => haveReached(stage));
  try {
    // Start all loads together: a variant that began early would be warmer than the others.
    await waitFor(STAGE.ready);
    for (const variant of variants) variant.begin();
    await waitFor(STAGE.loading);
    const pids = variants.flatMap(({ run }) => run.pid ?? []);
    const turns = await takeTurns(pids, { clock, random: new Random(seed), isOver: () => haveReached(STAGE.checking) });
    await waitFor(STAGE.done);
    if (signal.aborted) return [];
    for (const { failure } of variants) if (failure !== undefined) throw new LaunchError(`observer cost: ${failure}`);
    return variants.map(({ result }, at) => ({
      result: known(result, 'a variant that is done has a result'),
      turns: turns[at] ?? [],
    }));
  } finally {
    await Promise.all(variants.map((variant) => variant.end()));
  }
}

const STAGE = { starting: 0, ready: 1, loading: 2, checking: 3, done: 4 };

const PRELOAD = sourceUrl('harness/gate/observer-cost/slow-timers.ts');
const PROGRAM = sourcePath('harness/gate/observer-cost/variant-process.ts');

/** Follows the child process of one variant through its stages. */
class Variant {
  readonly run: ChildRun<ScenarioResult>;
  stage = STAGE.starting;
  result: ScenarioResult | undefined;
  failure: string | undefined;
  readonly #interruption = new AbortController();
  readonly #ended: Promise<unknown>;

  constructor(order: VariantOrder, variants: number) {
    const preload = `--import=${PRELOAD.href}?variants=${variants}`;
    this.run = startChildRun({
      command: [process.execPath, PROGRAM],
      order,
      env: { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${preload}` },
      stdout: 'ignore',
      stderr: 'inherit',
      // Ctrl-C must reach only this process, which resumes the frozen variants before it ends them.
      detached: true,
      signal: this.#interruption.signal,
      onMessage: (message) => this.#onMessage(message as VariantMessage),
    });
    this.#ended = this.run.outcome.then(
      ({ result, problem }) => {
        this.result = result;
        this.failure = problem;
        this.stage = STAGE.done;
      },
      (error: unknown) => (this.failure = errorMessage(error)),
    );
  }

  begin(): void {
    this.run.send('begin');
  }

  async end(): Promise<void> {
    this.#interruption.abort();
    await this.#ended;
  }

  #onMessage(message: VariantMessage): void {
    if (message.type === 'ready') this.stage = STAGE.ready;
    else if (message.stage === 'loading') this.stage = STAGE.loading;
    else if (this.stage === STAGE.loading) this.stage = STAGE.checking;
  }
}
