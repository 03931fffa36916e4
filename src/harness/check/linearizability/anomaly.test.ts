import { expect, test } from 'vitest';
import { checkLinearizability } from './linearizability.ts';
import { pairOperations } from '../operation.ts';
import { registerModel } from '../models/register.ts';
import { transcript } from '../testing/transcript.ts';

async function reasonOf(text: string): Promise<string | undefined> {
  const result = await checkLinearizability(await pairOperations(transcript(text)), { model: registerModel() });
  expect(result.verdict).toBe('violated');
  return result.verdict === 'violated' ? result.reason : undefined;
}

const write = (value: number) => `
  0 invoke write ${value} @k
  0 ok`;
const read = (value: number | 'null') => `
  1 invoke read @k
  1 ok ${value}`;

const MISSED = 'on key "k": read -> 1 began after write 2 had been acknowledged';

test.each([
  ['seen later', write(1) + write(2) + read(1) + read(2), `a stale read ${MISSED}`],
  ['seen before, and not after', write(1) + write(2) + read(2) + read(1), `a lost write or a stale read ${MISSED}`],
  ['never seen, and the old value twice', write(1) + write(2) + read(1) + read(1), `a lost write or a stale read ${MISSED}`],
  ['never seen, and the old value once', write(1) + write(2) + read(1), `a lost write or a stale read ${MISSED}`],
  [
    'nothing there any more',
    write(1) + read(1) + read('null'),
    'a lost write or a stale read on key "k": read -> nil began after write 1 had been acknowledged',
  ],
  ['a value from nowhere', write(1) + read(7), 'a value that was never written on key "k": read -> 7'],
])('%s', async (_, history, reason) => expect(await reasonOf(history)).toBe(reason));
