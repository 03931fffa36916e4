import { expect, test } from 'vitest';
import { describeMissingApp } from './missing-app.ts';

const db = { image: 'postgis/postgis', ports: ['5433:5432'] };

test.each([
  ['a database', { db }, true],
  ['stores and their tools', { db, cache: { image: 'redis:7' }, admin: { image: 'adminer', ports: ['8080:8080'] } }, true],
  ['an application that is built', { db, api: { build: { context: '.' } } }, false],
  ['a ready-made application', { db, blog: { image: 'wordpress', ports: ['80:80'] } }, false],
  ['a store that speaks HTTP', { search: { image: 'elasticsearch', ports: ['9200:9200'] } }, false],
])('whether the application is missing from a file with %s', (_, services, isMissing) => {
  expect(describeMissingApp({ services })).toEqual(isMissing ? expect.stringContaining("--app 'npm start'") : undefined);
});
