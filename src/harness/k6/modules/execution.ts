// The module `k6/execution`.

import type { Exports } from '../loading/instances.ts';
import type { ScriptLoad } from '../loads.ts';
import type { ScriptUser } from '../user.ts';
import { SAMPLE_PREFIX } from '../valid-script.ts';

export function execution(user: ScriptUser): Exports {
  const { script } = user;
  const load = (): ScriptLoad => {
    if (user.load === undefined)
      throw new Error(
        'exec.scenario is available only in the function of a scenario; read it there, and not in setup(), teardown() or at the top of the script',
      );
    return user.load;
  };
  const tags = new Proxy(user.tags, { get: (_own, name: string) => user.tagOf(name) });
  return {
    scenario: {
      get name() {
        return load().scenario;
      },
      get executor() {
        return load().executor;
      },
      get startTime() {
        return script.startedWallMs + load().startTimeMs;
      },
      get progress() {
        const { iterations, durationMs, startTimeMs } = load();
        return Math.min(
          1,
          iterations === undefined ? (script.elapsedMs - startTimeMs) / durationMs : user.iterationInTest / iterations,
        );
      },
      get iterationInInstance() {
        return user.iterationInTest;
      },
      get iterationInTest() {
        return user.iterationInTest;
      },
    },
    instance: {
      get iterationsInterrupted() {
        return script.progress.interrupted;
      },
      get iterationsCompleted() {
        return script.progress.completed;
      },
      get vusActive() {
        return script.progress.active;
      },
      get vusInitialized() {
        return script.maxUsers;
      },
      get currentTestRunDuration() {
        return script.elapsedMs;
      },
    },
    test: {
      abort(message: unknown = 'no reason was given') {
        throw user.stop(SAMPLE_PREFIX.abort, `the script has aborted the test: ${String(message)}`);
      },
      fail(message: unknown = 'no reason was given') {
        user.requireRunning('exec.test.fail');
        user.report(`${SAMPLE_PREFIX.fail}the script has failed the test: ${String(message)}`, 1);
      },
      get options() {
        return script.consolidatedOptions;
      },
    },
    vu: {
      idInInstance: user.id,
      idInTest: user.id,
      get iterationInInstance() {
        return user.iteration;
      },
      get iterationInScenario() {
        return user.iterationInScenario;
      },
      tags,
      metrics: { tags, metadata: {} },
    },
  };
}
