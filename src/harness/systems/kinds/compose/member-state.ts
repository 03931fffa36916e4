// The life cycle of a member of a compose file, as pure transitions.

/** Outcome of a member's first start. 'given-up': the member did not become ready, and the launch continued without it. */
type LaunchOutcome = 'ready' | 'given-up';

type Phase =
  /** The launch still waits for the member. */
  | { readonly phase: 'launching' }
  /** The member exited before it was ever ready, as a job does. The exit does not fail the run. */
  | { readonly phase: 'finished-at-launch' }
  /** The container runs, and the wait for readiness is over. */
  | { readonly phase: 'serving'; readonly launch: LaunchOutcome }
  /** The member is down after the launch, or is starting again. */
  | { readonly phase: 'recovering'; readonly launch: LaunchOutcome }
  /** The member exited after the launch without failing the run, and has not been started since. */
  | { readonly phase: 'finished'; readonly launch: LaunchOutcome };

export type MemberState = Phase & {
  /** Number of times that the member ended by itself without failing the run. */
  readonly excusedExits: number;
};

export const INITIAL_STATE: MemberState = { phase: 'launching', excusedExits: 0 };

/** Returns the outcome of the member's first start. Undefined until it has become ready, or the launch has given up on it. */
export function launchOutcome(state: MemberState): LaunchOutcome | undefined {
  return 'launch' in state ? state.launch : undefined;
}

export function isFinished({ phase }: MemberState): boolean {
  return phase === 'finished' || phase === 'finished-at-launch';
}

/** Returns the state of a member that is down or starting. */
export function becomeUnready(state: MemberState): MemberState {
  return 'launch' in state ? { ...state, phase: 'recovering' } : { ...state, phase: 'launching' };
}

/**
 * Returns the state of a member whose wait for readiness is over.
 * @param outcome the outcome of this start. Only the outcome of the member's first start is kept.
 */
export function becomeServing(state: MemberState, outcome: LaunchOutcome): MemberState {
  return { ...state, phase: 'serving', launch: launchOutcome(state) ?? outcome };
}

/** Returns the state after an exit that does not fail the run. */
export function becomeFinished(state: MemberState): MemberState {
  const excusedExits = state.excusedExits + 1;
  return 'launch' in state ? { ...state, phase: 'finished', excusedExits } : { phase: 'finished-at-launch', excusedExits };
}
