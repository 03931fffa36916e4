import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LONG_TIMEOUT, scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const folder = scenarioFolder('user-spans');

test("a flow's own span lies between its steps, although it imports OpenTelemetry only when it runs", async () => {
  const file = folder.writeOwn(`system: { kind: 'external' }, warmup: '0s', operationTimeout: '${LONG_TIMEOUT}',
    loads: { main: { executor: 'shared-iterations', vus: 1, iterations: 1, workload: { kind: 'function', async run({ step }) {
      const { trace } = await import('${import.meta.resolve('@opentelemetry/api')}');
      await step('outer', () => trace.getTracer('mine').startActiveSpan('own', (span) => step('inner', () => {}).then(() => span.end())));
    } } } }`);
  const results = join(folder.path, 'results');
  const running = folder.start(['run', file, '--results', results]);
  expect((await running.ended).code, running.out() + running.err()).toBe(0);
  const spans = new Map<unknown, Record<string, unknown>>();
  const [line = ''] = readFileSync(join(results, readdirSync(results)[0] ?? '', folder.scenario, 'traces.jsonl'), 'utf8').split(
    '\n',
  );
  JSON.parse(line, (_, value: Record<string, unknown> | null) => (value?.['spanId'] && spans.set(value['name'], value), value));
  expect([...spans.keys()]).toEqual(expect.arrayContaining(['outer', 'own', 'inner']));
  expect(spans.get('own')?.['parentSpanId']).toBe(spans.get('outer')?.['spanId']);
  expect(spans.get('inner')?.['parentSpanId']).toBe(spans.get('own')?.['spanId']);
});
