import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { sleep, systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { traceIdOf } from '../../../telemetry/testing/spans.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import { latencyOf } from '../../result/parts/latency.ts';
import type { KeptTrace, Statistic } from '../../result/schema.ts';
import { gapOf } from './trace-gap.ts';
import { type FinishOptions, type GatherOptions, TraceCollection } from './collection.ts';
import { encodeJson } from './otlp-json.ts';
import type { ReceivedSpan } from './received-span.ts';
import type { EndedOperation } from './selection.ts';
import { addWrite, TraceBuilder } from '../../../../bench/traces/trace-builder.ts';
import { assemble } from './assembly.ts';
import { readTraces } from './trace-file.ts';

let folder: string;
let collection: TraceCollection;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'windtunnel-traces-'));
  await mkdir(join(folder, 'steady'));
  collection = await TraceCollection.start({ random: new Random(1), clock: systemClock });
});
afterEach(async () => {
  await collection.close();
  await rm(folder, { recursive: true });
});

/** Processes that keep every span until its trace is asked for. */
class Recorders {
  readonly builder = new TraceBuilder();
  readonly operations: EndedOperation[] = [];
  readonly #sent: Promise<unknown>[] = [];
  readonly #given = new Set<ReceivedSpan>();
  readonly #mayBeFull: boolean;

  constructor(mayBeFull = false) {
    this.#mayBeFull = mayBeFull;
  }

  /** Adds a write. If `fsync` is long, it takes most of the time. */
  write(fsync: number): void {
    const startMs = this.operations.length * 10;
    const {
      traceId,
      startMs: from,
      endMs: to,
    } = addWrite(this.builder, { network: 1, mailbox: 1, append: 0.5, fsync, apply: 0.5 }, startMs);
    const operation: EndedOperation = {
      traceId,
      load: 'registers',
      operation: 'write',
      phase: 'baseline',
      outcome: 'ok',
      startMs,
      responseMs: to - from,
      serviceMs: to - from,
    };
    this.operations.push(operation);
    collection.offer(operation);
  }

  readonly ask = async (traceIds: readonly string[]): Promise<void> => {
    this.broadcast(traceIds);
    await this.delivered();
  };

  readonly broadcast = (traceIds: readonly string[]): void => {
    const wanted = new Set(traceIds);
    for (const instance of ['1', 'n1', 'n2', 'n3']) {
      const spans = this.builder.spans.filter(
        (span) => span.instance === instance && wanted.has(span.traceId) && !this.#given.has(span),
      );
      for (const span of spans) this.#given.add(span);
      if (spans.length > 0) this.#sent.push(this.#export(spans));
    }
  };

  async delivered(): Promise<void> {
    await Promise.all(this.#sent);
  }

  async #export(spans: readonly ReceivedSpan[]): Promise<void> {
    const response = await fetch(collection.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: encodeJson(spans),
    });
    if ((await response.text()) !== '{}' && !this.#mayBeFull) throw new Error('the receiver did not take all');
  }
}

function statisticsOf(operations: readonly EndedOperation[]): Statistic[] {
  const histogram = new LatencyHistogram();
  for (const { responseMs } of operations) histogram.record(responseMs * 1_000);
  const latency = latencyOf(histogram);
  return [
    {
      load: 'registers',
      operation: 'write',
      outcome: 'ok',
      phase: 'baseline',
      count: operations.length,
      responseTime: latency,
      serviceTime: latency,
    },
  ];
}

function load(recorders: Recorders, count = 1_200): void {
  const random = new Random(3);
  for (let number = 0; number < count; number++) {
    recorders.write(number % 50 === 0 ? 80 + random.exponential(40) : 0.5 + random.exponential(0.4));
    if (number % 100 === 99) recorders.broadcast(collection.takeWanted());
  }
}

async function gatherAndFinish(options: GatherOptions & FinishOptions) {
  await collection.gather(options);
  return collection.finish(options);
}

const finish = (recorders: Recorders, more: object = {}) =>
  gatherAndFinish({
    statistics: statisticsOf(recorders.operations),
    ask: recorders.ask,
    folder,
    scenario: 'steady',
    faults: [],
    ...more,
  });

const ENDED = { load: 'orders', operation: 'write', phase: 'baseline', outcome: 'ok', startMs: 0 } as const;

