// Makes and measures the gRPC calls of flows. All clients of a generator share one transport and one cache of methods.

import { errorMessage } from '../../../runtime/error-message.ts';
import { sentTraceparent } from '../../../telemetry/sent-context.ts';
import { ScenarioError } from '../../options/options.ts';
import { addressBook, inTurn, servicesOf } from '../addresses.ts';
import type { SharedContext } from '../driver.ts';
import { callGrpc } from '../grpc/call.ts';
import type { GrpcChannel } from '../grpc/channel.ts';
import { FrameError, frameOf } from '../../../runtime/http2/grpc-frames.ts';
import { grpc } from '../grpc/grpc.ts';
import { encodeRequest, findMethod } from '../grpc/method.ts';
import { decodeMessage } from '../grpc/protobuf-decode.ts';
import type { Method } from '../grpc/protobuf-schema.ts';
import { Replies } from '../grpc/replies.ts';
import { encodeMetadata } from '../grpc/request-headers.ts';
import { createGrpcTransport, type GrpcTransport } from '../grpc/transport.ts';
import { markSource } from '../error-sources.ts';
import { findMissingValue } from '../hints.ts';
import { shownJson, withTags } from '../measures.ts';
import { nameIn } from '../tags.ts';
import type { RequestSpan } from '../request-span.ts';
import { adviseOnTimeout, type ClientUse } from './client-use.ts';
import type { CallOptions } from './inputs.ts';
import { RequestError, unsendable, unsent } from './request-error.ts';
import { RequestTrace } from './request-trace.ts';
import { isCounted, StreamTimes } from './stream-times.ts';
import { isRetryable } from '../operation.ts';

interface CallUse {
  readonly use: ClientUse;
  readonly signal: AbortSignal;
}

/** Pass this factory to `DriverContext.shared`. @throws ScenarioError */
export async function connectCalls(context: SharedContext): Promise<GrpcCalls> {
  const options = context.clients?.grpc ?? { importPaths: [] };
  return new GrpcCalls(context, await createGrpcTransport('clients.grpc', options, context.clock));
}

export class GrpcCalls {
  readonly #context: SharedContext;
  readonly #transport: GrpcTransport;
  readonly #next: (() => string) | undefined;
  readonly #address: (service: string) => string;
  readonly #methods = new Map<string, Promise<Method>>();

  constructor(context: SharedContext, transport: GrpcTransport) {
    this.#context = context;
    this.#transport = transport;
    this.#next = context.endpoints.length === 0 ? undefined : inTurn(context.endpoints);
    this.#address = addressBook(servicesOf(context));
  }

  /** Rejects with RequestError, or with a TypeError if the call cannot be made. */
  async call(path: string, request: unknown, options: CallOptions, { use, signal }: CallUse): Promise<unknown> {
    const { clock, tracer, transcript, clients } = this.#context;
    const timeout = use.chooseTimeout('grpc', options.timeout, clients?.grpc?.timeoutMs);
    const channel = this.#channelOf(options.service);
    const method = await this.#methodOf(path, channel);
    const frames = usable(() => encodeRequest('the request', method, request).map(frameOf));
    const { counts } = options;
    const name = nameIn(options) ?? path;
    const measures = withTags(this.#context.measures, options.tags);
    const metadata = { ...clients?.grpc?.metadata, ...options.metadata };
    const headers = usable(() => encodeMetadata(metadata));
    use.hints?.addMissingValue(name, findMissingValue('', metadata));
    if (this.#context.awaitTurn !== undefined) await this.#context.awaitTurn();
    const trace = RequestTrace.begin(tracer, grpc.requestSpan as RequestSpan, name);
    const traceparent = sentTraceparent(trace?.context);
    if (traceparent !== undefined) headers['traceparent'] = traceparent;
    const times = method.replyStream ? new StreamTimes(measures, use.load, name, clock) : undefined;
    const replies = new Replies(method, options, 'keep');
    const doesCount = (message: Buffer): boolean => {
      if (counts === undefined) return true;
      const reply = decodeMessage(message, method.reply);
      try {
        return isCounted(counts, reply);
      } catch (error) {
        throw new FrameError(`the function counts failed: ${errorMessage(error)}`);
      }
    };
    const beganMs = clock.now();
    const result = await callGrpc({
      channel,
      clock,
      beganMs,
      path: `/${path}`,
      headers,
      frames,
      maxMessageBytes: options.maxAnswerBytes,
      onMessage(bytes, start, end) {
        const isLast = replies.add(bytes, start, end);
        times?.arrived();
        if (times !== undefined && doesCount(bytes.subarray(start, end))) times.event();
        return isLast;
      },
      timeoutMs: timeout.ms,
      signal,
    });
    const endMs = clock.now();
    const exchange = { ...result.exchange, line: { method: path, url: channel.endpoint } };
    let answer = replies.judge({ ...result, exchange });
    // Advise raising the timeout only if the client's own deadline passed. A longer timeout would not help if the server reported
    // its deadline.
    if (answer.outcome !== 'ok' && answer.code === 'DEADLINE_EXCEEDED' && !result.isStated)
      answer = { ...answer, message: `${result.message}; ${adviseOnTimeout(timeout)}` };
    const code = answer.outcome === 'ok' ? undefined : answer.code;
    trace?.end(code, exchange);
    use.hasRetryableRequest ||= isRetryable(answer);
    if (use.load !== undefined) measures?.request(use.load, name, beganMs, endMs, answer, undefined, undefined, use.iteration);
    const reply = code === undefined ? replies.decode() : undefined;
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
    this.#transport.close();
  }

  #channelOf(service: string | undefined): GrpcChannel {
    const endpoint = service === undefined ? this.#next?.() : this.#address(service);
    if (endpoint === undefined)
      throw unsendable("the system has no gRPC servers: write external({ endpoints: ['host:port'] })", 'no-endpoint');
    return this.#transport.channelTo(endpoint);
  }

  /** Looks a method up once. After a failure, the next call tries again. */
  #methodOf(path: string, channel: GrpcChannel): Promise<Method> {
    let method = this.#methods.get(path);
    if (method === undefined) {
      this.#methods.set(path, (method = this.#find(path, channel)));
      method.catch(() => this.#methods.delete(path));
    }
    return method;
  }

  async #find(path: string, channel: GrpcChannel): Promise<Method> {
    if (!/^[\w.]+\/\w+$/.test(path)) throw unsendable(`a gRPC method must be written as 'package.Service/Method', not '${path}'`);
    const service = path.slice(0, path.indexOf('/'));
    const { services, source } = await this.#transport.describe(service, channel).catch((error: unknown) => {
      throw unsent(
        `cannot get the description of '${service}' from the server: ${errorMessage(error)}; give the .proto file as clients.grpc.proto`,
        'UNAVAILABLE',
      );
    });
    return usable(() => findMethod(path, services, source));
  }
}

/** Calls `make`, and turns a ScenarioError into the TypeError of an invalid call. */
export function usable<T>(make: () => T): T {
  try {
    return make();
  } catch (error) {
    throw error instanceof ScenarioError ? unsendable(error.problems.join('; ')) : error;
  }
}
