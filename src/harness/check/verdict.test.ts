import { expect, test } from 'vitest';
import { pairOperations } from './operation.ts';
import { transcript } from './testing/transcript.ts';
import { culpritOf } from './verdict.ts';

test('the culprit is the operation that began last, and a read-all only if there is no other', async () => {
  const operations = await pairOperations(transcript('0 invoke add 1\n0 ok\n0 invoke add 2\n0 ok\n1 invoke read-all\n1 ok []'));
  expect(culpritOf(operations)).toMatchObject({ f: 'add', input: 2 });
  expect(culpritOf(operations.slice(2))).toMatchObject({ f: 'read-all' });
});
