// Joins the interceptor of a database to its decoder, the recorder and the faults. The decoder sees what the caller sees.

import type { DatabaseProtocol } from '../protocols/database-protocol.ts';
import type { Interceptor, InterceptorHost } from '../protocols/interceptor.ts';
import { expectReadable } from '../protocols/wire-protocol.ts';
import { type CallRecorder, markFault } from '../recorder/call-recorder.ts';
import { CommitTracker } from '../recorder/commit-tracker.ts';
import type { CallFaults } from './call-faults.ts';

/** The recorder and the faults of all connections from one caller to one member. */
export interface CallHooks {
  readonly recorder: CallRecorder;
  readonly faults: CallFaults;
}

export function interceptStatements(database: DatabaseProtocol, host: InterceptorHost & CallHooks): Interceptor {
  const { clock, recorder, faults, toMember, toCaller, greeting } = host;
  expectReadable(!toMember.isAhead);
  const [connection, tracker] = [faults.numberConnection(), new CommitTracker(clock)];
  const decoder = database.createDecoder(tracker);
  let [isChanged, isLost] = [false, false];
  recorder.noteProtocol('other', true);
  if (greeting.length > 0) decoder.fromMember(greeting);
  const interceptor = database.createInterceptor({
    clock,
    toMember,
    toCaller,
    greeting,
    decode(message) {
      const earlier = tracker.lastCall;
      recorder.addMessage(message);
      decoder.fromCaller(message);
      return tracker.lastCall === earlier ? undefined : tracker.lastCall;
    },
    execute(call, values) {
      const traits = database.describe(call.label);
      const effect = faults.findStatementEffect(traits, connection);
      tracker.follow(call, recorder.beginStatement(call.label, traits, values, connection, effect));
      isChanged ||= effect !== undefined;
      return effect;
    },
    decodeReplies(isSettled) {
      const replies = toCaller.take();
      if (replies.length === 0) return;
      // The replies pass even if the decoder throws.
      toCaller.insert(replies);
      decoder.fromMember(replies);
      const writes = isSettled ? tracker.takeCommitted() : [];
      const loss = isLost || writes.length === 0 ? undefined : faults.drawLostReply(writes.map(({ record }) => record.name));
      if (loss !== undefined) {
        isLost = true;
        toCaller.take();
        host.loseResponse(loss);
      }
      if (isLost) for (const write of writes) markFault(write, 'lost');
    },
  });
  return {
    fromCaller: (bytes) => interceptor.fromCaller(bytes),
    fromMember: (bytes) => interceptor.fromMember(bytes),
    // The responses to a changed request would reach the caller as they are.
    onUnreadable: () => (isChanged || isLost ? host.hangUp('abort') : undefined),
  };
}
