import { expect, test } from 'vitest';
import { TO_DB } from '../../observe/calls/testing/builders.ts';
import { describeCause, listGrowthFindings } from './growth-findings.ts';

const grows = (quantity, last, shape = 'linear') => ({ quantity, values: [1, 2, last], shape });
const cpu = (service, lastMs, shape) => ({ ...grows('CPU time', lastMs, shape), service });
const FLAT = grows('response bytes', 2, 'flat');
const BYTES = grows('response bytes', 900);
const causes = ['queries', 'rows', 'time'].map((of) => ({ of, ...TO_DB, name: `${of}Query` }));
const find = (series, { size = 1_000, ...more } = {}) =>
  listGrowthFindings({ sizes: [10, 100, size], routes: [{ load: 'web', name: 'GET /a', series, tables: [], causes, ...more }] });
const PLACE = {
  link: { to: 'growth', member: 'GET /a' },
  load: 'web',
  routes: [{ load: 'web', name: 'GET /a' }],
  pass: 'survey',
};

test('a failure comes before a loop, and both say where they are', () => {
  expect(find([grows('queries', 20)], { tables: ['a', 'b'], failed: { size: 5_000, failure: '500' } })).toStrictEqual([
    {
      ...PLACE,
      kind: 'fails-with-data',
      headline: 'Failure with more data in GET /a: at size 5,000',
      sentence: '`GET /a` worked with less data, but then every request failed with `500`.',
      evidence: ['Look for a timeout or a limit in the service, or for a check of the load that expects little data.'],
    },
    {
      ...PLACE,
      kind: 'query-per-row',
      service: 'api',
      headline: 'A query for each row in GET /a: 20 queries at size 1,000',
      sentence: 'The number of queries of `GET /a` grows with `a` and `b`, because `api` repeats `queriesQuery`.',
      evidence: ['Measured queries: 1 at size 10, 2 at size 100, 20 at size 1,000.', 'Fetch all rows with one query.'],
      remedy: 'Fetch all rows with one query.',
    },
  ]);
});

const KEEPS = 'The response of `GET /a` keeps its size, but';
const LIST = 'The response of `GET /a` grows with the data, up to the largest size';
test.for([
  [[grows('queries', 19)], {}, undefined],
  [
    [grows('queries', 19), grows('rows', 950), FLAT],
    { causes: [], tables: ['a', 'b', 'c'] },
    'The number of queries of `GET /a` grows with the data.',
  ],
  [[BYTES], { size: 200 }, undefined],
  [[BYTES, grows('rows', 200)], {}, undefined],
  [[BYTES], { size: 201, causes: [] }, `${LIST}.`],
  [[BYTES, grows('rows', 201)], {}, `${LIST}. Its rows come from \`rowsQuery\`.`],
  [[FLAT, grows('rows', 200)], {}, undefined],
  [[grows('rows', 201)], {}, undefined],
  [[FLAT, grows('rows', 201)], {}, `${KEEPS} it fetches ever more rows with \`rowsQuery\`.`],
  [[FLAT, grows('rows', 201)], { causes: [] }, `${KEEPS} it fetches ever more rows.`],
  [
    [FLAT, cpu('db', 9)],
    { tables: ['a'] },
    `${KEEPS} the CPU time of \`db\` grows with \`a\`: \`timeQuery\` has gained the most time.`,
  ],
  ...[[FLAT], []].map((bytes) => [
    [...bytes, cpu('api', 90, 'superlinear')],
    {},
    'The CPU time of `GET /a` grows faster than the data, and faster than its response.',
  ]),
  [[grows('response bytes', 900, 'superlinear'), cpu('api', 90, 'superlinear')], { size: 200 }, undefined],
])('the sentence for the series %j and %j', ([series, more, sentence]) => {
  expect(find(series, more).map((each) => each.sentence)).toEqual(sentence === undefined ? [] : [sentence]);
});

test.for([
  ['db', 5, causes, 'Look for a missing index, or for a count of all rows.', undefined],
  ['api', 4, [], 'Look for a loop over all items.', true],
])('a scan in %s of %i ms', ([service, ms, known, advice, minor]) => {
  const [finding] = find([FLAT, cpu(service, ms)], { causes: known });
  expect([finding.service, finding.evidence[1], finding.minor]).toEqual([service, advice, minor]);
});

test.for([
  [cpu('api', 9), 0.3, ': 30% of it is in `merge`'],
  [cpu('api', 9), 0.29, ''],
  [cpu('db', 9), 1, ': `timeQuery` has gained the most time'],
  [grows('queries', 9), 1, ': `queriesQuery` has gained the most repeats'],
  [BYTES, 1, ': `rowsQuery` has gained the most rows'],
])('the cause of %j beside a function with the share %d', ([series, share, clause]) => {
  expect(describeCause({ causes, hottest: { service: 'api', name: 'merge', share } }, series)).toBe(clause);
});
