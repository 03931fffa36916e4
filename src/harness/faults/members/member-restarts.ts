import type { ProcessControl } from '../../systems/parts.ts';
import { FailedStartError, InterruptedStartError } from '../../systems/running-system.ts';
import { forAll } from './each-member.ts';
import type { Evidence } from '../proofs/evidence.ts';
import { AbandonedStartError } from '../scheduling/giving-up.ts';

const OUTCOME_TEXTS = {
  ready: 'came back on its data',
  failed: 'did not start again',
  interrupted: 'was hit by another fault while it started',
  abandoned: 'was still starting when the run was interrupted',
} as const;

/**
 * Restarts members in parallel after a fault, and records the outcome of each restart. A member that does not become ready is a
 * finding about the system. The fault still counts as having had its effect.
 */
export class MemberRestarts {
  readonly #processes: ProcessControl;
  readonly #outcomes = new Map<string, keyof typeof OUTCOME_TEXTS>();
  readonly #returns = new Map<string, string | undefined>();

  constructor(processes: ProcessControl) {
    this.#processes = processes;
  }

  /**
   * Restarts the members. Rejects only if a member's program could not be run at all. A member that runs but does not become
   * ready causes no rejection.
   */
  start(members: readonly string[]): Promise<void> {
    return forAll(members, async (member) => {
      try {
        await this.#processes.restart(member);
        this.#outcomes.set(member, 'ready');
        this.#returns.set(member, this.#processes.seenOfReturn?.(member));
      } catch (error) {
        if (error instanceof FailedStartError) this.#outcomes.set(member, 'failed');
        else if (error instanceof InterruptedStartError) this.#outcomes.set(member, 'interrupted');
        else if (error instanceof AbandonedStartError) this.#outcomes.set(member, 'abandoned');
        else throw error;
      }
    });
  }

  isReady(member: string): boolean {
    return this.#outcomes.get(member) === 'ready';
  }

  /**
   * Returns evidence for each member that says whether it restarted. The evidence holds if the restart was seen to succeed or to
   * fail. It does not hold if the outcome is unknown.
   */
  evidence(members: readonly string[]): Evidence[] {
    return members.map((member) => {
      const outcome = this.#outcomes.get(member);
      const text = outcome === undefined ? 'did not come back' : (this.#returns.get(member) ?? OUTCOME_TEXTS[outcome]);
      return { holds: outcome !== undefined && outcome !== 'abandoned', text: `${member} ${text}` };
    });
  }
}