describe('a collection', () => {
  test('has whole traces of the slowest and of every percentile, and says where the time went', async () => {
    const recorders = new Recorders();
    load(recorders);
    const traces = await finish(recorders);
    expect(traces).toMatchObject({ file: 'steady/traces.jsonl', incomplete: 0, spansDropped: 0, spansLost: 0 });
    expect(traces.kept).toBe(traces.list.length);
    // Most spans were never asked for.
    expect(traces.spansReceived).toBeLessThan(recorders.builder.spans.length / 2);
    const share = (bucket: string, part: string) =>
      traces.criticalPaths.find((each) => each.bucket === bucket)?.shares.find((each) => each.part === part)?.share ?? 0;
    expect(traces.criticalPaths.map(({ bucket }) => bucket)).toEqual(['p50', 'p90', 'p99', 'slowest']);
    expect(share('p99', 'fsync')).toBeGreaterThan(0.9);
    expect(share('slowest', 'fsync')).toBeGreaterThan(0.9);
    expect(share('p50', 'fsync')).toBeLessThan(0.35);
    for (const { shares } of traces.criticalPaths) expect(shares.reduce((sum, each) => sum + each.share, 0)).toBeCloseTo(1, 9);
    expect(gapOf(traces)).toBeUndefined();
  });

  test('its file holds the same traces, and other tools can read it', async () => {
    const recorders = new Recorders();
    load(recorders);
    const traces = await finish(recorders);
    const path = join(folder, 'steady', 'traces.jsonl');
    const lines = (await readFile(path, 'utf8')).trimEnd().split('\n');
    expect(lines).toHaveLength(traces.kept);
    const first = JSON.parse(lines[0] as string) as { resourceSpans: { resource: object; scopeSpans: { spans: object[] }[] }[] };
    expect(first.resourceSpans.map(({ resource }) => JSON.stringify(resource)).join()).toContain(
      '"service.instance.id","value":{"stringValue":"n2"}',
    );
    const read = await readTraces(path);
    const all = traces.list.filter(({ traceId }) => read.has(traceId)).map(({ traceId }) => assemble(traceId, read.get(traceId)));
    expect(all).toHaveLength(traces.kept);
    for (const { missing } of all) expect(missing).toEqual([]);
    const ids = [...read.values()].flat().map(({ traceId, spanId }) => traceId + spanId);
    expect(new Set(ids).size).toBe(ids.length);
  });

  test('waits for what comes late: a follower is asked by its leader, when that is asked', async () => {
    const recorders = new Recorders();
    recorders.write(1);
    const { builder } = recorders;
    const late = builder.spans.filter(({ instance }) => instance === 'n2');
    builder.spans.splice(0, Infinity, ...builder.spans.filter((span) => !late.includes(span)));
    const ask = async (traceIds: readonly string[]) => {
      await recorders.ask(traceIds);
      if (traceIds.length === 0) return;
      void sleep(systemClock, 100).then(() => {
        builder.spans.splice(0, Infinity, ...late);
        return recorders.ask(traceIds);
      });
    };
    expect(await finish(recorders, { ask })).toMatchObject({ kept: 1, incomplete: 0 });
  });

  test('adds the spans that nobody has to be asked for, and hands on every trace that is kept', async () => {
    const recorders = new Recorders();
    load(recorders, 200);
    const { spans } = recorders.builder;
    const roots = new Map(spans.filter(({ parentSpanId }) => parentSpanId === undefined).map((root) => [root.traceId, root]));
    spans.splice(0, Infinity, ...spans.filter((span) => !roots.has(span.traceId) || span.parentSpanId !== undefined));
    const kept: (readonly ReceivedSpan[])[] = [];
    const traces = await finish(recorders, {
      ownSpans: ({ traceId }: EndedOperation) => [roots.get(traceId)],
      onKept: (own: readonly ReceivedSpan[]) => kept.push(own),
    });
    expect(traces.incomplete).toBe(0);
    expect(new Set(kept.map(([root]) => root?.traceId))).toEqual(new Set(traces.list.map(({ traceId }) => traceId)));
  });

  test('waits for a process that does not answer only so long', async () => {
    const recorders = new Recorders();
    recorders.write(1);
    const ask = async (traceIds: readonly string[]) => {
      await recorders.ask(traceIds);
      await new Promise<never>(() => {});
    };
    expect(await finish(recorders, { ask, timeoutMs: 300 })).toMatchObject({ kept: 1 });
  });

  test('says what is missing, and that a node was killed with it', async () => {
    const recorders = new Recorders();
    load(recorders, 100);
    recorders.broadcast(collection.takeWanted());
    await recorders.delivered();
    // n1 dies with all spans that it was not asked for.
    recorders.write(500);
    const { spans } = recorders.builder;
    const slow = recorders.operations.at(-1) as EndedOperation;
    spans.splice(0, Infinity, ...spans.filter((span) => span.instance !== 'n1'));
    const faults = [{ kind: 'crash', nodes: ['n1'], startMs: slow.startMs + 600, endMs: 9_000 }];
    const traces = await finish(recorders, { faults });
    const found = traces.list.find(({ traceId }) => traceId === slow.traceId);
    expect(found?.keptFor).toContain('slowest');
    expect(found?.missing).toEqual([
      'the parent of raft.append of n2',
      "the node's side of attempt 1",
      'n1 was killed at 1.6s before it had sent its last spans',
    ]);
    expect(traces).toMatchObject({ incomplete: 1 });
    // Others of the slowest are complete.
    expect(gapOf(traces)).toBeUndefined();
    expect(gapOf({ ...traces, spansLost: 1 })).toBeDefined();
  });

  test('does not ask for candidates that were replaced before anybody asked', () => {
    const offer = (number: number, responseMs: number) =>
      collection.offer({ ...ENDED, traceId: traceIdOf(number), responseMs, serviceMs: responseMs });
    // All fall into one band, so only the ten slowest and one more can stay.
    for (let number = 1; number <= 100; number++) {
      offer(number, 1 + number / 1e6);
      collection.keepCandidates();
    }
    const wanted = collection.takeWanted();
    expect(wanted).toEqual(expect.arrayContaining([91, 95, 100].map(traceIdOf)));
    expect(wanted.length).toBeLessThanOrEqual(11);
    expect(collection.takeWanted()).toEqual([]);
  });

  test('of a load that was not traced is empty and writes no file', async () => {
    const traces = await finish(new Recorders());
    expect(traces).toEqual({
      kept: 0,
      incomplete: 0,
      spansReceived: 0,
      spansDropped: 0,
      spansLost: 0,
      list: [],
      criticalPaths: [],
    });
    expect(gapOf(traces)).toBeDefined();
    await expect(readFile(join(folder, 'steady', 'traces.jsonl'))).rejects.toThrow('ENOENT');
  });

  test('that had no room for spans says how many', async () => {
    await collection.close();
    collection = await TraceCollection.start({ random: new Random(1), clock: systemClock, limits: { store: { spans: 20 } } });
    const recorders = new Recorders(true);
    load(recorders, 200);
    const traces = await finish(recorders);
    expect(traces.spansDropped).toBeGreaterThan(100);
    expect(traces.incomplete).toBeGreaterThan(5);
  });

  test('stops waiting when it is told to', async () => {
    const recorders = new Recorders();
    recorders.write(1);
    const controller = new AbortController();
    const reason = new Error('enough');
    const ask = () => Promise.resolve(controller.abort(reason));
    await expect(finish(recorders, { ask, signal: controller.signal })).rejects.toBe(reason);
  });
});

