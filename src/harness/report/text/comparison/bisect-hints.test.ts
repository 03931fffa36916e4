import { expect, test } from 'vitest';
import type { Trend } from '../../../result/documents/trends.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';
import { bisectBlocks } from './bisect-hints.ts';

function render(values: readonly number[], more: Partial<Trend> = {}, commitAt = (at: number) => `abcdef${at}`): string {
  const points = values.map((value, at) => ({ id: `r${at}`, startedAt: '', commit: commitAt(at), value }));
  const ratio = (values.at(-1) ?? 0) / (values[0] ?? 0);
  const source = { kind: 'microbenchmark', name: 'orders/large total' } as const;
  const place = { machine: 0, variant: 1, changes: [{ at: 3, ratio, p: 0.001 }] };
  const trend: Trend = { metric: 'orders/large total median', unit: 'ns', better: 'lower', source, points, ...place, ...more };
  return renderForTerminal(bisectBlocks({ series: [trend] }), { colour: false, width: 60 });
}

const RISE = [10, 10, 10, 20, 20, 20];

test('a rise gets one whole command, from the last good commit to the first bad one', () => {
  expect(render(RISE)).toContain("npx --no-install windtunnel bisect abcdef2..abcdef3 --filter 'orders/large total'\n");
  expect(render(RISE, { source: { kind: 'scenario', name: 'shop' } })).toMatch(/abcdef2\.\.abcdef3 SYSTEM\n.*SYSTEM is/);
  expect(render(RISE, { source: { kind: 'command', name: 'Parse' } })).toContain('--command COMMAND --filter Parse');
});

test('an improvement gets no command, and neither does a rise between two results of one commit', () => {
  expect(render(RISE.toReversed())).not.toContain('bisect');
  expect(render(RISE, {}, () => 'abcdef0')).not.toContain('bisect');
});
