// The child process of `run()`.

import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import { parseDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { EXIT, ExpectedError } from '../../../runtime/exit-code.ts';
import { freshSeed } from '../../../runtime/random.ts';
import { ScenarioError } from '../../options/options.ts';
import { json } from '../../report/formats/json.ts';
import { receiveOrder } from '../serve-order.ts';
import { acceptScenario, loadScenarios } from '../../scenario/discover.ts';
import { withOverrides } from '../../scenario/validate.ts';
import { packageFolder } from '../../../runtime/package-files.ts';
import { traceDestinationOf } from '../../../telemetry/trace-destination.ts';
import { runPlan } from '../plan/run-plan.ts';
import { createTerminalDisplay } from '../display/terminal-display.ts';
import { resolveTraceOptions } from '../plan/trace-settings.ts';
import { allowRestart } from '../../../runtime/restart.ts';
import { RESULT_COPY, type RunOrder } from './run-order.ts';
import { guardTerminal } from '../../../runtime/terminal-guard.ts';

guardTerminal();
allowRestart();
const { order, folder } = receiveOrder();
// The scenario's module may have left connections or timers, which must not keep this process alive.
process.exit(
  await carryOut(order as RunOrder).catch((error: unknown) => {
    process.stderr.write(`windtunnel: ${errorMessage(error)}\n`);
    return error instanceof ExpectedError ? error.exitCode : EXIT.error;
  }),
);

async function carryOut({ scenario, seed = freshSeed(), duration, warmup, system, results }: RunOrder): Promise<number> {
  if (!Number.isSafeInteger(seed) || seed < 0) throw new ScenarioError([`seed must be a whole number >= 0, not ${seed}`]);
  const isFile = typeof scenario === 'string';
  const [loaded] = isFile
    ? await loadScenarios([scenario], packageFolder('scenarios'), system?.kind === 'external' ? system : undefined)
    : [await acceptScenario(scenario, 'scenario')];
  const [durationMs, warmupMs] = [duration, warmup].map((each) => (each === undefined ? undefined : parseDuration(each)));
  const valid = withOverrides(known(loaded, 'a scenario'), { durationMs, warmupMs, system });
  const display = createTerminalDisplay();
  const destination = traceDestinationOf(process.env, display.warn);
  return runPlan(
    {
      command: ['run', isFile ? scenario : valid.name],
      seed,
      scenarios: [valid],
      traces: resolveTraceOptions({ destination }, process.env, display.warn),
      results,
      reports: [{ reporter: json, file: join(folder, RESULT_COPY) }],
    },
    display,
  );
}
