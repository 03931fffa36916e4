import { expect, test } from 'vitest';
import { TO_DB } from '../../observe/calls/testing/builders.ts';
import { ASKED } from '../subjects/scenarios/testing/counted.ts';
import { findLimit } from './count-limits.ts';

test.for([
  ['repeated statements', 'GET /a queries', '900%', 0, 10],
  ['repeated calls', 'GET /a repeated calls', '0%', 5, 5],
  ['statements', 'GET /a queries', '900%', 0, 0],
  ['round trips', 'GET /a round trips to *', '10%', 10, 11],
  ['rows', 'GET /a *', '10%', 10, 110],
])('the limit of %s with the entry %s of %s, for %i in BASE', ([quantity, benchmark, change, base, limit]) => {
  expect(findLimit(ASKED, { quantity, link: TO_DB }, { scenario: 'shop', thresholds: [{ benchmark, change }] })(base)).toBe(
    limit,
  );
});
