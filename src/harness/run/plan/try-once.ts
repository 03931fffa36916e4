// `windtunnel run --once`: runs one iteration of each load, to debug a flow before a load test.

import { runOnce } from '../once.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { EXIT } from '../../../runtime/exit-code.ts';
import { enterNamespaces } from '../process/enter-namespaces.ts';
import { catchInterrupts } from '../process/interrupt.ts';
import type { RunDisplay } from '../display/display.ts';

/** Resolves with the exit code. */
export async function tryOnce(
  scenarios: readonly ValidScenario[],
  seed: number,
  display: Pick<RunDisplay, 'printLine'>,
): Promise<number> {
  await enterNamespaces({ scenarios });
  using interruption = catchInterrupts(() =>
    display.printLine('interrupted: stopping (press Ctrl-C again to exit at once)', 'stderr'),
  );
  const { signal } = interruption;
  const print = (line: string) => display.printLine(line, 'stdout');
  let isGood = true;
  for (const scenario of scenarios) {
    if (signal.aborted) break;
    const onStep = (step: string) => display.printLine(`${scenario.name}: ${step}`, 'stderr');
    if (!(await runOnce(scenario, { seed, clock: systemClock, signal, print, onStep }))) isGood = false;
  }
  return signal.aborted ? EXIT.interrupted : isGood ? EXIT.passed : EXIT.error;
}
