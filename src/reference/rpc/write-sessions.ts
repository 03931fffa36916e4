// The client's part of exactly-once writes (Raft dissertation, 6.3). Each write names the session's
// oldest unanswered one, so that the cluster knows what it may forget.

import { randomUUID } from 'node:crypto';

/** Stays below the number of writes that the cluster remembers for a session. */
const WINDOW = 1_000;

/** A write's place in its session, shared by all its attempts. */
export class WriteTicket {
  readonly clientId: string;
  readonly sequence: number;
  readonly #session: WriteSession;
  readonly #usable: Set<WriteSession>;

  constructor(session: WriteSession, usable: Set<WriteSession>) {
    this.#session = session;
    this.#usable = usable;
    this.clientId = session.clientId;
    this.sequence = session.next++;
    session.pending.add(this.sequence);
  }

  /** Read it at each attempt, because it advances when earlier writes end. */
  get oldestPending(): number {
    return this.#session.oldestPending;
  }

  /** Call when the cluster has answered, so it knows the session. */
  acknowledge(): void {
    this.#session.established = true;
  }

  /** Call when the cluster has forgotten the session. Later writes get another one. */
  expire(): void {
    this.#usable.delete(this.#session);
  }

  /** Call when the caller has its answer or gives up. */
  end(): void {
    this.#session.pending.delete(this.sequence);
  }
}

class WriteSession {
  readonly clientId: string;
  readonly pending = new Set<number>();
  next = 1;
  #oldest = 1;
  /**
   * Whether the cluster knows the session. Until then no write may be declared answered. Otherwise,
   * if the first write never reached the log, the second would seem to belong to a forgotten
   * session.
   */
  established = false;

  constructor(clientId: string) {
    this.clientId = clientId;
  }

  get oldestPending(): number {
    if (!this.established) return 1;
    while (this.#oldest < this.next && !this.pending.has(this.#oldest)) this.#oldest++;
    return this.#oldest;
  }

  get hasRoom(): boolean {
    return this.next - this.oldestPending < WINDOW;
  }
}

/** Opens another session when all have too many writes since their oldest unanswered one. */
export class WriteSessions {
  readonly #sessions = new Set<WriteSession>();
  readonly #newClientId: () => string;

  /** @param newClientId makes an id that no other session has. Default: a random UUID. */
  constructor(newClientId: () => string = randomUUID) {
    this.#newClientId = newClientId;
  }

  begin(): WriteTicket {
    return new WriteTicket(this.#withRoom(), this.#sessions);
  }

  #withRoom(): WriteSession {
    for (const session of this.#sessions) if (session.hasRoom) return session;
    const session = new WriteSession(this.#newClientId());
    this.#sessions.add(session);
    return session;
  }
}
