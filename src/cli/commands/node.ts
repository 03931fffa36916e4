// `windtunnel node`: runs one node of a cluster. Launchers and the container image start it.

import { createInterface } from 'node:readline';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { systemClock } from '../../runtime/clock.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import { canariesOf } from '../../reference/node/canary.ts';
import { Injections, obey } from '../../reference/node/injections.ts';
import { readSecret, userSecret } from '../../runtime/shared-secret.ts';
import { isLoopback } from '../../runtime/loopback.ts';
import { type NodeOptions, type RunningNode, startNode } from '../../reference/node/node.ts';
import { DamagedStoreError } from '../../reference/node/replica.ts';
import type { NodeEvent } from '../../reference/rpc/node-event.ts';
import { encodeOtlp } from '../../telemetry/otlp-encoder.ts';
import { outgoingSpan, resourceOf } from '../../telemetry/readable-span.ts';
import { NODE_SERVICE, resourceFrom } from '../../telemetry/resource.ts';
import { parseTraceDestination } from '../../telemetry/trace-destination.ts';
import { Tracing } from '../../telemetry/tracing.ts';
import {
  type CommandDefinition,
  flag,
  type Invocation,
  list,
  type OptionName,
  type OptionSpecs,
  readNamedFile,
  text,
  wholeNumber,
} from '../command.ts';
import { readTiming, TIMING_OPTIONS } from '../cluster/timing-options.ts';

const OPTIONS = {
  id: { placeholder: 'ID', description: 'name of this node' },
  cluster: { placeholder: 'ID', description: 'name of the cluster; nodes of another one are refused' },
  listen: { placeholder: 'HOST:PORT', description: 'where to serve gRPC' },
  http: { placeholder: 'HOST:PORT', description: 'where to serve HTTP' },
  data: { placeholder: 'DIR', description: 'data folder of this node' },
  peer: { multiple: true, placeholder: 'ID=HOST:PORT', description: 'where another node is; once for each' },
  founders: {
    placeholder: 'LIST',
    description:
      'nodes that vote when the cluster is founded, separated by commas, the same for every node; others can be added later',
    defaultText: 'this node and its peers',
  },
  advertise: {
    multiple: true,
    placeholder: 'ID=HOST:PORT,...',
    description:
      'where clients reach a node, when that is not where its peers do: an address for each network they come from, in the same order for every node',
  },
  'kept-log': {
    placeholder: 'BYTES',
    description: 'how much log to keep for lagging followers; one that is further behind gets a copy of the database',
    defaultText: '8 MiB',
  },
  'lease-clock-ratio': {
    placeholder: 'RATIO',
    description:
      'read under a lease, which is safe while no clock runs more than RATIO times as fast as another; the same for every node',
    defaultText: 'a majority confirms every read',
  },
  ...TIMING_OPTIONS,
  'secret-file': {
    placeholder: 'FILE',
    description: 'secret that authenticates the nodes of a cluster, the same for all of them',
    defaultText: "this user's local secret",
  },
  'tls-cert': { placeholder: 'FILE', description: 'certificate of this node (PEM); turns TLS on' },
  'tls-key': { placeholder: 'FILE', description: 'private key of the certificate (PEM)' },
  'tls-ca': { placeholder: 'FILE', description: 'the authority that signed the certificates of all nodes' },
  'token-file': { placeholder: 'FILE', description: 'token that clients must present' },
  insecure: {
    description: 'listen on any address without TLS, and trust every connection as a node; for closed networks',
  },
  'exit-with-parent': { description: 'stop when standard input ends' },
  'keep-spans': { description: 'keep the spans of the last seconds for clients that ask for them' },
  traces: {
    placeholder: 'KIND=WHERE',
    description: 'where the spans of sampled traces go; the others are kept as with --keep-spans',
  },
  'fault-control': { description: 'let faults be injected through standard input (with --exit-with-parent)' },
} satisfies OptionSpecs;

type NodeInvocation = Invocation<typeof OPTIONS>;

