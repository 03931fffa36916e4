// Pauses TurboFan, V8's top-tier compiler, during a load with arrival rates. In the first ten seconds it compiles the generator on background
// threads, for several milliseconds at a time. On a small machine those threads keep the generator or the server from a core, which
// raises the p99. A generator that is mostly idle is fast enough with the middle tier, Maglev, and so is one that has rehearsed.
//
// V8's flags apply to the whole process. So only `runPlan` uses this, where the process runs no system under test.

import { setFlagsFromString } from 'node:v8';
import type { ValidLoad, ValidScenario } from '../../scenario/valid-scenario.ts';
import { executorOf } from '../../workloads/executors/registry.ts';
import { workloadKind } from '../../workloads/registry.ts';
import { sum } from '../../../runtime/sum.ts';

/** Highest rate, in operations a second, that counts as a light load. */
const LIGHT_RATE = 10_000;
/** The pause ends early if a generator's event loop is busy for this share of a second. */
const BUSY_SHARE = 0.9;
/** A generator is busy in its first second anyway, because it opens connections and runs cold code. */
const FIRST_JUDGED_MS = 2_000;

export interface Engine {
  /** Whether the pause is known to work on this version of Node. */
  readonly canPause: boolean;
  setFlags(flags: string): void;
}

/**
 * Major versions of Node on which the pause was tested. V8's flags are no stable interface, so a newer version gets no pause until
 * it is added here. A build without Maglev would be too slow without TurboFan.
 */
const TESTED_VERSIONS = [26];

const V8: Engine = {
  canPause:
    TESTED_VERSIONS.includes(Number.parseInt(process.versions.node)) &&
    Boolean(Reflect.get(process.config.variables, 'v8_enable_maglev')),
  setFlags: setFlagsFromString,
};

export class CompilerPause implements Disposable {
  readonly #engine: Engine;
  #isPaused = false;

  constructor(engine: Engine = V8) {
    this.#engine = engine;
  }

  /** Begins the pause if the scenario has only arrival rates, and those that are not rehearsed are light together. */
  begin(scenario: ValidScenario): void {
    if (!this.#engine.canPause || sum(Object.values(scenario.loads), findColdRate) > LIGHT_RATE) return;
    this.#isPaused = true;
    // Without the first flag, code that Maglev compiles during the pause would never reach TurboFan afterwards.
    this.#engine.setFlags('--force-emit-interrupt-budget-checks --no-turbofan');
  }

  /**
   * Ends the pause if a generator was nearly saturated in the second before `untilMs`. The CPU time of the whole process would end
   * it too soon, because counting and pacing have threads of their own.
   */
  observe(untilMs: number, utilization: number): void {
    if (untilMs >= FIRST_JUDGED_MS && utilization >= BUSY_SHARE) this.end();
  }

  end(): void {
    if (this.#isPaused) this.#engine.setFlags('--turbofan --no-force-emit-interrupt-budget-checks');
    this.#isPaused = false;
  }

  [Symbol.dispose](): void {
    this.end();
  }
}

/** Returns the operations a second that a load starts with code that no rehearsal compiles. A closed loop has no limit. */
function findColdRate(load: ValidLoad): number {
  const executor = executorOf(load);
  const { ratePerSecond } = executor.demand(load);
  if (ratePerSecond === undefined) return Infinity;
  const isRehearsed = workloadKind(load.workload.kind).isRehearsed === true && executor.isRamp !== true;
  return isRehearsed ? 0 : ratePerSecond;
}
