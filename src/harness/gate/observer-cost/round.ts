// Runs one round: starts a new harness and cluster for each tracing variant, and lets the variants take turns.

import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { sourceUrl } from '../../../runtime/package-files.ts';
import { Random } from '../../../runtime/random.ts';
import { poll } from '../../../runtime/wait.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { CHILD_PROGRAM, type PassMessage, type PassOrder } from '../../run/child-order.ts';
import { type ChildRun, startChildRun } from '../../run/child-run.ts';
import type { TraceOptions } from '../../run/run-options.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { LaunchError } from '../../systems/running-system.ts';
import { type Period, takeTurns, TURN_MS } from './turns.ts';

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
  // A variant's own clock also runs while it is frozen.
  const scenario = createScenario(options.warmUpMs * ways.length, options.measuredMs * ways.length);
  const variants = ways.map((traces) => new Variant({ kind: 'pass', scenario, options: { seed, traces } }, ways.length));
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

function createScenario(warmUpMs: number, measuredMs: number): Scenario {
  const duration = `${warmUpMs + measuredMs}ms` as const;
  return {
    name: 'observer-cost',
    description: 'As many registers as 16 users in a closed loop can read and write.',
    warmup: `${warmUpMs}ms`,
    warmupLimit: 0,
    loads: { registers: { executor: 'constant-vus', vus: 16, duration, workload: { kind: 'registers', keys: 100 } } },
  };
}

const STAGE = { starting: 0, ready: 1, loading: 2, checking: 3, done: 4 };

const PRELOAD = sourceUrl('harness/gate/observer-cost/slow-timers.ts');

/** Follows the child process of one variant through its stages. */
class Variant {
  readonly run: ChildRun<ScenarioResult>;
  stage = STAGE.starting;
  result: ScenarioResult | undefined;
  failure: string | undefined;
  readonly #interruption = new AbortController();
  readonly #ended: Promise<unknown>;

  constructor(order: PassOrder, variants: number) {
    const preload = `--import=${PRELOAD.href}?variants=${variants}`;
    this.run = startChildRun({
      command: [process.execPath, CHILD_PROGRAM],
      order,
      env: { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${preload}` },
      stdout: 'ignore',
      stderr: 'inherit',
      // Ctrl-C must reach only this process, which resumes the frozen variants before it ends them.
      detached: true,
      signal: this.#interruption.signal,
      onMessage: (message) => this.#onMessage(message as PassMessage),
    });
    this.#ended = this.run.outcome.then(
      ({ result, problem }) => {
        this.result = result;
        this.failure = result?.status === 'complete' ? undefined : (problem ?? result.statusReason ?? result.status);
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

  #onMessage(message: PassMessage): void {
    if (message.type === 'ready') this.stage = STAGE.ready;
    else if (message.stage === 'loading') this.stage = STAGE.loading;
    else if (this.stage === STAGE.loading) this.stage = STAGE.checking;
  }
}
