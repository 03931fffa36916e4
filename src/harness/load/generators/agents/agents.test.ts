import { expect, test } from 'vitest';
import { withCauses } from './agents.ts';

test('a failure gets the cause of its own agent, if there is one', async () => {
  const agent = (name: string, cause?: string) => ({ name, address: { endpoint: '', access: {}, whyGone: async () => cause } });
  const agents = [agent('a-1', 'the pod a-1 was deleted'), agent('a-10')];
  expect(await withCauses(['generator 1 (a-1) is gone', 'generator 2 (a-10) crashed'], agents)).toEqual([
    'generator 1 (a-1) is gone; the pod a-1 was deleted',
    'generator 2 (a-10) crashed',
  ]);
});
