import { expect, test } from 'vitest';
import { compareCount, findRiseInEveryRepeat, judgeCountChange } from './compare-counts.ts';

const limitFor = (base) => Math.max(1.5 * base, base + 3);
const times = (requests, low, high = low) => Array.from({ length: requests }, () => ({ low, high }));

function say(before, after, isRepeated = false) {
  const { change } = compareCount({ before, after, isRepeated }, limitFor);
  if (change === undefined) return 'unchanged';
  const remarks = [
    change.isOpen && 'open',
    change.risen && `in ${change.risen.length}`,
    change.upper && `to ${change.upper.head}`,
  ];
  return [change.base, change.head, judgeCountChange(change, limitFor), ...remarks.filter(Boolean)].join(' ');
}

test.for([
  ['equal counts', times(5, 2), times(5, 2), 'unchanged'],
  ['a rise to the limit', times(5, 2), times(5, 5), '2 5 same'],
  ['a rise beyond it', times(5, 2), times(5, 6), '2 6 slower'],
  ['a fall', times(5, 6), times(5, 2), '6 2 faster'],
  ['too few requests', times(2, 2), times(2, 9), '2 9 undecided'],
  ['the same timer on both sides', times(5, 1, 9), times(5, 1, 9), 'unchanged'],
  ['a rise at both ends', times(5, 1, 9), times(5, 8, 40), '1 8 slower to 40'],
  ['a rise of only the upper ends', times(5, 1, 9), times(5, 1, 13), '1 13 undecided open'],
  ['a rise of only the lower ends', times(5, 1, 9), times(5, 9), '1 9 undecided open'],
  ['a small rise at both ends', times(5, 1, 9), times(5, 2, 10), '1 2 same to 10'],
  ['a small change of one end', times(5, 1, 9), times(5, 2, 9), 'unchanged'],
  ['ends that move apart', times(5, 2, 9), times(5, 1, 10), 'unchanged'],
  ['a doubtful loop in some requests', times(30, 1), [...times(26, 1), ...times(4, 1, 20)], '1 20 undecided open in 4'],
  ['a certain loop in some requests', times(30, 1, 2), [...times(18, 1), ...times(12, 20)], '1 20 slower in 12 to 20'],
])('for different requests: %s', ([, before, after, expected]) => expect(say(before, after)).toBe(expected));

test.for([
  ['one request is enough', times(1, 2), times(1, 6), '2 6 slower'],
  ['one of many has risen', times(9, 2), [...times(8, 2), ...times(1, 6)], '2 6 slower in 1'],
  [
    'a cheap request has risen beside a costly one',
    [...times(2, 1), ...times(2, 50)],
    [...times(1, 9), ...times(1, 50)],
    '1 9 slower in 1',
  ],
  ['a cache has missed once more', [...times(2, 1), ...times(1, 9)], [...times(1, 1), ...times(2, 9)], 'unchanged'],
  ['every request has a little more', [...times(1, 1), ...times(1, 2)], times(2, 3), '2 3 same'],
  ['only the lower ends have risen', times(3, 1, 9), times(3, 9), 'unchanged'],
  ['only the upper ends have risen', times(3, 1), times(3, 1, 9), '1 9 undecided open'],
])('for the same requests: %s', ([, before, after, expected]) => expect(say(before, after, true)).toBe(expected));

test('a rise must show in every repeat', () => {
  expect(findRiseInEveryRepeat({ before: [1, 4], after: [8, 8] }, limitFor)).toMatchObject({ base: 4, head: 8 });
  expect(findRiseInEveryRepeat({ before: [1, 4], after: [7, 90] }, limitFor)).toBeUndefined();
});
