import type { BreakerMachine } from './machine.ts';

/**
 * Permission to make one call. Only the first report counts. Bind it with `using`: an unsettled
 * permit may hold a probe slot, and the end of the block gives it back.
 */
export class Permit implements Disposable {
  readonly #machine: BreakerMachine;
  readonly #generation: number;
  #settled = false;

  constructor(machine: BreakerMachine, generation: number) {
    this.#machine = machine;
    this.#generation = generation;
  }

  success(): void {
    if (this.#settle()) this.#machine.succeed(this.#generation);
  }

  /** Reports an error, which counts if `isFailure` says so. Throws what `isFailure` throws. */
  failure(error: unknown): void {
    if (this.#settle()) this.#machine.settleError(this.#generation, error);
  }

  /** Reports that the call was not made or was cancelled, which says nothing about the service. */
  ignore(): void {
    if (this.#settle()) this.#machine.ignore(this.#generation);
  }

  [Symbol.dispose](): void {
    this.ignore();
  }

  #settle(): boolean {
    if (this.#settled) return false;
    this.#settled = true;
    return true;
  }
}
