import { expect, test } from 'vitest';
import { HARNESS_METRICS } from '../../../telemetry/harness-metrics.ts';
import { SHARED_METRICS } from '../../../telemetry/catalogue.ts';
import { DistributedMetrics } from '../../../telemetry/metrics.ts';
import { parseExposition } from './exposition.ts';
import { SeriesReaders } from './series-readers.ts';

test("gives what prom-client gives, also beyond a label's bound and after the end", async () => {
  const theirs = new DistributedMetrics({ metrics: { ...HARNESS_METRICS, ...SHARED_METRICS } });
  const ours = new SeriesReaders();
  const stops = [theirs, ours].flatMap((registry: Pick<SeriesReaders, 'collect'>) => [
    ...['a', 'b "c"', 'd', 'e', 'f', 'g'].map((load, at) =>
      registry.collect('distributed_load_dropped_total', { load }, () => at),
    ),
    registry.collect('distributed_link_held_bytes', { to: 'n2', from: 'n1' }, () => 0.5),
  ]);
  const expected = async () => parseExposition((await theirs.expose()).text).filter(({ name }) => /dropped|held/.test(name));
  expect(ours.families()).toEqual(await expected());
  for (const stop of stops) stop();
  expect(ours.families()).toEqual(await expected());
  expect(ours.families()).toHaveLength(1);
});
