import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { runSuites } from './runner.ts';
import { BenchmarkWarmer } from './warm-up.ts';

async function measure(callMs: (nowMs: number) => number, compilesUntilMs = 0) {
  const clock = new VirtualClock();
  const now = () => clock.now();
  const warmer = new BenchmarkWarmer(50, { clock, now, compilerMs: () => Math.min(now(), compilesUntilMs) });
  const benchmarks = [{ name: 'work', operation: () => clock.advance(callMs(now())) }];
  const [result] = await runSuites([{ name: 's', prepare: () => ({ benchmarks }) }], { clock, warmer, timeBudgetMs: 50 });
  return { us: Math.round((result?.nanoseconds?.median ?? NaN) / 1_000), unsettled: result?.unsettled, tookMs: now() };
}

test('a speed that is level while V8 compiles is not measured', async () => {
  expect(await measure((ms) => (ms < 300 ? 0.25 : 0.1), 300)).toMatchObject({ us: 100, unsettled: undefined });
});

test('a benchmark that gets faster is measured when that has stopped', async () => {
  expect(await measure((ms) => Math.max(0.1, 2 * 0.5 ** (ms / 50)))).toMatchObject({ us: 100, unsettled: undefined });
});

test('a warm-up that never ends is cut off, and the result says so', async () => {
  const { unsettled, tookMs } = await measure(() => 0.1, Infinity);
  expect(unsettled).toBe('warming up');
  expect(tookMs).toBeLessThan(550);
});
