import { expect, test } from 'vitest';
import { routeLines } from './call-lines.ts';

test('marks only the statements that are missing from the count of their route', () => {
  const once = { min: 1, median: 1, max: 1 };
  const call = { from: 'api', to: 'db', protocol: 'postgresql', kind: 'statement', calls: once } as const;
  const byName = [
    { ...call, name: 'BEGIN', role: 'control' },
    { ...call, name: 'SELECT id FROM posts' },
  ] as const;
  expect(routeLines([{ load: 'main', name: 'GET /posts', requests: 1, calls: once, byName: [...byName] }], [])).toEqual([
    '1 call during GET /posts',
    '     1 × api → db  BEGIN  (not counted)',
    '     1 × api → db  SELECT id FROM posts',
  ]);
});