const NONE_LOST = { spansLost: 0, spansDropped: 0 };

test('a run is explained when every load and phase has a whole trace of a slowest request, and its time at p99 has a name', () => {
  const trace = (phase: KeptTrace['phase'], missing?: string[], keptFor: KeptTrace['keptFor'] = ['slowest']): KeptTrace => ({
    traceId: 'a'.repeat(32),
    keptFor,
    load: 'registers',
    operation: 'write',
    phase,
    outcome: 'ok',
    startMs: 0,
    responseMs: 1,
    serviceMs: 1,
    ...(missing && { missing }),
  });
  expect(gapOf({ ...NONE_LOST, list: [trace('baseline'), trace('fault', ['the root']), trace('fault')] })).toBeUndefined();
  expect(gapOf({ ...NONE_LOST, list: [trace('baseline'), trace('fault', ['the root'])] })).toBeDefined();
  expect(gapOf({ ...NONE_LOST, list: [trace('baseline', undefined, ['p50'])] })).toBeDefined();
  expect(gapOf({ ...NONE_LOST, list: [trace('warmup', ['the root']), trace('baseline')] })).toBeUndefined();
});

test('a line of a file that is no trace is named', async () => {
  const path = join(folder, 'bad.jsonl');
  await writeFile(path, '{"resourceSpans":[]}\n\n{"resourceSpans":5}\n');
  await expect(readTraces(path)).rejects.toThrow(`${path}:3: resourceSpans must be a list, not 5`);
  await expect(readTraces(join(folder, 'none.jsonl'))).rejects.toThrow('ENOENT');
});

describe('one kept trace', () => {
  function finishOne(scenario: string, changes: Partial<ReceivedSpan> = {}) {
    const recorders = new Recorders();
    recorders.write(1);
    const forwarded: ReceivedSpan[] = [];
    const traces = gatherAndFinish({
      statistics: statisticsOf(recorders.operations),
      ask: () => Promise.resolve(),
      ownSpans: () => recorders.builder.spans.map((span) => ({ ...span, ...changes })),
      onKept: (spans) => forwarded.push(...spans),
      folder,
      scenario,
      faults: [],
      timeoutMs: 0,
    });
    return { traces, forwarded };
  }

  test('has no key of a query or a command line, in the file or on its way to a collector', async () => {
    const attributes = { 'url.full': 'http://api/search?key=k-12345678' };
    const { traces, forwarded } = finishOne('steady', {
      attributes,
      resource: { 'process.command_args': 'api --token=k-12345678' },
    });
    const stored = await readFile(join(folder, (await traces).file ?? ''), 'utf8');
    for (const text of [stored, JSON.stringify(forwarded)]) {
      expect(text).toContain('http://api/search?key=***');
      expect(text).not.toContain('k-12345678');
    }
  });

  test('counts as lost if its file cannot be written, and is still summed up and forwarded', async () => {
    const { traces, forwarded } = finishOne('no-such-folder');
    const result = await traces;
    expect(result).toMatchObject({ kept: 1, spansLost: forwarded.length });
    expect(result.lostBecause).toMatch(/^traces.jsonl could not be written: ENOENT/);
    expect(result.file).toBeUndefined();
    expect(gapOf(result)).toBeDefined();
  });
});
