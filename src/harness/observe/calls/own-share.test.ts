import { expect, test } from 'vitest';
import { separateOwnShare } from './own-share.ts';
import { between } from './testing/builders.ts';

/**
 * Each request takes 10 ms, and has 40 ms of trailing time. A letter is an event: e before the response, l after it, and t on a
 * timer's beat. Returns the certain and the doubtful count of each request.
 */
function separate(patterns, { chancePerMs = 0.01, largest = 1, idleBeforeMs = () => 50, ...profile } = {}) {
  const repeats = patterns.split(',').map((pattern, at) => ({
    ...between(0, 10),
    window: between(0, 50),
    idleBeforeMs: idleBeforeMs(at),
    events: pattern.split('').map((letter) => ({ letter, fromMs: letter === 'l' ? 11 : 10 })),
  }));
  const signal = {
    profile: { isSilent: false, jobEndsAfterMs: 10, chanceWithin: (ms) => chancePerMs * ms, ...profile },
    amountOf: () => 1,
    largestIn: (ms) => (ms > 0 ? largest : 0),
    isTick: ({ letter }) => letter === 't',
  };
  return separateOwnShare(repeats, signal)
    .shares.map(({ events, doubt, isDisturbed }) => `${events.length - doubt}+${doubt}${isDisturbed ? ' disturbed' : ''}`)
    .join();
}
const rare = { chancePerMs: 0.0009 };

test.for([
  ['e,e,ee', { isSilent: true }, '1+0,1+0,1+1'],
  ['e,e,e', { idleBeforeMs: () => 51 }, '1+0,1+0,1+0'],
  ['e,e,e', { idleBeforeMs: (at) => 50 + at }, '0+1,0+1,0+1'],
  ['el,el,el', rare, '2+0,2+0,2+0'],
  ['el,el,el', { chancePerMs: 0.001 }, '1+1,1+1,1+1'],
  ['e,e', { chancePerMs: 0.0001 }, '1+0,1+0'],
  ['e,e,e,ee', rare, '1+0,1+0,1+0,1+1 disturbed'],
  ['e,e,ee', rare, '0+1,0+1,1+1'],
  ['e,e,e,eee', rare, '0+1,0+1,0+1,1+2'],
  [',,,e', {}, '0+0,0+0,0+0,0+0'],
  // Ten pairs among five requests, times the chance for a pair, must reach 0.001.
  [',,,e,e', { chancePerMs: 0.00021 }, '0+0,0+0,0+0,0+0,0+0'],
  [',,,e,e', { chancePerMs: 0.00019 }, '0+0,0+0,0+0,0+1,0+1'],
  ['t,tt,t,e', {}, '0+0,0+0,0+0,0+0'],
  ['t,t,t,te', {}, '0+1,0+1,0+1,1+1'],
  ['t,t,t,e,e,e', { chancePerMs: 0.02, chanceWithin: () => 1 }, '0+1,0+1,0+1,0+1,0+1,0+1'],
  ['e,el,el', { chancePerMs: 0.004 }, '1+0,1+0,1+0'],
  ['e,ell,ell', { chancePerMs: 0.004 }, '0+1,1+2,1+2'],
  ['el,el,el', { chancePerMs: 0.0125 }, '0+1,0+1,0+1'],
])('the requests %s with %j (%#)', ([patterns, options, expected]) => expect(separate(patterns, options)).toBe(expected));
