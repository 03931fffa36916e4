// The child process of one variant. Runs the load with one way of tracing, on a cluster of its own.

import { once } from 'node:events';
import { systemClock } from '../../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { runScenario } from '../../run/run.ts';
import type { TraceOptions } from '../../run/run-options.ts';
import { serveOrder } from '../../run/serve-order.ts';
import type { RunStage } from '../../run/stage.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { validateScenario } from '../../scenario/validate.ts';

export interface VariantOrder {
  readonly seed: number;
  readonly traces: TraceOptions | undefined;
  /** This duration and `measuredMs` include the time in which the process is frozen while other variants run. */
  readonly warmUpMs: number;
  readonly measuredMs: number;
}

export type VariantMessage =
  /** After this message the variant waits for any message from its parent. */
  { readonly type: 'ready' } | { readonly type: 'step'; readonly stage: RunStage };

await serveOrder(async (order: VariantOrder, signal): Promise<ScenarioResult> => {
  const folder = makeTemporaryFolder('observer');
  try {
    const result = await runScenario(createScenario(order), {
      folder,
      seed: order.seed,
      traces: order.traces,
      clock: systemClock,
      signal,
      beforeLoad: () => waitForOthers(signal),
      onStep: (_text, stage) => void tellParent({ type: 'step', stage }),
      onProgress: () => {},
    });
    if (result.status !== 'complete') throw new Error(result.statusReason ?? result.status);
    return result;
  } finally {
    await discardFolder(folder);
  }
});

function createScenario({ warmUpMs, measuredMs }: VariantOrder): ValidScenario {
  return validateScenario(
    {
      name: 'observer-cost',
      description: 'As many registers as 16 users in a closed loop can read and write.',
      warmup: `${warmUpMs}ms`,
      warmupLimit: 0,
      loads: {
        registers: {
          executor: 'constant-vus',
          vus: 16,
          duration: `${warmUpMs + measuredMs}ms`,
          workload: { kind: 'registers', keys: 100 },
        },
      },
    },
    'bench --observer-cost',
  );
}

async function waitForOthers(signal: AbortSignal): Promise<void> {
  await Promise.all([once(process, 'message', { signal }), tellParent({ type: 'ready' })]);
}

/** Sends a message to the parent. Also resolves if the parent has exited. */
function tellParent(message: VariantMessage): Promise<unknown> {
  return new Promise((resolve) => process.send?.(message, resolve));
}
