import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { ValueSteps } from './value-steps.ts';

test('neighbouring counters become one run, and other values stay whole', () => {
  const writer = new ValueSteps();
  writer.encode([1, 2, 3, 4, 5, 7].map((series) => [series, 100]));
  const others = [
    [4, 0.5],
    [5, 101, 'exemplar'],
    [6, 1],
  ];
  const counters = [1, 2, 3].map((series) => [series, 100 + series]);
  expect(writer.encode([...counters, ...others, [7, 0]])).toEqual({
    changed: others,
    steps: [
      [1, 1, 2, 3],
      [7, -100],
    ],
  });
});

test('a reader gets every value back', () => {
  const random = new Random(1);
  const values = [0, 1, 7, -3, 0.25, 'NaN', '+Inf', Number.MAX_SAFE_INTEGER, -Number.MAX_SAFE_INTEGER, 1e300];
  const [writer, reader] = [new ValueSteps(), new ValueSteps()];
  for (let scrape = 0; scrape < 300; scrape++) {
    const changes = [0, 1, 2, 3, 4].filter(() => random.float() < 0.7).map((series) => [series, values[random.integer(0, 9)]]);
    const { changed, steps } = JSON.parse(JSON.stringify(writer.encode(changes)));
    expect(reader.decode(changed, steps).sort(([a], [b]) => a - b)).toEqual(changes);
  }
});
