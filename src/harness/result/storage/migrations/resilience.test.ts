import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { storedResilienceSchema } from './resilience.ts';

const [PATH] = globSync(join(import.meta.dirname, '../../../../../releases/2b7adcc8/results/resilience/*/resilience.json'));
const TEXT = readFileSync(PATH, 'utf8');
const TODAY = { ...JSON.parse(TEXT), schemaVersion: 2 };

test("the column of a whole URL gets today's name in every row", () => {
  const stored = JSON.parse(TEXT.replaceAll('"GET /items"', '"GET http://shop/items"'));
  expect(stored.operations).toEqual(['GET http://shop/items']);
  expect(storedResilienceSchema.parse(stored)).toEqual(TODAY);
});

test('a matrix opens with former names', () => {
  const formerNames = [{ name: 'GET /items', formerName: 'GET http://shop/items' }];
  expect(storedResilienceSchema.parse({ ...JSON.parse(TEXT), formerNames })).toEqual(TODAY);
});
