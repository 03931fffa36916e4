// Keeps profilers out of a system whose settings they would change. A variable loads each profiler, so a default such as
// `${PYTHONPATH:-src}` no longer applies. To notice that behind any launcher, the guard compares the environments of the real
// processes with those of a system without profilers.

import { ExpectedError } from '../../../runtime/exit-code.ts';
import type { Death } from '../../faults/members/member-failures.ts';
import { OwnSettings } from '../../observe/profiles/own-settings.ts';
import type { StartedSystem } from '../started-system.ts';

/** The passes must begin again without profilers. */
export class HiddenSettingError extends ExpectedError {
  override readonly name = 'HiddenSettingError';
}

/** Observes all systems of one scenario's passes. */
export class ProfilerGuard {
  /** Why further systems get no profilers. */
  refusal: string | undefined;
  /** The deaths in all attempts at the survey. */
  readonly deaths: Death[] = [];
  readonly #settings = new OwnSettings();

  /** Whether a system had profilers, and none without them has been seen. */
  get lacksComparison(): boolean {
    return this.#settings.lacksComparison;
  }

  /** Describes the setting that a profiler has hidden, if there is one. */
  get hidden(): string | undefined {
    const found = this.#settings.findHidden();
    if (found === undefined) return undefined;
    const { member, variable } = found;
    return `${member} sets its own ${variable} only if that variable is empty, and a profiler is loaded by it. To get profiles, set ${variable} in the environment of the service`;
  }

  /** Runs before `setup`, so that beginning again repeats no request of this pass. @throws HiddenSettingError */
  async attach(started: StartedSystem): Promise<void> {
    await this.probe(started);
    this.throwIfHidden();
  }

  /** Also runs after the load, because a member may count as ready before its script has started its program. */
  async probe({ system, profiler }: StartedSystem): Promise<void> {
    await this.#settings.read(system.seen ?? [], profiler?.listVariables() ?? []);
  }

  throwIfHidden(): void {
    const { hidden } = this;
    if (hidden !== undefined) throw new HiddenSettingError(hidden);
  }
}
