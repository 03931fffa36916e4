import { expect, test } from 'vitest';
import { requestAt, TO_DB } from '../calls/testing/builders.ts';
import { Reach } from './reach.ts';

const edgesOf = (text) =>
  text
    .split(' ')
    .filter(Boolean)
    .map((edge) => ({ from: edge.split('>')[0], to: edge.split('>')[1] }));
const surveyed = (load, edges, cpuMs) => ({ load, name: 'GET /a', figures: { links: edgesOf(edges), cpuMs } });
function create({
  services = ['db', 'worker', 'api'].map((name) => ({ name })),
  workload = { url: '/a' },
  routes = [],
  sent = [],
  awaited = '',
  calls,
}) {
  return new Reach(
    {
      configuration: { system: { services }, loads: { web: { workload }, admin: { workload: { service: 'office' } } } },
      survey: { routes },
      calls,
    },
    sent,
    edgesOf(awaited),
  );
}
const list = (reached) => (reached === 'all' ? reached : [...reached].toSorted((a, b) => a.localeCompare(b)).join(' '));
const known = {
  routes: [surveyed('web', ''), { ...surveyed('web', ''), name: 'GET /b' }, surveyed('admin', 'api>db'), { load: 'web' }],
  awaited: 'api>db api>cache',
};

test.for([
  ['no services', { services: [] }, 'all'],
  ['services by name', { services: { db: {}, worker: {}, shop: {} } }, 'shop'],
  ['all loads', { load: '' }, 'api office'],
  ['an unknown load', { load: 'other' }, 'api'],
  ['a chain of calls', { awaited: 'bank>db api>bank worker>mail' }, 'api bank db'],
  ['a named service', { workload: { service: 'bank' }, awaited: 'api>db' }, 'bank'],
  [
    'silent links',
    { calls: { dependencies: [TO_DB, { from: 'api', to: 'tls', unread: [] }, { from: 'api', to: 'closed', refused: true }] } },
    'api closed tls',
  ],
  ['CPU time in the survey', { routes: [surveyed('web', 'api>db', { replica: 1 })] }, 'api db replica'],
  ['counted calls', { calls: { routes: [{ load: 'web', byName: [TO_DB] }] } }, 'api db'],
  ['a link of another load', { ...known, sent: [requestAt(0), requestAt(0, 1, { load: 'admin', name: 'new' })] }, 'api cache'],
  ['a route that was never alone', { ...known, sent: [requestAt(0), requestAt(0, 1, { name: 'new' })] }, 'api cache db'],
  ['an unknown flow', { workload: {}, awaited: 'worker>db' }, 'api db worker'],
  ['a flow to another service', { workload: {}, routes: [surveyed('web', 'bank>db')], awaited: 'worker>db' }, 'api bank db'],
  ['a flow to the default service', { workload: {}, routes: [surveyed('web', 'api>db worker>db')] }, 'api db'],
])('a load with %s', ([, options, expected]) => expect(list(create(options).ofLoad(options.load ?? 'web'))).toBe(expected));

test.for([
  ['statement', {}, 'API bank db shop timed'],
  ['call', {}, 'API bank shop timed'],
  ['statement', { calls: { dependencies: [TO_DB] } }, 'API bank shop timed'],
  ['call', { services: [] }, 'all'],
])('a sample with a %s adds what its spans show (%#)', ([kind, options, expected]) => {
  const requests = [{ trace: { spans: [{ service: 'shop' }] }, steps: [{ kind }, { service: 'timed', peer: 'bank:80' }] }];
  expect(list(create(options).ofSample({ load: 'web', requests }, ['bank', 'db', 'worker'], (name) => name.toUpperCase()))).toBe(
    expected,
  );
});
