import { expect, test } from 'vitest';
import { findSlowerFunctions } from './slower-functions.ts';

const profile = (service, folder, shares) => ({
  service,
  busyMs: 100,
  ownFunctions: Object.entries(shares).map(([name, share]) => ({
    name,
    share,
    file: name === 'native' ? undefined : `${folder}/a.js`,
  })),
});

test('a function is slower if its time for each request grew by half, and by a tenth of all', () => {
  const base = {
    requests: [],
    statistics: [
      { phase: 'warmup', count: 9 },
      { phase: 'baseline', count: 1 },
    ],
    profiles: [profile('api', 'base', { merge: 0.1, render: 0.3 })],
  };
  const head = {
    requests: [{ count: 7, inWarmUp: 5 }],
    profiles: [
      profile('api', 'head', { merge: 0.5, render: 0.88, small: 0.1, native: 0.25 }),
      profile('db', 'head', { scan: 0.5 }),
    ],
  };
  const common = { kind: 'function', service: 'api', unit: 'ms' };
  expect(findSlowerFunctions(base, head)).toEqual([
    { ...common, name: 'merge head/a.js', base: 10, head: 25, code: { name: 'merge', file: 'head/a.js' } },
    { ...common, name: 'native', base: 0, head: 12.5, code: { name: 'native' } },
  ]);
});
