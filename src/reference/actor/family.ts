import type { Failure } from './supervision.ts';

export type StopMode = 'drain' | 'now';

/** An actor as its parent and its children see it. */
export interface Kin {
  readonly id: string;
  /** Whether its failure was escalated and the parent has not decided. */
  readonly suspended: boolean;
  stop(mode: StopMode): Promise<void>;
  /** Continues after an escalated failure. */
  resume(): void;
  /** Decides about a failure of `child`, which is suspended until then. */
  takeEscalation(child: Kin, failure: Failure): void;
  adopt(child: Kin): void;
  disown(child: Kin): void;
}

export interface Escalation {
  readonly child: Kin;
  readonly failure: Failure;
}

export class Family {
  // Created when needed, because most actors have no children.
  #children: Set<Kin> | undefined;
  #escalations: Escalation[] | undefined;

  get size(): number {
    return this.#children === undefined ? 0 : this.#children.size;
  }

  get hasEscalation(): boolean {
    return this.#escalations !== undefined;
  }

  add(child: Kin): void {
    this.#children ??= new Set();
    this.#children.add(child);
  }

  remove(child: Kin): void {
    this.#children?.delete(child);
  }

  escalate(escalation: Escalation): void {
    (this.#escalations ??= []).push(escalation);
  }

  /** Removes and returns the oldest escalation that still needs a decision. */
  takeEscalation(): Escalation | undefined {
    const waiting = this.#escalations?.filter(({ child }) => child.suspended) ?? [];
    const [oldest, ...others] = waiting;
    this.#escalations = others.length > 0 ? others : undefined;
    return oldest;
  }

  async stop(mode: StopMode): Promise<void> {
    await Promise.all([...(this.#children ?? [])].map((child) => child.stop(mode)));
  }
}
