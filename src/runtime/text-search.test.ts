import { expect, test } from 'vitest';
import { Random } from './random.ts';
import { TextSearch } from './text-search.ts';

test('finds what indexOf finds, also strings that overlap or contain each other', () => {
  const random = new Random(1);
  const draw = (length: number): string => Array.from({ length }, () => random.pick(['a', 'b', '\uffff'])).join('');
  for (let round = 0; round < 200; round++) {
    const text = draw(random.uint32() % 60);
    const wanted = [
      ...Array.from({ length: 20 }, () => draw(4 + (random.uint32() % 3))),
      `${text}abab`.slice(-9),
      text.padEnd(4),
    ];
    const expected = wanted.filter((each) => text.includes(each)).map((each) => [each, text.indexOf(each)] as const);
    expect(new TextSearch(wanted).findIn(text)).toEqual(new Map(expected));
  }
});
