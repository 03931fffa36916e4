import { expect, test } from 'vitest';
import { MadeTraffic } from '../testing/made-traffic.ts';

const REDIS = { to: 'cache', protocol: 'redis' };

test.each([
  ['(batch) EVAL 70f4edb3; GET ?', true],
  ['(batch) GET ?; KEYS ?', true],
  ['(batch) GET ?; INCR ?', false],
])('%s blocks Redis: %s', (name, isBlocking) => {
  const traffic = new MadeTraffic().requests('GET /orders', 100, (work) => work.call(name, 300, { ...REDIS, role: 'control' }));
  expect(traffic.diagnose().diagnosis?.findings.some(({ kind }) => kind === 'blocking-command')).toBe(isBlocking);
});
