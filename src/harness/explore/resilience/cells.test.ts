import { expect, test } from 'vitest';
import { testModel } from './testing/model.ts';

test.for([
  ['price', 3, 2_300, /^3\d\.\d% wait up to 2\.3s$/],
  ['orders', 3, 2_300, /^6\d\.\d% fail in 5\.00ms, 3\d\.\d% wait up to 2\.3s$/],
  ['price', 10, 2_300, /^ok$/],
  ['price', 3, 500, /^ok$/],
] as const)('the cell of %s, if one request in %d takes %d ms during a restart', async ([load, every, tookMs, text]) => {
  const { rows } = await testModel(['db:restart'], {
    respond: (request) =>
      request.load === load && request.isDuring && request.index % every === 0 && { tookMs, error: undefined },
  });
  expect(rows[0]?.cells.find(({ operation }) => operation === `GET /${load}`)?.text).toMatch(text);
});
