// Checks panels with made-up runs. A real Prometheus loads them like recorded ones.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { freePortRow } from '../src/cli/testing/free-port-row.ts';
import { parseExposition } from '../src/harness/observe/metrics/exposition.ts';
import { openMetricsOf } from '../src/harness/observe/metrics/openmetrics.ts';
import { MetricsRecorder, readMetricsRecord } from '../src/harness/observe/metrics/record.ts';
import { NODE_JOB } from '../src/harness/observe/metrics/run-metrics.ts';
import { fillIn } from './grafana-api.ts';
import { overview } from './overview.ts';
import { raft } from './raft.ts';
import { type Prometheus, prometheusMissing, promtool, startPrometheus } from './testing/prometheus.ts';
import { panelQueries } from './testing/queries.ts';

const skipped = prometheusMissing();
if (skipped !== undefined) process.stderr.write(`\n!!! SKIPPED: the values of panels were NOT tested: ${skipped}\n\n`);

interface NodeState {
  readonly term: number;
  readonly leads?: true;
  /** Number of writes since the node's start. */
  readonly ok?: number;
  readonly refused?: number;
}

/** State of each node in each second. Undefined while it is down. */
type Scenario = (second: number) => Readonly<Record<'n1' | 'n2' | 'n3', NodeState | undefined>>;

const follower = { term: 1 };

const scenarios: Readonly<Record<string, { readonly from: number; readonly to: number; readonly at: Scenario }>> = {
  calm: { from: 0, to: 9, at: () => ({ n1: { term: 1, leads: true }, n2: follower, n3: follower }) },
  // n2 leads and crashes. n3 refuses requests until n1 is elected three seconds later.
  crash: {
    from: 12,
    to: 29,
    at: (second) => ({
      n1: second < 23 ? follower : { term: 2, leads: true },
      n2: second < 20 ? { term: 1, leads: true, ok: 10 * second } : second < 27 ? undefined : { term: 2 },
      n3: { term: second < 23 ? 1 : 2, refused: second < 20 ? 0 : Math.min(5 * (second - 19), 15) },
    }),
  },
  // n1 does not learn until second 39 that n2 was elected.
  deaf: {
    from: 32,
    to: 42,
    at: (second) => ({
      n1: second < 39 ? { term: 1, leads: true } : { term: 2 },
      n2: second < 36 ? follower : { term: 2, leads: true },
      n3: { term: second < 36 ? 1 : 2 },
    }),
  },
};

function metricsOf({ term, leads, ok = 0, refused = 0 }: NodeState): string {
  const roles = ['follower', 'pre-candidate', 'candidate', 'leader'].map(
    (role) => `distributed_raft_role{role="${role}"} ${role === (leads ? 'leader' : 'follower') ? 1 : 0}`,
  );
  return `# TYPE distributed_requests_total counter
distributed_requests_total{method="write",outcome="ok"} ${ok}
distributed_requests_total{method="write",outcome="fail"} ${refused}
# TYPE distributed_raft_role gauge
${roles.join('\n')}
# TYPE distributed_raft_term gauge
distributed_raft_term ${term}
`;
}

describe.skipIf(skipped !== undefined)('panels', () => {
  // Prometheus deletes old data.
  const startSeconds = Math.floor(performance.timeOrigin / 1_000) - 3_600;
  let folder: string;
  let prometheus: Prometheus;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-panels-'));
    const records = [];
    for (const [scenario, { from, to, at }] of Object.entries(scenarios)) {
      const path = join(folder, `${scenario}.jsonl`);
      const recorder = new MetricsRecorder(path);
      const targets = (['n1', 'n2', 'n3'] as const).map((instance) => ({
        instance,
        place: recorder.addTarget({ job: NODE_JOB, instance }),
      }));
      for (let second = from; second <= to; second++)
        for (const { instance, place } of targets) {
          const state = at(second)[instance];
          const answer = state && { families: parseExposition(metricsOf(state)), tookMs: 1 };
          recorder.scraped(place, (startSeconds + second) * 1_000, answer);
        }
      await recorder.close();
      records.push({ record: await readMetricsRecord(path), labels: { scenario, run: 'r' } });
    }
    const exported = join(folder, 'run.txt');
    writeFileSync(exported, [...openMetricsOf(records)].join(''));
    mkdirSync(join(folder, 'data'));
    await promtool('tsdb', 'create-blocks-from', 'openmetrics', exported, join(folder, 'data'));
    prometheus = await startPrometheus(folder, await freePortRow(1), 'global: {}\n');
  });
  afterAll(async () => {
    await prometheus?.[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Returns the values of each line of a panel, or null where there were none. */
  async function shown(panel: string, from: number, to: number): Promise<Record<string, (number | null)[]>> {
    const query = [...panelQueries(overview), ...panelQueries(raft)].find(({ place }) => place.endsWith(` / ${panel} (A)`));
    const all = { instance: '.*', scenario: '.*', run: '.*', __rate_interval: '4s', __range: '4s' };
    const lines = await prometheus.queryRange(fillIn(query?.expr ?? '', all), {
      startSeconds: startSeconds + from,
      endSeconds: startSeconds + to,
      stepSeconds: 1,
    });
    return Object.fromEntries(
      lines.map(({ metric, values }) => {
        const byTime = new Map(values.map(([seconds, value]) => [seconds - startSeconds, Number(value)]));
        const seconds = Array.from({ length: to - from + 1 }, (_, at) => from + at);
        return [metric['instance'] ?? '', seconds.map((second) => byTime.get(second) ?? null)];
      }),
    );
  }

  const times = <T>(count: number, value: T) => Array.from({ length: count }, () => value);

  test('one leads, nobody, and then another one; whatever happened in earlier scenarios', async () => {
    expect(await shown('Leaders', 0, 31)).toEqual({
      '': [...times(10, 1), null, null, ...times(8, 1), ...times(3, 0), ...times(7, 1), null, null],
    });
    expect(await shown('Nodes down', 12, 29)).toEqual({ '': [...times(8, 0), ...times(7, 1), ...times(3, 0)] });
  });

  test('a leader that has not heard of its successor is no split brain, and its role is shown', async () => {
    expect(await shown('Leaders', 32, 42)).toEqual({ '': times(11, 1) });
    expect(await shown('Roles', 32, 42)).toEqual({
      n1: [...times(7, 4), ...times(4, 1)],
      n2: [...times(4, 1), ...times(7, 4)],
      n3: times(11, 1),
    });
  });

  test('the very first refusal is seen', async () => {
    const [before = 0, first = 0, ...more] = (await shown('Errors', 19, 22))[''] ?? [];
    expect(before).toBe(0);
    // Five writes were refused since second 16, and thirty succeeded before the leader crashed.
    expect(first).toBeGreaterThan(0.1);
    expect(first).toBeLessThan(0.2);
    expect(more.every((share) => Number(share) > Number(first))).toBe(true);
  });
});
