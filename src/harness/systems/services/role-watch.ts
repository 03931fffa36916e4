// Finds the leader of a service, by polling the service's own `role` function.

import { inspect } from 'node:util';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { safeLine } from '../../../runtime/plain-text.ts';
import { repeatUntilAborted } from '../../../runtime/wait.ts';
import type { RoleAnswers } from '../parts.ts';
import type { SystemEvent } from '../running-system.ts';

type RoleEvent = Extract<SystemEvent, { type: 'role' }>;
type Role = 'leader' | 'follower';
type Answer = { readonly kind: 'returned'; readonly value: unknown } | { readonly kind: 'threw'; readonly error: unknown };

/** A function `role` for messages, which users can adapt. */
export const ROLE_EXAMPLE =
  "role: async ({ endpoint }) => ((await (await fetch(`http://${endpoint}/status`)).json()).isLeader ? 'leader' : 'follower')";
const MAX_ANSWER_LENGTH = 200;

export interface RoleWatchOptions {
  /** The `role` function of each member. Errors and other results change no role, and `describe` reports them. */
  readonly roles: ReadonlyMap<string, () => Promise<Role | undefined>>;
  /** A member that is down has no role, whatever its function would say. */
  readonly isUp: (member: string) => boolean;
  readonly clock: Clock;
  readonly onEvent: (event: RoleEvent) => void;
}

/** Polling interval. A measured election may appear up to this much longer than it was. */
const ASK_EVERY_MS = 100;

/**
 * Polls each member's `role` function until `stop` is called. Each new leader gets a new term, because most systems report no
 * terms.
 */
export class RoleWatch {
  readonly #options: RoleWatchOptions;
  readonly #stop = new AbortController();
  readonly #last = new Map<string, Role>();
  /** The last answer of each member since its start. */
  readonly #answers = new Map<string, Answer>();
  /** Members that have ended since they were last asked. */
  readonly #ended = new Set<string>();
  #term = 0;

  constructor(options: RoleWatchOptions) {
    this.#options = options;
    for (const [member, ask] of options.roles) void this.#ask(member, ask);
  }

  stop(): void {
    this.#stop.abort(new Error("the members' roles are no longer polled, because the system is being stopped"));
  }

  /** Call this when a member has ended, so that its next role is reported. */
  forget(member: string): void {
    this.#last.delete(member);
    this.#answers.delete(member);
    this.#ended.add(member);
  }

  /** Describes the last answers of the wanted members that are up. Undefined if there is no such member. */
  describe(isWanted: (member: string) => boolean): RoleAnswers | undefined {
    const members = [...this.#options.roles.keys()].filter((member) => isWanted(member) && this.#options.isUp(member));
    if (members.length === 0) return undefined;
    const byAnswer = Map.groupBy(members, (member) => describeAnswer(this.#answers.get(member)));
    const said = [...byAnswer].map(([answer, own]) => `for ${own.join(', ')} it ${answer}`).join('; ');
    const answers = members.map((member) => this.#answers.get(member));
    const isUnderstood = answers.every((answer) => answer?.kind === 'returned' && isRole(answer.value));
    const advice = isUnderstood ? '' : `. It must return 'leader' or 'follower', as in ${ROLE_EXAMPLE}`;
    return { text: `the function \`role\` names no leader: ${said}${advice}`, hasWrongValue: answers.some(isWrongValue) };
  }

  async #ask(member: string, ask: () => Promise<Role | undefined>): Promise<void> {
    const { signal } = this.#stop;
    await repeatUntilAborted(this.#options.clock, ASK_EVERY_MS, signal, async () => {
      this.#ended.delete(member);
      if (!this.#options.isUp(member)) return;
      const answer = await ask().then(
        (value): Answer => ({ kind: 'returned', value }),
        (error: unknown): Answer => ({ kind: 'threw', error }),
      );
      // The member or the system may have stopped before `role` returned.
      if (signal.aborted || this.#ended.has(member)) return;
      this.#answers.set(member, answer);
      if (answer.kind === 'returned' && isRole(answer.value)) this.#hear(member, answer.value);
    });
  }

  #hear(member: string, role: Role): void {
    if (this.#last.get(member) === role) return;
    this.#last.set(member, role);
    if (role === 'leader') this.#term++;
    this.#options.onEvent({ type: 'role', member, wallMs: this.#options.clock.wallTime(), role, term: this.#term });
  }
}

function isRole(value: unknown): value is Role {
  return value === 'leader' || value === 'follower';
}

/** A function may return undefined while it does not know the role. */
function isWrongValue(answer: Answer | undefined): boolean {
  return answer?.kind === 'returned' && !isRole(answer.value) && (answer.value ?? null) !== null;
}

function describeAnswer(answer: Answer | undefined): string {
  if (answer === undefined) return 'has not returned yet';
  if (answer.kind === 'threw') return `threw "${safeLine(errorMessage(answer.error), MAX_ANSWER_LENGTH)}"`;
  return `returned ${safeLine(inspect(answer.value, { depth: 0, breakLength: Infinity }), MAX_ANSWER_LENGTH)}`;
}
