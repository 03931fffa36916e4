import { expect, test } from 'vitest';
import { callAt, requestAt } from '../../calls/testing/builders.ts';
import { makeLinkEvidence, makeMember } from '../testing/evidence.ts';
import { MadeTraffic } from '../testing/made-traffic.ts';
import { blockingCommand } from './blocking-command.ts';

const REDIS = { to: 'cache', protocol: 'redis' };

test.each([
  ['(batch) EVAL 70f4edb3; GET ?', true],
  ['(batch) GET ?; KEYS ?', true],
  ['(batch) GET ?; INCR ?', false],
])('%s blocks Redis: %s', (name, isBlocking) => {
  const traffic = new MadeTraffic().requests('GET /orders', 100, (work) => work.call(name, 300, { ...REDIS, role: 'control' }));
  expect(traffic.diagnose().diagnosis?.findings.some(({ kind }) => kind === 'blocking-command')).toBe(isBlocking);
});

const command = (name, fromMs, toMs, more) => callAt(fromMs, toMs, { name, to: 'cache', protocol: 'redis', ...more });
const twice = (name, ms, more) => [0, 1_000].map((fromMs) => command(name, fromMs, fromMs + ms, { from: 'worker', ...more }));
const detect = (background, { waits = [command('GET a', 0, 10)], ...more } = {}) =>
  blockingCommand.detect(makeLinkEvidence([requestAt(0)], waits, { background, ...more }));

test('the slowest command of a server is named, with the longest wait behind it', () => {
  const waits = [command('GET a', 0, 10), command('GET b', 0, 60), command('GET c', 50, 150), callAt(0, 90)];
  expect(detect([...twice('SORT a', 20), ...twice('KEYS ?', 100)], { waits })).toMatchObject([
    {
      service: 'worker',
      subject: 'KEYS ?',
      peer: 'cache',
      metIn: 'cache',
      covers: ['GET a', 'GET b'],
      figure: '100ms',
      totalMs: 70,
      steps: { length: 2 },
      sentence: '`worker` blocks `cache` with `KEYS ?`, which takes 100ms',
      evidence: [
        'Redis runs one command at a time. This one ran 2 times, for 2% of the measured time.',
        '`GET b` waited up to 60.0ms behind it.',
        'Keep the wanted keys in a set, or use SCAN outside the requests.',
      ],
    },
  ]);
});

test('the batches with a command add to its time', () => {
  const others = [
    command('(batch) GET a; HKEYS a', 2_000, 2_100),
    command('(batch) SORT a', 3_000, 3_100),
    command('(batch) HKEYS a', 4_000, 4_100, { to: 'sessions' }),
  ];
  expect(detect(others, { waits: twice('HKEYS a', 100) })[0].evidence).toEqual([
    'Redis runs one command at a time. This one ran 2 times, for 3% of the measured time.',
    'Let each command work on a small part of the data.',
  ]);
});

const uneven = (more) => [command('KEYS ?', 0, 19, more), command('KEYS ?', 50, 51, more)];
test.for([
  ...['MGET a', 'SCAN ?', 'HSCAN a', 'ZUNION a', 'ZRANGE a', 'XREVRANGE a'].map((name) => [name, twice(name, 10), {}, 1]),
  ['a bounded command', twice('GET keys', 10), {}, 0],
  ['SQL', twice('DELETE', 10, { protocol: 'mysql' }), {}, 0],
  ['9 ms', twice('KEYS ?', 9), {}, 0],
  ['one call in the phase', [command('KEYS ?', -10, 0), command('KEYS ?', 0, 10)], {}, 0],
  ['a quick call', uneven(), {}, 0],
  ['a pipeline', uneven({ isPipelined: true }), {}, 1],
  ['a quick pipeline', twice('KEYS ?', 9, { isPipelined: true }), {}, 0],
  ['a small share', twice('KEYS ?', 10), { meanMs: 34 }, 0],
  ['a short wait', twice('KEYS ?', 10), { waits: [command('GET a', 0, 9)] }, 0],
  ['5 ms of CPU', twice('KEYS ?', 10), { members: [makeMember('cache', { cpu: 0.0005 })] }, 1],
  ['4 ms of CPU', twice('KEYS ?', 10), { members: [makeMember('cache', { cpu: 0.0004 })] }, 0],
])('blocking with %s', ([, calls, more, count]) => expect(detect(calls, more)).toHaveLength(count));
