// A real Jaeger on loopback that keeps traces in memory. CONTRIBUTING.md says how to get one.
// tools/pictures.ts uses it too, so it must work outside vitest.

import { spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JaegerSpan } from '../../../../src/harness/observe/traces/testing/jaeger-path.ts';
import { freePorts } from '../../../../src/harness/systems/members/free-ports.ts';
import { assert } from '../../../../src/runtime/assert.ts';
import { systemClock } from '../../../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../../../src/runtime/random.ts';
import { poll } from '../../../../src/runtime/wait.ts';

const PATIENCE = { timeoutMs: 60_000, intervalMs: 50 };

/** The program of conda-forge's build, which is older than OTLP in Jaeger. */
const VERSION_1 = 'jaeger-all-in-one';

/** Whether there is a Jaeger of version 2. */
export function takesOtlp(): boolean {
  return spawnSync('jaeger', ['version']).status === 0;
}

/** Returns why there is no Jaeger to test with, or undefined if there is. */
export function jaegerMissing(): string | undefined {
  return takesOtlp() || spawnSync(VERSION_1, ['version']).status === 0 ? undefined : `there is no ${VERSION_1} or jaeger on PATH`;
}

interface StoredSpan extends JaegerSpan {
  readonly name: string;
  readonly service: string;
  readonly tags: Readonly<Record<string, unknown>>;
  /** Problems that Jaeger found, such as an unknown parent. */
  readonly warnings: readonly string[];
}

interface StoredTrace {
  readonly traceId: string;
  readonly spans: readonly StoredSpan[];
}

export interface Jaeger extends AsyncDisposable {
  /** host:port for each way to send spans. */
  readonly otlp: string;
  readonly thrift: string;
  readonly udp: string;
  /** Address of the API and the page. */
  readonly origin: string;
  /** Returns all traces with a span of the service. */
  traces(service: string): Promise<StoredTrace[]>;
}

/** A trace as the API returns it. */
interface ApiTrace {
  readonly traceID: string;
  readonly spans: readonly {
    readonly spanID: string;
    readonly operationName: string;
    readonly references: readonly { readonly refType: string; readonly spanID: string }[];
    readonly startTime: number;
    readonly duration: number;
    readonly processID: string;
    readonly tags: readonly { readonly key: string; readonly value: unknown }[];
    readonly warnings: readonly string[] | null;
  }[];
  readonly processes: Readonly<Record<string, { readonly serviceName: string }>>;
}

type Addresses = Readonly<Record<'otlp' | 'thrift' | 'udp' | 'query' | 'queryGrpc', string>>;

function flagsOfVersion2(folder: string, { otlp, thrift, udp, query, queryGrpc }: Addresses): string[] {
  const config = {
    service: {
      extensions: ['jaeger_storage', 'jaeger_query'],
      pipelines: { traces: { receivers: ['otlp', 'jaeger'], exporters: ['jaeger_storage_exporter'] } },
      telemetry: { metrics: { level: 'none' }, logs: { level: 'warn' } },
    },
    extensions: {
      jaeger_storage: { backends: { memory: { memory: { max_traces: 100_000 } } } },
      jaeger_query: { storage: { traces: 'memory' }, http: { endpoint: query }, grpc: { endpoint: queryGrpc } },
    },
    receivers: {
      otlp: { protocols: { http: { endpoint: otlp } } },
      jaeger: { protocols: { thrift_http: { endpoint: thrift }, thrift_binary: { endpoint: udp } } },
    },
    exporters: { jaeger_storage_exporter: { trace_storage: 'memory' } },
  };
  const path = join(folder, 'jaeger.json');
  writeFileSync(path, JSON.stringify(config));
  return ['--config', path];
}

/** Version 1 opens all its ports, so the unused ones need free addresses too. */
function flagsOfVersion1({ thrift, udp, query, queryGrpc }: Addresses, spare: readonly string[]): string[] {
  const unused = [
    'admin.http.host-port',
    'collector.grpc-server.host-port',
    'http-server.host-port',
    'processor.jaeger-compact.server-host-port',
    'processor.zipkin-compact.server-host-port',
  ];
  return [
    '--log-level=warn',
    `--collector.http-server.host-port=${thrift}`,
    '--collector.queue-size=100000',
    `--processor.jaeger-binary.server-host-port=${udp}`,
    `--query.http-server.host-port=${query}`,
    `--query.grpc-server.host-port=${queryGrpc}`,
    ...unused.map((flag, at) => `--${flag}=${spare[at]}`),
  ];
}

/** @param folder for the configuration */
export async function startJaeger(folder: string): Promise<Jaeger> {
  const ports = await freePorts(10, new Random(freshSeed()));
  const [otlp = '', thrift = '', udp = '', query = '', queryGrpc = '', ...spare] = ports.map((port) => `127.0.0.1:${port}`);
  const addresses = { otlp, thrift, udp, query, queryGrpc };
  const [program, flags] = takesOtlp()
    ? ['jaeger', flagsOfVersion2(folder, addresses)]
    : [VERSION_1, flagsOfVersion1(addresses, spare)];
  // Version 1 traces its own queries, and would send them to the usual port of an agent.
  const child = spawn(program, flags, { env: { ...process.env, JAEGER_DISABLED: 'true' }, stdio: ['ignore', 'ignore', 'pipe'] });
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => (said += chunk.toString()));
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const origin = `http://${query}`;
  const ask = async (path: string): Promise<unknown> => {
    const response = await fetch(`${origin}/api/${path}`);
    assert(response.status === 200, `Jaeger responds to ${path} with 200, not ${response.status}`);
    return ((await response.json()) as { readonly data: unknown }).data;
  };
  const jaeger: Jaeger = {
    otlp,
    thrift,
    udp,
    origin,
    async traces(service) {
      const found = (await ask(`traces?service=${service}&limit=100000&lookback=1h`)) as readonly ApiTrace[];
      return found.map(storedTrace);
    },
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL');
      await ended;
    },
  };
  const responds = (): Promise<boolean> =>
    ask('services').then(
      () => true,
      () => false,
    );
  const isDecided = await poll(systemClock, PATIENCE, () => child.exitCode !== null || responds());
  if (isDecided !== true || child.exitCode !== null) {
    await jaeger[Symbol.asyncDispose]();
    throw new Error(`Jaeger did not start: ${said}`);
  }
  return jaeger;
}

function storedTrace({ traceID, spans, processes }: ApiTrace): StoredTrace {
  return {
    traceId: traceID,
    spans: spans.map((span) => ({
      spanId: span.spanID,
      parentSpanId: span.references.find(({ refType }) => refType === 'CHILD_OF')?.spanID,
      fromUs: span.startTime,
      toUs: span.startTime + span.duration,
      name: span.operationName,
      service: processes[span.processID]?.serviceName ?? 'no service',
      tags: Object.fromEntries(span.tags.map(({ key, value }) => [key, value])),
      warnings: span.warnings ?? [],
    })),
  };
}
