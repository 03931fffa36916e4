import { describe, expect, test } from 'vitest';
import { formatObserved } from './observed-value.ts';

describe('what a threshold observed has the unit of its metric', () => {
  test.each<[string, string, number | undefined, string]>([
    ['response_time{phase:recovery}', 'p(99)<500', 312.4, '312ms'],
    ['service_time', 'avg<5', 1.234, '1.23ms'],
    ['operations_failed', 'rate<0.01', 0.0264, '2.64%'],
    ['operations_failed', 'count<10', 32, '32'],
    ['operations', 'rate>400', 495.4, '495.4/s'],
    ['dropped_iterations', 'count<100', 1_240, '1,240'],
    ['response_time', 'p(99)<500', undefined, 'nothing measured'],
  ])('%s %s', (metric, threshold, observed, text) => {
    expect(formatObserved(metric, threshold, observed)).toBe(text);
  });
});
