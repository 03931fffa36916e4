// The gRPC channels and methods that all clients of a generator share.

import { errorMessage } from '../../../runtime/error-message.ts';
import { sentTraceparent } from '../../../telemetry/sent-context.ts';
import { ScenarioError } from '../../result/options/options.ts';
import { addressBook, inTurn, servicesOf } from '../addresses.ts';
import type { SharedContext } from '../driver.ts';
import { callGrpc } from '../grpc/call.ts';
import { GrpcChannel } from '../grpc/channel.ts';
import { answerOf, headersOf } from '../grpc/driver.ts';
import { FrameError, frameOf } from '../grpc/frames.ts';
import { grpc } from '../grpc/grpc.ts';
import { encodeRequest, findMethod } from '../grpc/method.ts';
import { checkMessage, decodeMessage } from '../grpc/protobuf-decode.ts';
import { readProto } from '../grpc/protobuf-files.ts';
import type { Method, Services } from '../grpc/protobuf-schema.ts';
import { describeService, listServices } from '../grpc/reflection.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import { markSource } from '../error-sources.ts';
import { shownJson } from '../measures.ts';
import type { RequestSpan } from '../request-span.ts';
import { type TlsClientOptions, tlsOptionsAt } from '../tls.ts';
import { adviseOnTimeout, type ClientUse } from './client-use.ts';
import type { CallOptions } from './inputs.ts';
import { RequestError, unsendable, unsent } from './request-error.ts';
import { RequestTrace } from './request-trace.ts';
import { StreamTimes } from './stream-times.ts';

/** What a reply takes in memory besides its bytes, so that empty ones count too. */
const BYTES_PER_REPLY = 100;

interface CallUse {
  readonly use: ClientUse;
  readonly signal: AbortSignal;
}

/** For `DriverContext.shared`. @throws ScenarioError */
export async function connectCalls(context: SharedContext): Promise<GrpcCalls> {
  const { proto, importPaths = [] } = context.clients?.grpc ?? {};
  if (proto === undefined) return new GrpcCalls(context, undefined);
  const services = await readProto(proto, importPaths).catch((error: unknown) => {
    throw new ScenarioError([`clients.grpc.proto: '${proto}' cannot be loaded: ${errorMessage(error)}`], { cause: error });
  });
  return new GrpcCalls(context, services);
}

export class GrpcCalls {
  readonly #context: SharedContext;
  /** Undefined to ask the servers. */
  readonly #services: Services | undefined;
  readonly #tls: TlsClientOptions | undefined;
  readonly #next: (() => string) | undefined;
  readonly #address: (service: string) => string;
  readonly #channels = new Map<string, GrpcChannel>();
  readonly #methods = new Map<string, Promise<Method>>();

  constructor(context: SharedContext, services: Services | undefined) {
    const tls = context.clients?.grpc?.tls;
    this.#context = context;
    this.#services = services;
    this.#tls = tls && tlsOptionsAt('clients.grpc.tls', tls);
    this.#next = context.endpoints.length === 0 ? undefined : inTurn(context.endpoints);
    this.#address = addressBook(servicesOf(context));
  }

