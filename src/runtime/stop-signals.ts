// Listens for the signals that interrupt a command. A step that can save a result handles them itself. At all other times, the
// command's fallback does.

import type { Cancel, Clock } from './clock.ts';

type SignalHandler = (name: NodeJS.Signals) => void;

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

const handlers = new Set<SignalHandler>();
let fallback: SignalHandler | undefined;
let suspensions = 0;
let isListening = false;
let hasArrived = false;

/** Calls `handler` for each SIGINT, SIGTERM and SIGHUP. */
export function onStopSignal(handler: SignalHandler): Cancel {
  handlers.add(handler);
  updateListeners();
  return () => {
    handlers.delete(handler);
    updateListeners();
  };
}

/** Like `onStopSignal`, but only for signals that have no other handler. A process has one fallback. */
export function onUnhandledStopSignal(handler: SignalHandler): Cancel {
  fallback = handler;
  updateListeners();
  return () => {
    fallback = undefined;
    updateListeners();
  };
}

/** Whether a handler or the fallback has got a signal. */
export function wasInterrupted(): boolean {
  return hasArrived;
}

/**
 * Runs `work` without the fallback. No handler can run while the user's code blocks the thread, so only the signal's default
 * action can end an endless loop in it.
 */
export async function withoutFallback<T>(clock: Clock, work: () => Promise<T>): Promise<T> {
  if (fallback === undefined || handlers.size > 0) return work();
  // Node drops a pending signal with its last listener. It delivers signals between two rounds of immediate callbacks.
  for (let turn = 0; turn < 2; turn++) await new Promise<void>((resolve) => clock.scheduleImmediate(resolve));
  suspensions++;
  updateListeners();
  try {
    return await work();
  } finally {
    suspensions--;
    updateListeners();
  }
}

function dispatch(name: NodeJS.Signals): void {
  hasArrived = true;
  if (handlers.size === 0) fallback?.(name);
  for (const handler of handlers) handler(name);
}

function updateListeners(): void {
  const isNeeded = handlers.size > 0 || (fallback !== undefined && suspensions === 0);
  if (isNeeded === isListening) return;
  isListening = isNeeded;
  for (const name of STOP_SIGNALS) {
    if (isNeeded) process.on(name, dispatch);
    else process.off(name, dispatch);
  }
}