export const node: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  async run(invocation) {
    const { promise: ended, resolve: end } = Promise.withResolvers<number>();
    const id = required(invocation, 'id');
    const injections = flag(invocation, 'fault-control') ? new Injections(systemClock) : undefined;
    // Events use the machine's clock, even if the node's clock is skewed, so that all nodes share one timeline.
    const say = (event: DistributiveOmit<NodeEvent, 'time' | 'node'>) =>
      process.stdout.write(`${JSON.stringify({ ...event, time: systemClock.wallTime(), node: id })}\n`);
    const traced = await tracingOf(invocation, id);
    let running: RunningNode | undefined;
    let restart = Promise.resolve();
    const start = async () => {
      await running?.stop();
      running = await startNode(options);
    };
    const startAgain = () => start().catch(() => end(EXIT.error));
    const options: NodeOptions = {
      id,
      ...(await settingsOf(invocation)),
      clock: injections?.clock ?? systemClock,
      random: new Random(freshSeed()),
      canaries: canariesOf(process.env),
      aroundLog: injections?.around,
      ...traced?.options,
      onEvent: say,
      onFatal(error) {
        if (error instanceof DamagedStoreError) restart = startAgain();
        else end(EXIT.error);
      },
    };
    await start();
    // After a signal only this node ends, so it hands over its leadership first. When the harness closes standard input, all
    // nodes end, and no handover is needed.
    let endsAlone = false;
    for (const signal of ['SIGINT', 'SIGTERM'] as const)
      process.once(signal, () => {
        endsAlone = true;
        end(EXIT.passed);
      });
    if (flag(invocation, 'exit-with-parent')) {
      // The pipe closes when the parent process exits, for whatever reason.
      process.stdin.on('end', () => end(EXIT.passed)).on('error', () => end(EXIT.passed));
      createInterface({ input: process.stdin }).on('line', (line) => say(obey(line, injections)));
    }
    const code = await ended;
    injections?.end();
    // A disk or statement that never finishes must not keep the process alive. Killing the process is safe: it is like a crash,
    // and a crash loses no data.
    const cancelKill = systemClock.schedule(STOP_TIMEOUT_MS, () => {
      say({ event: 'stopped', reason: `the node did not end within ${STOP_TIMEOUT_MS} ms, so it was killed` });
      process.kill(process.pid, 'SIGKILL');
    });
    await restart;
    // Export the sampled traces before stopping, because a leader can fetch its followers' spans only while the leader runs.
    traced?.tracing.exportSampled();
    if (endsAlone) await running?.handOver();
    await running?.stop();
    cancelKill();
    if (traced !== undefined) {
      await traced.tracing.close(TRACES_TIMEOUT_MS);
      say({ event: 'traces', ...traced.tracing.counts });
    }
    process.stdin.destroy();
    return code;
  },
};

/** Returns the node options that come directly from flags. */
async function settingsOf(invocation: NodeInvocation) {
  return {
    clusterId: required(invocation, 'cluster'),
    listen: address(required(invocation, 'listen'), 'listen'),
    http: address(required(invocation, 'http'), 'http'),
    dataFolder: required(invocation, 'data'),
    peers: peersOf(invocation),
    founders: text(invocation, 'founders')?.split(','),
    ...(await accessOf(invocation)),
    advertised: new Map(addressesOf(invocation, 'advertise')),
    keptLogBytes: wholeNumber(invocation, 'kept-log', 0, 2 ** 40),
    leaseClockRatio: clockRatioOf(invocation),
    ...readTiming(invocation),
  } satisfies Partial<NodeOptions>;
}

