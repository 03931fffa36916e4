import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PACKAGE_ROOT } from '../../../../runtime/package-files.ts';
import { sampleServiceGate } from '../../../report/text/testing/sample-gate.ts';
import { withoutFormerNames } from './former-names.ts';
import { storedGateSchema } from './gate.ts';
import { readGate } from '../../../gate/gate-files.ts';
import { Project } from '../../../benchmarks/micro/testing/project.ts';

const STORED = globSync('releases/**/*.json', { cwd: PACKAGE_ROOT })
  .map((path) => [path, JSON.parse(readFileSync(join(PACKAGE_ROOT, path), 'utf8'))])
  .filter(([, document]) => document.schema === 'windtunnel-gate');

test.for(STORED)('%s opens whole', ([, document]) => {
  const { subjects, schemaVersion: _version, ...fields } = withoutFormerNames(document);
  const gate = storedGateSchema.parse(document);
  expect(gate).toMatchObject(fields);
  expect(gate.subjects).toHaveLength(subjects.length);
  for (const [at, { first, seconds, verdict, ...stored }] of subjects.entries()) {
    const row = gate.subjects[at];
    if (stored.unaffected) expect(row).toMatchObject({ id: stored.id, verdict: 'skipped' });
    else {
      expect(row).toMatchObject({ ...stored, verdict: verdict.replace('inconclusive', 'undecided') });
      if (row.type === 'timed') expect([row.first, row.seconds]).toEqual([first, seconds]);
      else expect([row.ratio, row.rounds ?? []]).toEqual([first.ratio, first.rounds]);
    }
  }
});

test('the stored gates have the rows of most types', () => {
  const types = new Set(STORED.flatMap(([, document]) => storedGateSchema.parse(document).subjects.map(({ type }) => type)));
  expect([...types]).toEqual(expect.arrayContaining(['timed', 'count', 'cost', 'plan', 'growth']));
});

const NO_ROUNDS = { rounds: [], judged: 0, pSlower: 1, pFaster: 1 };
const ROW = { kind: 'scenario', measure: 'time', unit: 'ms', better: 'lower', verdict: 'same', first: NO_ROUNDS, seconds: 0 };
const VALUES = { base: 1, head: 2 };
const THRESHOLD = { metric: 'write_gap', threshold: 'max<9', base: '1ms', head: '2ms' };

test.for([
  [{ id: 'shop p50' }, { type: 'timed', experiment: 'shop', figure: 'p50', isTotal: true }],
  [{ id: 'shop web: GET /a b p50' }, { load: 'web', part: 'GET /a b', figure: 'p50' }],
  [{ id: 'shop web: step pay failures' }, { load: 'web', part: 'step pay', isTotal: true }],
  [{ id: 'shop api: memory' }, { part: 'api', figure: 'memory', isTotal: true }],
  [
    { id: 'shop t{a:b} p(99)', question: { topic: 'threshold', name: 'shop t{a:b} p(99)' } },
    { part: 't{a:b}', figure: 'p(99)' },
  ],
  [
    { id: 'shop api: GET /a calls', measure: 'calls', singleRequests: 9, ...VALUES },
    { type: 'requests', part: 'api', figure: 'GET /a calls' },
  ],
  [{ id: 'shop api: GET /a calls', measure: 'calls', singleRequests: 0, verdict: 'undecided' }, { type: 'unmeasured' }],
  [
    { id: 'shop write_gap max<9', measure: 'limit', brokenLimit: THRESHOLD, ...VALUES },
    { type: 'limit', part: 'write_gap', figure: 'max<9' },
  ],
  [
    { id: 'a/b CPU time', kind: 'microbenchmark', sizes: [1, 10], ...VALUES },
    { type: 'sized', experiment: 'a/b', figure: 'CPU time' },
  ],
  [
    { id: 'a/b', kind: 'microbenchmark', measure: 'instructions', ...VALUES },
    { type: 'instructions', rounds: [] },
  ],
  [
    { id: 'a/b', kind: 'microbenchmark', unaffected: true },
    { type: 'skipped', verdict: 'skipped' },
  ],
  [
    { id: 'zip all B/s', kind: 'command' },
    { experiment: 'zip all', figure: 'B/s' },
  ],
])('the row %j of version 2 gets its type and its names', ([stored, expected]) => {
  const gate = storedGateSchema.parse({ ...sampleServiceGate(), schemaVersion: 2, subjects: [{ ...ROW, ...stored }] });
  expect(gate.subjects).toMatchObject([expected]);
});

test('an unknown field is refused with its place', () => {
  const { error } = storedGateSchema.safeParse({
    ...sampleServiceGate(),
    schemaVersion: 2,
    subjects: [{ ...ROW, id: 'a', x: 1 }],
  });
  expect(error.issues).toMatchObject([{ path: ['subjects', 0], keys: ['x'] }]);
});

test('a gate of a later release asks for an update', async () => {
  using project = new Project({ 'gate.json': JSON.stringify({ ...sampleServiceGate(), schemaVersion: 99 }) });
  await expect(readGate(join(project.folder, 'gate.json'))).rejects.toThrow(/has schema version 99, .*: update Windtunnel/);
});
