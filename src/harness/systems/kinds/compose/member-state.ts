// The life cycle of a member of a compose file, as pure transitions.

type Phase =
  /** The launch still waits for the member. */
  | { readonly phase: 'launching' }
  /** The member exited before it was ever ready, as a job does. The exit does not fail the run. */
  | { readonly phase: 'finished-at-launch' }
  /** The container runs, and the wait for readiness is over. */
  | { readonly phase: 'serving' }
  /** The member is down after the launch, or is starting again. */
  | { readonly phase: 'recovering' }
  /** The member exited after the launch without failing the run, and has not been started since. */
  | { readonly phase: 'finished' };

export type MemberState = Phase & {
  /** Number of times that the member ended by itself without failing the run. */
  readonly excusedExits: number;
};

export const INITIAL_STATE: MemberState = { phase: 'launching', excusedExits: 0 };

/** Whether the member has been ready at least once. */
export function isLaunched({ phase }: MemberState): boolean {
  return phase !== 'launching' && phase !== 'finished-at-launch';
}

export function isFinished({ phase }: MemberState): boolean {
  return phase === 'finished' || phase === 'finished-at-launch';
}

/** Returns the state of a member that is down or starting. */
export function becomeUnready(state: MemberState): MemberState {
  return { ...state, phase: isLaunched(state) ? 'recovering' : 'launching' };
}

/** Returns the state of a member that has become ready. */
export function becomeServing(state: MemberState): MemberState {
  return { ...state, phase: 'serving' };
}

/** Returns the state after an exit that does not fail the run. */
export function becomeFinished(state: MemberState): MemberState {
  return { phase: isLaunched(state) ? 'finished' : 'finished-at-launch', excusedExits: state.excusedExits + 1 };
}
