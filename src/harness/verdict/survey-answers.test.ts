import { expect, test } from 'vitest';
import { exitOf } from '../report/text/verdict/exit.ts';
import { countedScenario } from './testing/counted-scenario.ts';

test.for([
  ['500', 99],
  ['timeout', 99],
  ['409', 0],
  ['CHECK_FAILED', 0],
] as const)('a route that fails with %s once the data has grown gives %i', ([failure, code]) => {
  const routes = [{ name: 'GET /orders' }, { name: 'GET /export', failed: { size: 10_000, failure } }];
  const scenarios = [{ ...countedScenario({ tries: [{ ok: 50 }] }), dataGrowth: { routes } }];
  const reason = expect.stringContaining('GET /export worked with less data, but all its requests failed at the size 10,000');
  expect(exitOf({ status: 'complete', microbenchmarks: [], scenarios })).toMatchObject({ code, reasons: code ? [reason] : [] });
});
