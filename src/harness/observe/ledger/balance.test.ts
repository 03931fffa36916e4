import { expect, test } from 'vitest';
import { ticks } from '../calls/testing/builders.ts';
import { balanceEffects } from './balance.ts';
import { causeOf, effectOf, makeLedger, writesAt } from './testing/timed-ledger.ts';

const writes = (count, more) => writesAt(ticks(count, 50, 100), more);
const POST = { protocol: 'http', kind: 'call', name: 'POST /mails' };
const UPDATE = { name: 'UPDATE orders SET sent = ?' };
const LATE = { name: 'INSERT INTO receipts (late) VALUES (?)' };
const closed = { error: 'closed' };
const empty = { affectedRows: 0 };
const repeated = { committed: 13, added: 13, repeats: 2 };

test.for([
  ['no write', [], {}, { done: 0, missing: 10, repeats: 'harmless' }],
  ['only failures', writes(2, { error: '1' }), {}, { done: 0, missing: 10, failed: 2 }],
  [
    'lost responses, of which one was committed',
    [...writes(5), ...writes(3, closed)],
    { recorded: { committed: 6, added: 6 } },
    { done: 6, unsure: 2, missing: 2 },
  ],
  [
    'more empty writes than lost responses',
    [...writes(5), ...writes(1, closed), ...writes(3, empty)],
    {},
    { done: 6, unsure: 2, missing: 2, repeats: 'absorbed' },
  ],
  [
    'batches and a lost response',
    [...writes(2, { affectedRows: 2 }), ...writes(1, closed), ...writes(1, empty)],
    {},
    { done: 6, unsure: 4, repeats: 'absorbed' },
  ],
  [
    'batches and an empty write',
    [...writes(2, { affectedRows: 2 }), ...writes(1, empty)],
    {},
    { done: 4, unsure: 2, missing: 4, repeats: 'absorbed' },
  ],
  ['calls of the usual size', writes(5, { ...POST, requestBytes: 150 }), {}, { done: 5, missing: 5 }],
  ['larger calls', writes(5, { ...POST, requestBytes: 151 }), {}, { done: 5, unsure: 5 }],
  ['harmless repeats', writes(13, UPDATE), {}, { done: 13, repeats: 'harmless' }],
  ['too many rows', [...writes(13), ...writes(1, empty)], {}, { done: 13, twice: 3 }],
  ['approximate counts', writes(13), { isApproximate: true }, { done: 13 }],
  [
    'repeated values',
    [...writes(14, POST), ...writes(1, { ...POST, error: '409' })],
    { recorded: { ...repeated, added: 14 }, effect: { isDistinct: true } },
    { done: 14, twice: 2, surplus: 2 },
  ],
  ['values that always repeat', writes(13, POST), { recorded: repeated }, { done: 13, surplus: 3 }],
  ['no record of values', writes(13, POST), { effect: { isDistinct: true } }, { done: 13, surplus: 3 }],
  ['a record of batches', writes(6, { affectedRows: 2 }), { recorded: { committed: 6, added: 6 } }, { done: 12, twice: 2 }],
  [
    'a failed request with two writes',
    writes(23),
    { failed: 1, effect: { causes: [causeOf('POST /a', 2), causeOf('POST /never')] } },
    { expected: 20, done: 23, twice: 1 },
  ],
  [
    'effects of other jobs',
    writes(13),
    { others: [effectOf({ from: 'mailer' }), effectOf(LATE, { causes: [causeOf('POST /b')] })] },
    { done: 13, twice: 3 },
  ],
  [
    'a write of the same jobs that did not repeat',
    writes(13),
    {
      effect: { causes: ['POST /a', 'POST /b'].map((name) => causeOf(name)) },
      others: [effectOf(LATE, { causes: ['POST /a', 'POST /c'].map((name) => causeOf(name)) })],
    },
    { done: 13, surplus: 3 },
  ],
  [
    'unrelated writes',
    [...writes(8), ...[UPDATE, { to: 'archive' }, { from: 'api' }, LATE].flatMap((more) => writes(1, more))],
    { others: [effectOf(LATE)] },
    { done: 8, missing: 2 },
  ],
  ['a companion', [...writes(8), ...writes(6, LATE)], {}, { done: 8, missing: 2 }],
  ['a rarer form', [...writes(8), ...writes(5, LATE)], {}, { done: 8, unsure: 2 }],
  ['a form that may fill the gap', [...writes(7), ...writes(5, LATE)], {}, { done: 7, unsure: 3 }],
] as const)(
  'ten requests with %s',
  ([, calls, { recorded, effect, others = [], isApproximate = false, failed = 0 }, expected]) => {
    const ledger = Object.assign(makeLedger({ 'POST /a': ticks(10, 0, 100) }, calls), { isApproximate });
    ledger.routes[0].failed = failed;
    expect(balanceEffects([effectOf(calls[0], effect), ...others], ledger, () => recorded)[0]).toMatchObject({
      expected: 10,
      missing: 0,
      unsure: 0,
      twice: 0,
      surplus: 0,
      failed: 0,
      repeats: 'harmful',
      ...expected,
    });
  },
);
