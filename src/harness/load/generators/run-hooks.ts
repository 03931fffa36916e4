// Runs the scenario's hooks in one generator, because with agents the controlling process may be unable to reach
// the system.

import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { Random } from '../../../runtime/random.ts';
import { withGrace } from '../../../runtime/step-timeout.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { connectDrivers, type RunAddresses } from './connect.ts';
import type { Generator } from './generator.ts';
import { followMovedPorts, refuseEarlyConnections } from './moved-ports.ts';
import type { KeptSample } from '../../workloads/clients/client-use.ts';
import { chooseHookGraceMs, type HookOutcome } from '../../scenario/hooks.ts';
import type { LoadEvidence } from '../../scenario/verify.ts';
import { type Acknowledged, mergeAcknowledged } from '../../workloads/acknowledgements.ts';

export class SetupError extends ExpectedError {
  override readonly name = 'SetupError';
  readonly code = 'setup';
}

export class RunHooks {
  /** The samples that a k6 script has made in its hooks, and that nobody has taken yet. */
  readonly samples: KeptSample[] = [];
  readonly #scenario: ValidScenario;
  readonly #addresses: RunAddresses;
  readonly #clock: Clock;
  readonly #generators: readonly Generator[];
  readonly #signal: AbortSignal;
  #value: unknown;
  #owesTeardown = false;

  constructor(
    scenario: ValidScenario,
    addresses: RunAddresses,
    clock: Clock,
    generators: readonly Generator[],
    signal: AbortSignal = new AbortController().signal,
  ) {
    this.#signal = signal;
    this.#scenario = scenario;
    this.#addresses = addresses;
    this.#clock = clock;
    this.#generators = generators;
  }

  /**
   * Runs `setup`, and sends its result to all generators.
   * @throws SetupError or GeneratorError
   */
  async setUp(): Promise<void> {
    const { hooks } = this.#scenario;
    if (hooks?.setup === true) {
      const { value, problem, samples } = await (this.#generators[0] as Generator).ask(
        { type: 'hook', name: 'setup' },
        'hook-ended',
      );
      if (problem !== undefined) throw new SetupError(problem);
      this.#value = value;
      this.#keep(samples);
      for (const generator of this.#generators) generator.tell({ type: 'set-up', value });
    }
    this.#owesTeardown = hooks?.teardown === true;
  }

  /** The result of `setup`. */
  get setupResult(): unknown {
    return this.#value;
  }

  #keep(samples: readonly KeptSample[] = []): void {
    for (const sample of samples) this.samples.push(sample);
  }

  /** Collects what the flows of all generators have acknowledged. @throws GeneratorError */
  async takeAcknowledged(): Promise<Acknowledged> {
    return mergeAcknowledged(
      await Promise.all(this.#generators.map((each) => each.ask({ type: 'take-acknowledged' }, 'acknowledged'))),
    );
  }

  /** Calls `verify` once. Never rejects. */
  verify(evidence: LoadEvidence): Promise<HookOutcome> {
    return (this.#generators[0] as Generator)
      .ask({ type: 'hook', name: 'verify', evidence }, 'hook-ended')
      .catch((error: unknown) => ({ problem: `verify failed: ${errorMessage(error)}` }));
  }

  /** Runs `teardown` once, if `setUp` has succeeded. Never rejects. */
  async tearDown(): Promise<HookOutcome> {
    if (!this.#owesTeardown) return {};
    this.#owesTeardown = false;
    const generator = this.#generators.find(({ isIdle }) => isIdle);
    // This thread cannot keep to a boundary, and such a system is thrown away.
    if (generator === undefined && this.#addresses.boundary !== undefined) return {};
    const graceMs = chooseHookGraceMs('teardown');
    try {
      const outcome: HookOutcome = await (generator?.ask({ type: 'hook', name: 'teardown' }, 'hook-ended', graceMs) ??
        withGrace(this.#clock, this.#signal, graceMs, (givingUp) => this.#tearDownHere(givingUp)));
      this.#keep(outcome.samples);
      return outcome;
    } catch (error) {
      return { problem: `teardown failed: ${errorMessage(error)}` };
    }
  }

  /**
   * Runs `teardown` in this thread, as a fallback. A flow may have crashed every generator, and the system must still be cleaned
   * up.
   */
  async #tearDownHere(givingUp: AbortSignal): Promise<HookOutcome> {
    const scenario = { ...this.#scenario, loads: {} };
    const setup = { value: this.#value };
    refuseEarlyConnections(this.#addresses.movedPorts);
    using _ports = followMovedPorts(this.#addresses.movedPorts);
    const drivers = await connectDrivers({ ...this.#addresses, scenario, clock: this.#clock, random: new Random(0), setup });
    try {
      return (await drivers.runHook?.('teardown', undefined, givingUp)) ?? {};
    } finally {
      await drivers.close();
    }
  }
}
