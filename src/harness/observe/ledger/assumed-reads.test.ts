import { expect, test } from 'vitest';
import { describeAssumedReads } from './assumed-reads.ts';

test.for([
  ['worker', 'POST /quote', 3, 1],
  ['worker', 'POST /quote', 2, 0],
  ['worker', 'POST /charges', 3, 0],
  ['worker', 'GET /quote', 3, 0],
  ['api', 'POST /quote', 3, 0],
])('%s calls %s %d times, which gives %d notes', ([from, name, total, length]) => {
  const accounts = [{ call: { from, to: 'bank', kind: 'call', protocol: 'http', name }, calls: { total } }];
  const notes = describeAssumedReads({ accounts, roles: { isWorker: (each) => each === 'worker' } }, (_, each) => each);
  expect(notes).toEqual(Array.from({ length }, () => expect.stringMatching(/^`worker` calls `POST \/quote`\. .*assumed/)));
});
