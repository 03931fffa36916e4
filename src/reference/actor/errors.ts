import { errorMessage } from '../../runtime/error-message.ts';

export abstract class ActorError extends Error {
  abstract readonly code: string;
  /** Whether a handler may have acted on the message. If false, sending it again is safe. */
  abstract readonly maybeApplied: boolean;
  /** The actor that the message was sent to. */
  readonly actorId: string;

  constructor(actorId: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
    this.actorId = actorId;
  }
}

/** The mailbox was full, and its policy is not to wait. */
export class MailboxFullError extends ActorError {
  readonly code = 'mailbox-full';
  readonly maybeApplied = false;
  readonly capacity: number;

  constructor(actorId: string, capacity: number) {
    super(actorId, `the mailbox of actor '${actorId}' is full (${capacity} messages)`);
    this.capacity = capacity;
  }
}

/** The actor was stopped before it reached the message. */
export class ActorStoppedError extends ActorError {
  readonly code = 'actor-stopped';
  readonly maybeApplied = false;

  constructor(actorId: string) {
    super(actorId, `actor '${actorId}' is stopped or about to stop; the message was not handled`);
  }
}

/** No reply came in time. If the handler had not begun by then, it never will. */
export class AskTimeoutError extends ActorError {
  readonly code = 'ask-timeout';
  readonly maybeApplied: boolean;
  readonly timeoutMs: number;

  constructor(actorId: string, timeoutMs: number, begun: boolean) {
    super(
      actorId,
      `actor '${actorId}' did not reply within ${timeoutMs} ms; its handler ${begun ? 'had begun' : 'had not begun and will not'}`,
    );
    this.timeoutMs = timeoutMs;
    this.maybeApplied = begun;
  }
}

/** The handler threw `cause` before it replied. */
export class AskFailedError extends ActorError {
  readonly code = 'ask-failed';
  readonly maybeApplied = true;

  constructor(actorId: string, cause: unknown) {
    super(actorId, `actor '${actorId}' failed before it replied: ${errorMessage(cause)}`, {
      cause,
    });
  }
}

/** An actor with this id has not finished stopping. Nothing was spawned. */
export class DuplicateActorError extends ActorError {
  readonly code = 'duplicate-actor';
  readonly maybeApplied = false;

  constructor(actorId: string) {
    super(actorId, `there is already an actor with id '${actorId}'`);
  }
}

/** The system is shutting down. Nothing was spawned. */
export class SystemShutDownError extends ActorError {
  readonly code = 'system-shut-down';
  readonly maybeApplied = false;

  constructor(systemName: string, actorId: string) {
    super(actorId, `actor system '${systemName}' is shutting down and spawns no more actors`);
  }
}

/** The error of a 'failed' event: a stop or restart no longer waits for a handler or hook, which may still be running. */
export class StopTimeoutError extends ActorError {
  override readonly name = 'StopTimeoutError';
  readonly code = 'stop-timeout';
  readonly maybeApplied = true;

  constructor(actorId: string, callback: string, timeoutMs: number) {
    super(
      actorId,
      `actor '${actorId}': ${callback}() did not end within ${timeoutMs} ms of its stop. Make it end, or raise supervision.stopTimeoutMs`,
    );
  }
}
