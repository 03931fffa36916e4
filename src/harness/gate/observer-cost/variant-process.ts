// Runs the load with one way of tracing, on a cluster of its own. Ends early if its parent leaves.

import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { runScenario } from '../../run/run.ts';
import type { TraceOptions } from '../../run/run-traces.ts';
import { validateScenario } from '../../scenario/validate.ts';

export interface VariantOrder {
  readonly seed: number;
  readonly traces: TraceOptions | undefined;
  /** Both include the time in which the variant is frozen. */
  readonly warmUpMs: number;
  readonly measuredMs: number;
}

export type VariantNews =
  /** The variant then waits for any message. */
  | { readonly type: 'ready' }
  | { readonly type: 'step'; readonly step: string }
  | { readonly type: 'result'; readonly result: ScenarioResult }
  | { readonly type: 'failure'; readonly message: string };

const { seed, traces, warmUpMs, measuredMs } = JSON.parse(known(process.argv[2], 'a variant gets its order')) as VariantOrder;

const scenario = validateScenario(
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

/** Also resolves if the parent has left. */
const tell = (news: VariantNews) => new Promise((resolve) => process.send?.(news, resolve));

const abandoned = new AbortController();
if (process.connected) process.once('disconnect', () => abandoned.abort());
else abandoned.abort();

async function waitForOthers(): Promise<void> {
  const begins = once(process, 'message', { signal: abandoned.signal });
  await Promise.all([tell({ type: 'ready' }), begins]);
}

const folder = makeTemporaryFolder('observer');
try {
  const result = await runScenario(scenario, {
    folder,
    seed,
    traces,
    clock: systemClock,
    signal: abandoned.signal,
    beforeLoad: waitForOthers,
    onStep: (step) => void tell({ type: 'step', step }),
    onProgress: () => {},
  });
  await tell(
    result.status === 'complete'
      ? { type: 'result', result }
      : { type: 'failure', message: result.statusReason ?? result.status },
  );
} catch (error) {
  await tell({ type: 'failure', message: errorMessage(error) });
} finally {
  await rm(folder, { recursive: true, force: true });
  if (process.connected) process.disconnect?.();
}