  /** Rejects with RequestError, or with a TypeError if the call cannot be made. */
  async call(path: string, request: unknown, options: CallOptions, { use, signal }: CallUse): Promise<unknown> {
    const { clock, tracer, measures, transcript, clients } = this.#context;
    const timeout = use.chooseTimeout('grpc', options.timeout, clients?.grpc?.timeoutMs);
    const channel = this.#channelOf(options.service);
    const method = await this.#methodOf(path, channel);
    const frames = usable(() => encodeRequest('the request', method, request).map(frameOf));
    const { name = path } = options;
    const metadata = { ...clients?.grpc?.metadata, ...options.metadata };
    const headers = { ...headersOf({ metadata }) } as Record<string, string>;
    const trace = RequestTrace.begin(tracer, grpc.requestSpan as RequestSpan, name);
    const traceparent = sentTraceparent(trace?.context);
    if (traceparent !== undefined) headers['traceparent'] = traceparent;
    const times = method.replyStream ? new StreamTimes(measures, use.load, name, clock) : undefined;
    const messages: Buffer[] = [];
    let keptBytes = 0;
    const beganMs = clock.now();
    const result = await callGrpc({
      channel,
      clock,
      beganMs,
      path: `/${path}`,
      headers,
      frames,
      onMessage(message) {
        checkMessage(message);
        if (messages.length > 0 && !method.replyStream)
          throw new FrameError('the server sent several replies, but the method has one');
        if ((keptBytes += message.length + BYTES_PER_REPLY) > DEFAULT_MAX_ANSWER_BYTES)
          throw new FrameError(
            `the replies exceed ${DEFAULT_MAX_ANSWER_BYTES >> 20} MiB; the option replies ends a call earlier`,
            true,
          );
        times?.arrived();
        times?.event();
        return messages.push(message) === options.replies;
      },
      timeoutMs: timeout.ms,
      signal,
    });
    const endMs = clock.now();
    const exchange = { ...result.exchange, line: { method: path, url: channel.endpoint } };
    let answer = answerOf({ ...result, exchange }, messages.length, method);
    // A server may report a deadline of its own, which no option of ours changes.
    if (answer.outcome !== 'ok' && answer.code === 'DEADLINE_EXCEEDED' && !result.isStated)
      answer = { ...answer, message: `${result.message}; ${adviseOnTimeout(timeout)}` };
    const code = answer.outcome === 'ok' ? undefined : answer.code;
    trace?.end(code, exchange);
    if (use.load !== undefined) measures?.request(use.load, name, beganMs, endMs, answer);
    const replies = code === undefined ? messages.map((message) => decodeMessage(message, method.reply)) : [];
    const reply = method.replyStream ? replies : replies[0];
    transcript?.({
      line: `${path} at ${channel.endpoint}`,
      sent: { headers: Object.entries(metadata), body: shownJson(request) },
      status: code ?? 'OK',
      received: { headers: [], body: code === undefined ? shownJson(reply) : result.message },
      durationMs: endMs - beganMs,
    });
    if (answer.outcome !== 'ok') throw markSource(new RequestError('Grpc', path, answer), 'uncaught-request', name);
    times?.succeeded();
    return reply;
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
  }

  #channelOf(service: string | undefined): GrpcChannel {
    const endpoint = service === undefined ? this.#next?.() : this.#address(service);
    if (endpoint === undefined)
      throw unsendable("the system has no gRPC servers: write external({ endpoints: ['host:port'] })", 'no-endpoint');
    let channel = this.#channels.get(endpoint);
    if (channel === undefined) {
      const options = { endpoint, tls: this.#tls, connections: undefined, clock: this.#context.clock };
      this.#channels.set(endpoint, (channel = new GrpcChannel(options)));
    }
    return channel;
  }

  /** After a failure, the next call asks again. */
  #methodOf(path: string, channel: GrpcChannel): Promise<Method> {
    let method = this.#methods.get(path);
    if (method === undefined) {
      this.#methods.set(path, (method = this.#find(path, channel)));
      method.catch(() => this.#methods.delete(path));
    }
    return method;
  }

  async #find(path: string, channel: GrpcChannel): Promise<Method> {
    if (!/^[\w.]+\/\w+$/.test(path)) throw unsendable(`a method is written 'package.Service/Method', not '${path}'`);
    const services = this.#services ?? (await this.#describe(path.slice(0, path.indexOf('/')), channel));
    const source = this.#context.clients?.grpc?.proto ?? `the server at ${channel.endpoint}`;
    return usable(() => findMethod('', { method: path }, services, source));
  }

  async #describe(service: string, channel: GrpcChannel): Promise<Services> {
    const { clock } = this.#context;
    try {
      const services = await describeService(channel, clock, service);
      return services.has(service) ? services : new Map((await listServices(channel, clock)).map((name) => [name, new Map()]));
    } catch (error) {
      throw unsent(
        `the server cannot be asked for '${service}': ${errorMessage(error)}; clients.grpc.proto names a .proto file`,
        'UNAVAILABLE',
      );
    }
  }
}

/** Words the problems of a workload's options for a call in a function. */
function usable<T>(make: () => T): T {
  try {
    return make();
  } catch (error) {
    throw error instanceof ScenarioError ? unsendable(error.problems.join('; ').replace('loads..workload.method: ', '')) : error;
  }
}