async function accessOf(invocation: NodeInvocation): Promise<Pick<NodeOptions, 'secret' | 'tls' | 'token'>> {
  const [cert, key, ca] = (['tls-cert', 'tls-key', 'tls-ca'] as const).map((name) => text(invocation, name));
  const isInsecure = flag(invocation, 'insecure');
  const [secretFile, tokenFile] = [text(invocation, 'secret-file'), text(invocation, 'token-file')];
  if (cert === undefined && !isInsecure) {
    for (const name of ['listen', 'http'] as const)
      if (!isLoopback(required(invocation, name)))
        throw new UsageError(
          `--${name}=${required(invocation, name)} can be reached from other machines: give --tls-cert, --tls-key and --tls-ca, or --insecure for a closed network`,
        );
  }
  if ((cert ?? key ?? ca) !== undefined && (cert === undefined || key === undefined || ca === undefined))
    throw new UsageError('--tls-cert, --tls-key and --tls-ca must be given together');
  return {
    secret: secretFile ? await readSecret(secretFile) : isInsecure ? undefined : await userSecret(process.env),
    token: tokenFile === undefined ? undefined : await readSecret(tokenFile),
    tls:
      cert === undefined || key === undefined || ca === undefined
        ? undefined
        : { cert: await readNamedFile(cert), key: await readNamedFile(key), ca: await readNamedFile(ca) },
  };
}

function clockRatioOf(invocation: NodeInvocation): number | undefined {
  const given = text(invocation, 'lease-clock-ratio');
  if (given === undefined) return undefined;
  if (!(Number(given) >= 1)) throw new UsageError(`--lease-clock-ratio takes a number of at least 1, not '${given}'`);
  return Number(given);
}

/** Time limit for a clean stop. Below the 10 s after which Docker kills a container. */
const STOP_TIMEOUT_MS = 6_000;

/** Time for a stopping node to send its last spans. */
const TRACES_TIMEOUT_MS = 2_000;

interface NodeTracing {
  readonly tracing: Tracing;
  readonly options: Pick<NodeOptions, 'tracer' | 'traceCounts' | 'takeSpans'>;
}

async function tracingOf(invocation: NodeInvocation, id: string): Promise<NodeTracing | undefined> {
  const traces = text(invocation, 'traces');
  if (traces === undefined && !flag(invocation, 'keep-spans')) return undefined;
  const resource = resourceFrom(process.env, NODE_SERVICE, { 'service.instance.id': id });
  const destination = traces === undefined ? undefined : parseTraceDestination(traces, process.env);
  const tracing = await Tracing.start({ resource, destination });
  const origin = resourceOf(resource);
  return {
    tracing,
    options: {
      tracer: tracing.tracer,
      traceCounts: () => tracing.counts,
      *takeSpans(traceIds) {
        for (const spans of tracing.take(traceIds)) yield encodeOtlp(spans.map((span) => outgoingSpan(span, origin)));
      },
    },
  };
}

type DistributiveOmit<T, K extends PropertyKey> = T extends unknown ? Omit<T, K> : never;

function required(invocation: NodeInvocation, name: OptionName<typeof OPTIONS, string>): string {
  const value = text(invocation, name);
  if (value === undefined || value === '') throw new UsageError(`node needs --${name}`);
  return value;
}

function address(value: string, name: string): string {
  if (!/^.+:\d+$/.test(value)) throw new UsageError(`--${name} takes HOST:PORT, not '${value}'`);
  return value;
}

function peersOf(invocation: NodeInvocation): Map<string, string> {
  return new Map(
    addressesOf(invocation, 'peer').map(([id, [where = '', another]]) => {
      if (another !== undefined) throw new UsageError(`--peer takes one address of ${id}, not both ${where} and ${another}`);
      return [id, where];
    }),
  );
}

function addressesOf(
  invocation: NodeInvocation,
  name: OptionName<typeof OPTIONS, readonly string[]>,
): (readonly [id: string, addresses: readonly string[]])[] {
  return list(invocation, name).map((word) => {
    const [, id, list] = /^([^=]+)=(.+)$/.exec(word) ?? [];
    const addresses = list?.split(',') ?? [];
    if (id === undefined || addresses.length === 0 || addresses.some((where) => !/^.+:\d+$/.test(where)))
      throw new UsageError(`--${name} takes ID=HOST:PORT, not '${word}'`);
    return [id, addresses];
  });
}
