// A driver for `run --once`, which writes each call and its reply into a transcript.

import type { NumberedAction } from '../action.ts';
import type { Driver, DriverContext } from '../driver.ts';
import { shownJson, type Transcript } from '../measures.ts';
import { connectGrpc } from './driver.ts';
import type { GrpcWorkload } from './inputs.ts';
import type { ValidGrpc } from './options.ts';

/**
 * Returns a driver that supports one call at a time.
 * @throws ScenarioError
 */
export async function connectShown(
  workload: ValidGrpc,
  context: DriverContext,
  own: GrpcWorkload | undefined,
  transcript: Transcript,
): Promise<Driver<NumberedAction>> {
  const { method, metadata } = workload;
  const request = own?.request ?? workload.request ?? {};
  let bodies: { sent?: string; received?: string } = {};
  const driver = await connectGrpc(workload, context, {
    kind: 'grpc',
    method,
    async request(given) {
      const made = typeof request === 'function' ? await request(given) : request;
      bodies.sent = shownJson(made);
      return made;
    },
    check(reply) {
      bodies.received = shownJson(reply);
      return own?.check?.(reply);
    },
  });
  return {
    async invoke(operation, signal, timeoutMs) {
      bodies = {};
      const startMs = context.clock.now();
      const answer = await driver.invoke(operation, signal, timeoutMs);
      transcript({
        line: method,
        sent: { headers: Object.entries(metadata), body: bodies.sent },
        status: answer.outcome === 'ok' ? 'OK' : answer.code,
        received: { headers: [], body: bodies.received },
        durationMs: context.clock.now() - startMs - (answer.pausedMs ?? 0),
      });
      return answer;
    },
    close: () => driver.close?.(),
  };
}
