import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { validateScenario } from '../../scenario/validate.ts';
import { CompilerPause } from './compiler-pause.ts';

const workload = { kind: 'http', url: 'http://127.0.0.1:1/' };
const atRate = (rate: number) => ({ executor: 'constant-arrival-rate', rate, duration: '5s', preAllocatedVUs: 1, workload });
const USERS = { executor: 'constant-vus', vus: 1, duration: '5s', workload };
const flowAt = (rate: number) => ({ ...atRate(rate), workload: { kind: 'function', run: async () => {} } });

function begin(loads: object, canPause = true) {
  const engine = { canPause, flags: [] as string[] };
  const pause = new CompilerPause({ canPause, setFlags: (flags) => engine.flags.push(flags) });
  pause.begin(validateScenario({ name: 'a', description: 'A load.', system: { kind: 'external' }, loads }, 'a', '/a.ts'));
  return { pause, engine, isPaused: () => engine.flags.at(-1)?.includes('--no-turbofan') ?? false };
}

test.each([
  ['a light rate', { a: atRate(5_000) }, true],
  ['a high rate that is rehearsed', { a: atRate(30_000) }, true],
  ['flows whose rates are high together', { a: flowAt(6_000), b: flowAt(6_000) }, false],
  ['a closed loop', { a: atRate(10), b: USERS }, false],
  ['a light flow', { a: flowAt(1) }, true],
])('with %s, the pause is %j', (_, loads, isPaused) => {
  expect(begin(loads).isPaused()).toBe(isPaused);
  expect(begin(loads, false).engine.flags).toEqual([]);
});

test('a busy second ends the pause, unless it is the first', () => {
  const { pause, isPaused } = begin({ a: atRate(5_000) });
  const states = [1, 0.7, 0.95, 0.1].map((utilization, second) => {
    pause.observe(1_000 * (second + 1) + 15, utilization);
    return isPaused();
  });
  expect(states).toEqual([true, true, false, false]);
});

test('V8 compiles nothing with TurboFan during the pause, and catches up after it', () => {
  const { pause, engine } = begin({ a: atRate(1) });
  pause.end();
  const script = `
    const add = (a, b) => Math.sqrt(a) + b;
    %NeverOptimizeFunction(heat);
    function heat() { for (let i = 0; i < 500_000; i++) add(i, 1); return %ActiveTierIsTurbofan(add); }
    console.log(${JSON.stringify(engine.flags)}.map((flags) => (v8.setFlagsFromString(flags), heat())).join());`;
  const args = ['--allow-natives-syntax', '--no-concurrent-recompilation', '--eval', script];
  expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toBe('false,true\n');
});
