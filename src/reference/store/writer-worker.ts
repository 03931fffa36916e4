// The thread that owns the writing connection. Messages are batches of encoded entries or outcomes.

import { parentPort, workerData } from 'node:worker_threads';
import { known } from '../../runtime/assert.ts';
import { systemClock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { Applied, AppliedEntry } from './applied.ts';
import { ByteReader } from './bytes.ts';
import { SqlConnection } from './connection.ts';
import { digestInSteps } from './digest.ts';
import { encodeOutcomes } from './outcome.ts';
import { StateMachine } from './state-machine.ts';

export type WriterRequest =
  | { readonly type: 'apply'; readonly batch: Uint8Array; readonly mayDelayCommit: boolean }
  | { readonly type: 'digest' | 'background-digest' }
  | { readonly type: 'commit' | 'close' };

/** Answers come in the order of the requests, except for background digests. */
export type WriterAnswer =
  | { readonly type: 'ready'; readonly applied: Applied }
  | { readonly type: 'applied'; readonly applied: Applied; readonly isCommitted: boolean; readonly outcomes: Uint8Array }
  | { readonly type: 'committed' }
  | { readonly type: 'digest' | 'background-digest'; readonly digest: string }
  | { readonly type: 'closed' }
  | { readonly type: 'failed'; readonly message: string };

const { path, forgetsWrites } = workerData as { path: string; forgetsWrites: boolean };
const port = known(parentPort, 'writer-worker.ts runs in a worker thread');

/** A step takes about a millisecond, so a digest takes a fifth of one core. */
const PAUSE_MS = 4;

/** Hashes the database as it is now, while further batches are applied. */
function beginDigest(): void {
  const connection = new SqlConnection(path, { readOnly: true });
  connection.database.exec('BEGIN');
  connection.internal('SELECT count(*) FROM sqlite_master').get();
  const steps = digestInSteps(connection);
  const go = () =>
    attempt(() => {
      const step = steps.next();
      if (step.done !== true) {
        systemClock.scheduleBackground(PAUSE_MS, go);
        return undefined;
      }
      connection.close();
      return { type: 'background-digest', digest: step.value };
    });
  go();
}

function serve(machine: StateMachine, request: WriterRequest): WriterAnswer | undefined {
  switch (request.type) {
    case 'apply': {
      const outcomes = encodeOutcomes(machine.apply(readBatch(request.batch), request.mayDelayCommit));
      const { applied, committedIndex } = machine;
      return { type: 'applied', applied, isCommitted: committedIndex === applied.index, outcomes };
    }
    case 'commit':
      machine.commit();
      return { type: 'committed' };
    case 'digest':
      return { type: 'digest', digest: machine.digest() };
    case 'background-digest':
      machine.commit();
      beginDigest();
      return undefined;
    case 'close':
      machine.commit();
      machine.close();
      port.close();
      return { type: 'closed' };
  }
}

function readBatch(bytes: Uint8Array): AppliedEntry[] {
  const reader = new ByteReader(bytes);
  const entries = reader.list(() => ({
    index: reader.varint(),
    term: reader.varint(),
    awaited: reader.byte() === 1,
    data: reader.blob(),
  }));
  reader.end();
  return entries;
}

function post(answer: WriterAnswer): void {
  port.postMessage(answer, answer.type === 'applied' ? [answer.outcomes.buffer as ArrayBuffer] : []);
}

function attempt(work: () => WriterAnswer | undefined): void {
  try {
    const answer = work();
    if (answer !== undefined) post(answer);
  } catch (error) {
    post({ type: 'failed', message: errorMessage(error) });
  }
}

attempt(() => {
  const machine = new StateMachine({ path, forgetsWrites });
  port.on('message', (request: WriterRequest) => attempt(() => serve(machine, request)));
  return { type: 'ready', applied: machine.applied };
});
