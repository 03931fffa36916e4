// `--ui`: shows the run's page in the browser during the run.

import { systemClock } from '../../../runtime/clock.ts';
import type { Listen } from '../../../runtime/listen.ts';
import type { RunningState } from '../../report/page/parts/live-part.ts';
import type { LiveServer } from '../../report/page/live-server.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import type { ScenarioProgress } from '../run-options.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';

/** Returns the run as it would be written now, including unfinished scenarios. */
type RunSoFar = (underWay: readonly ScenarioResult[]) => Run;

export class LiveUi {
  readonly #server: LiveServer;
  #state: Omit<RunningState, 'isUnderWay'> = { kind: 'running', step: 'starting' };
  #soFar: (() => ScenarioResult) | undefined;

  private constructor(server: LiveServer) {
    this.#server = server;
  }

  /** @throws LivePageError if the port is taken */
  static async open(port: number, listen?: Listen): Promise<LiveUi> {
    const live = await import('../../report/page/live-server.ts');
    return new LiveUi(await live.LiveServer.open(port, systemClock, listen));
  }

  get address(): string {
    return this.#server.address;
  }

  show(runSoFar: RunSoFar): void {
    this.#server.show(() => {
      const underWay = this.#soFar === undefined ? [] : [this.#soFar()];
      return { run: runSoFar(underWay), live: { ...this.#state, isUnderWay: underWay.length > 0 } };
    });
  }

  step(step: string): void {
    this.#server.hold(false);
    this.#state = { kind: 'running', step };
  }

  /** Call when a microbenchmark begins or ends. The page is not updated while a microbenchmark runs. */
  microbenchmark(step: string): void {
    this.#server.hold(true);
    this.#state = { kind: 'running', step };
    this.#server.update();
  }

  /** Shows the progress of a scenario's load. */
  progress({ name, totalDurationMs }: ValidScenario, { elapsedMs, phase, fault, soFar }: ScenarioProgress): void {
    this.#soFar = soFar;
    const load = { elapsedMs, totalMs: totalDurationMs, phase, ...(fault !== undefined && { fault }) };
    this.#state = { kind: 'running', step: name, load };
  }

  /** Call after the finished scenario has been added to the run. */
  scenarioEnded(): void {
    this.#soFar = undefined;
  }

  /**
   * Shows the final result in the browser tabs that have the live page open.
   * @param page path of the saved page, if there is one
   */
  finish(run: Run, page: string | undefined): Promise<void> {
    return this.#server.finish({ run, live: { kind: 'over', page } });
  }

  close(): void {
    this.#server.close();
  }
}
