// Follows writes from the wire to their counts. test/drivers/transactions.long.test.ts asks a real PostgreSQL for the right counts.

import { expect, test } from 'vitest';
import { sum } from '../../../runtime/sum.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { OpenStatement } from '../../links/recorder/call-recorder.ts';
import { CommitTracker } from '../../links/recorder/commit-tracker.ts';
import { describeSql } from '../../links/protocols/sql-traits.ts';
import { pg, type RoundTrip } from '../../links/protocols/testing/messages.ts';
import { play } from '../../links/protocols/testing/transcripts.ts';
import { postgresql } from '../../links/protocols/postgresql/postgresql.ts';
import { Ledger } from './ledger.ts';
import { ServiceRoles } from './service-roles.ts';

const { login, query, parse, bind, execute, sync, parsed, error, ready, message } = pg;
const W = 'INSERT INTO t VALUES (1)';
const FAIL = 'SELECT 1 / 0';
const run = (...texts: string[]): string => texts.map((text) => parse(text) + bind() + execute()).join('');
const tag = (text: string): string => message('C', `${text}\0`);
const ran = (...tags: string[]): string => tags.map((each) => parsed + tag(each)).join('');
const ONE = 'INSERT 0 1';
const ask = (text: string, tags: string[], state = 'I'): RoundTrip => [query(text), tags.map(tag).join('') + ready(state)];
const begun = [ask('BEGIN', ['BEGIN'], 'T'), ask(W, [ONE], 'T')];
const prepared = [...begun, ask("PREPARE TRANSACTION 'secret'", ['PREPARE TRANSACTION'])];

const CASES: [name: string, trips: RoundTrip[], committed: number][] = [
  ['a pipeline', [[run(W, W) + sync, ran(ONE, ONE) + ready()]], 2],
  ['a pipeline with an error', [[run(W, W, FAIL) + sync, ran(ONE, ONE) + error('22012') + ready()]], 0],
  ['a pipeline whose commit fails', [[run(W, W) + sync, ran(ONE, ONE) + error('23503') + ready()]], 0],
  ['a pipeline without its Sync', [[run(W), ran(ONE)]], 0],
  ['a pipeline with a COMMIT', [[run(W, 'COMMIT', W, FAIL) + sync, ran(ONE, 'COMMIT', ONE) + error('22012') + ready()]], 1],
  ['a pipeline with a late BEGIN', [[run(W, 'BEGIN') + sync, ran(ONE, 'BEGIN') + ready('T')], ask('ROLLBACK', ['ROLLBACK'])], 0],
  ['a query with a ROLLBACK', [ask(`BEGIN; ${W}; ROLLBACK`, ['BEGIN', ONE, 'ROLLBACK'])], 0],
  [
    'a query that fails after its COMMIT',
    [[query(`${W}; COMMIT; ${FAIL}`), tag(ONE) + tag('COMMIT') + error('22012') + ready()]],
    1,
  ],
  ['a query that writes after its ROLLBACK', [...begun, ask(`ROLLBACK; ${W}`, ['ROLLBACK', ONE])], 1],
  ['PREPARE TRANSACTION', prepared, 0],
  ['COMMIT PREPARED', [...prepared, ask("COMMIT PREPARED 'secret'", ['COMMIT PREPARED'])], 1],
  ['COMMIT PREPARED of another transaction', [...prepared, ask("COMMIT PREPARED 'other'", ['COMMIT PREPARED'])], 0],
  ['ROLLBACK PREPARED', [...prepared, ask("ROLLBACK PREPARED 'secret'", ['ROLLBACK PREPARED'])], 0],
];

test.for(CASES)('the ledger counts the committed writes of %s', ([, trips, committed]) => {
  const report = play([login, ...trips]);
  const ledger = new Ledger(new ServiceRoles((member) => member), 0);
  ledger.addReport(report, 0);
  const writes = ledger.accounts.filter(({ write }) => write !== undefined);
  expect(sum(writes, ({ rows }) => rows.total)).toBe(committed);
  expect(JSON.stringify(report)).not.toContain('secret');
});

test.for(CASES)('a fault can lose the reply to only the committed writes of %s', ([, trips, committed]) => {
  const tracker = new CommitTracker(new VirtualClock());
  const begin = tracker.begin.bind(tracker);
  tracker.begin = (label, requestBytes) => {
    const call = begin(label, requestBytes);
    tracker.follow(call, { traits: describeSql(label), record: {} } as OpenStatement);
    return call;
  };
  const decoder = postgresql.createDecoder(tracker);
  for (const [request, response] of [login, ...trips]) {
    decoder.fromCaller(Buffer.from(request, 'latin1'));
    decoder.fromMember(Buffer.from(response, 'latin1'));
  }
  expect(tracker.takeCommitted()).toHaveLength(committed);
});
