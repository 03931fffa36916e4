import { describe, expect, test } from 'vitest';
import { Random } from '../../../../runtime/random.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { Phase } from '../../../result/schema.ts';
import { PercentileWindows } from './percentile-windows.ts';

function times(count: number, us: number): LatencyHistogram | undefined {
  if (count === 0) return undefined;
  const histogram = new LatencyHistogram();
  for (let at = 0; at < count; at++) histogram.record(us);
  return histogram;
}

/** Median of each second's window at the end, as 'us/seconds', or ''. */
function medians(seconds: readonly (readonly [phase: Phase, count: number, us: number])[]): string[] {
  const windows = new PercentileWindows(50);
  const ofSecond = seconds.map(() => '');
  seconds.forEach(([phase, count, us], second) => {
    const window = windows.add(second, phase, times(count, us));
    if (window !== undefined) ofSecond.fill(`${window.us}/${window.seconds}`, window.fromS, window.toS);
  });
  return ofSecond;
}
const baseline = (count: number, us: number) => ['baseline', count, us] as const;
const fault = (count: number, us: number) => ['fault', count, us] as const;

// A median needs 20 samples.
describe('a window', () => {
  test('is a second where that is enough', () => {
    expect(medians([baseline(20, 100), baseline(500, 200), baseline(20, 300)])).toEqual(['100/1', '200/1', '300/1']);
  });

  test('is as long as it takes at a low rate', () => {
    const slow = Array.from({ length: 10 }, (_, at) => baseline(4, at < 5 ? 100 : 200));
    expect(medians(slow)).toEqual([...Array.from({ length: 5 }, () => '100/5'), ...Array.from({ length: 5 }, () => '200/5')]);
    const rare = medians(Array.from({ length: 600 }, (_, at) => baseline(at % 10 === 0 ? 1 : 0, 100)));
    expect([rare[0], rare[191], rare[599]]).toEqual(['100/191', '100/200', '100/200']);
  });

  test('that is still open has what it needs from the latest before it, and no more', () => {
    const seconds = [...Array.from({ length: 4 }, () => baseline(5, 100)), baseline(12, 900)];
    expect(medians(seconds)).toEqual(['100/4', '100/4', '100/4', '100/4', '900/3']);
    expect(medians([...seconds, baseline(8, 900)]).slice(3)).toEqual(['100/4', '900/2', '900/2']);
  });

  test('never mixes what was before a fault with what was during it', () => {
    expect(medians([baseline(20, 100), fault(15, 900), fault(5, 900)])).toEqual(['100/1', '900/2', '900/2']);
    expect(medians([baseline(19, 100), fault(1, 900)])).toEqual(['', '']);
  });

  test('reaches across seconds without a success', () => {
    expect(medians([baseline(10, 100), baseline(0, 0), baseline(10, 100)])).toEqual(['100/3', '100/3', '100/3']);
  });

  test('is as exact as all its samples together, however many seconds it has', () => {
    const random = new Random(3);
    const windows = new PercentileWindows(99);
    const all = new LatencyHistogram();
    for (let second = 0; ; second++) {
      const own = new LatencyHistogram();
      for (let at = random.integer(0, 7); at > 0; at--) own.record(random.integer(1, 2_000));
      all.merge(own);
      const window = windows.add(second, 'baseline', own);
      if (window === undefined) continue;
      expect(window).toEqual({ fromS: 0, toS: second + 1, us: all.percentile(99), seconds: second + 1 });
      expect(second).toBeGreaterThan(200);
      break;
    }
  });
});
