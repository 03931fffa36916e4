// Gives the calls of one connection their times, if responses come in the order of their requests. A server may send the responses
// of a batch together, and the link then cannot see which call took the time.

import { shortenStatement } from '../../../../telemetry/statement-names.ts';
import { BATCH } from '../../call-report.ts';
import { isCommit } from '../../protocols/transaction.ts';
import { type Batch, type CallLabel, createPendingCall, type PendingCall, RESOLUTION_MS } from '../../protocols/wire-protocol.ts';

/** Only this many calls of a batch are compared. */
const MAX_COMPARED = 1_000;
/** A batch is named after its statements if it has no more than these. */
const NAMED = { statements: 3, characters: 80 };

export class TurnTimes {
  /** The time up to which the connection's time has been given to calls. */
  lastEndMs: number;
  /** The calls of one name that still share the time until `untilMs`. */
  #sharing = { calls: 0, untilMs: 0 };

  constructor(openedMs: number) {
    this.lastEndMs = openedMs;
  }

  /** Ends a call's turn. Returns a call that stands for its batch, if the time belongs to several different statements. */
  end(call: PendingCall, nowMs: number, batch?: Batch): PendingCall | undefined {
    if (call.endMs !== undefined) {
      call.endMs += nowMs - Math.max(call.resumedMs ?? this.lastEndMs, this.lastEndMs);
      call.resumedMs = undefined;
      this.lastEndMs = nowMs;
      return undefined;
    }
    delayStart(call, this.lastEndMs);
    const whole = typeof batch === 'function' ? this.#divide(call, nowMs, batch) : undefined;
    if (whole !== undefined) delayStart(call, nowMs);
    const calls = this.#sharing.untilMs === nowMs && batch !== 'no-work' ? this.#sharing.calls-- : 1;
    const endMs = calls > 1 ? call.startMs + (nowMs - call.startMs) / calls : nowMs;
    call.endMs = this.lastEndMs = batch === 'no-work' ? call.startMs : endMs;
    return whole;
  }

  #divide(call: PendingCall, nowMs: number, listLater: () => Iterable<PendingCall>): PendingCall | undefined {
    if (nowMs - call.startMs < RESOLUTION_MS || (this.#sharing.untilMs === nowMs && this.#sharing.calls > 0)) return undefined;
    const names = new Set([call.label.name]);
    let calls = 1;
    for (const { label } of listLater()) {
      // A commit is the only control statement that can take long.
      if (label.role === 'control' && !isCommit(label)) continue;
      names.add(label.name);
      if (++calls === MAX_COMPARED) break;
    }
    if (names.size > 1) return { ...createPendingCall(labelBatch(call.label, names), 0, call.startMs), endMs: nowMs };
    this.#sharing = { calls, untilMs: nowMs };
    return undefined;
  }
}

function delayStart(call: PendingCall, startMs: number): void {
  if (call.startMs >= startMs) return;
  call.queuedMs += startMs - call.startMs;
  call.startMs = startMs;
}

function labelBatch({ protocol, trace }: CallLabel, names: ReadonlySet<string>): CallLabel {
  const shown = names.size > NAMED.statements ? [] : [...names].map((name) => shortenStatement(name, NAMED.characters)).sort();
  return { protocol, kind: 'statement', name: `${BATCH} ${shown.join('; ')}`.trim(), role: 'control', trace };
}
