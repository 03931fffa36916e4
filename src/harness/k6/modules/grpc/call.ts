// Makes and measures one gRPC call of a script, unary or streaming. As in k6, a status throws nothing.

import { sentTraceparent } from '../../../../telemetry/sent-context.ts';
import { usable } from '../../../workloads/clients/grpc-calls.ts';
import { RequestTrace } from '../../../workloads/clients/request-trace.ts';
import { callGrpc, type GrpcCallOptions } from '../../../workloads/grpc/call.ts';
import type { GrpcChannel } from '../../../workloads/grpc/channel.ts';
import { frameOf } from '../../../../runtime/http2/grpc-frames.ts';
import { grpc } from '../../../workloads/grpc/grpc.ts';
import { encodeRequest } from '../../../workloads/grpc/method.ts';
import { decodeMessage } from '../../../workloads/grpc/protobuf-decode.ts';
import type { Method } from '../../../workloads/grpc/protobuf-schema.ts';
import { Replies } from '../../../workloads/grpc/replies.ts';
import { encodeMetadata, type RequestHeaders } from '../../../workloads/grpc/request-headers.ts';
import { GRPC_STATUS } from '../../../workloads/grpc/status-names.ts';
import { shownJson } from '../../../workloads/measures.ts';
import type { Answer } from '../../../workloads/operation.ts';
import type { RequestSpan } from '../../../workloads/request-span.ts';
import { parseK6Duration } from '../../duration.ts';
import type { Tags } from '../../series.ts';
import type { ScriptUser, UserHost } from '../../user.ts';
import { SCRIPT_TIMEOUT_MS } from '../../valid-script.ts';
import { toBuffer } from '../bytes.ts';

export interface CallParams {
  readonly authority?: string;
  readonly discardResponseMessage?: boolean;
  readonly metadata?: Readonly<Record<string, unknown>>;
  /** The earlier name of `metadata`. */
  readonly headers?: Readonly<Record<string, unknown>>;
  readonly tags?: Tags;
  readonly timeout?: unknown;
}

/** A method of a connected client. */
export interface CallTarget {
  readonly channel: GrpcChannel;
  /** The server's address, as the script has written it. */
  readonly authority: string;
  /** 'package.Service/Method' */
  readonly path: string;
  readonly method: Method;
  readonly maxReceiveSize?: number | undefined;
  readonly maxSendSize?: number | undefined;
}

export interface GrpcResponse {
  status: number;
  message: unknown;
  readonly headers: Record<string, string[]>;
  readonly trailers: Record<string, string[]>;
  error: { readonly code: number; readonly message: string; readonly details: readonly unknown[] } | null;
}

/** A stream has no time limit in k6. */
const STREAM_TIMEOUT_MS = 24 * 3_600_000;

export class ScriptCall {
  readonly tags: Tags;
  readonly #user: ScriptUser;
  readonly #host: UserHost;
  readonly #target: CallTarget;
  readonly #params: CallParams;
  readonly #headers: RequestHeaders;
  readonly #timeoutMs: number | undefined;

  /** Sends nothing yet. @throws TypeError for wrong parameters */
  constructor(user: ScriptUser, target: CallTarget, params: CallParams) {
    [this.#user, this.#host, this.#target, this.#params] = [user, user.requireRunning('a gRPC call'), target, params];
    const [service, method] = target.path.split('/');
    this.tags = {
      url: `${target.authority}/${target.path}`,
      name: `/${target.path}`,
      service,
      method,
      group: user.group,
      ...params.tags,
    };
    const metadata = Object.entries(params.metadata ?? params.headers ?? {}).map(
      ([name, value]) =>
        [name, name.endsWith('-bin') ? toBuffer(value, `the metadata '${name}'`).toString('base64') : value] as const,
    );
    const own = { ':authority': params.authority ?? target.authority, 'user-agent': user.script.options.userAgent };
    this.#headers = usable(() => encodeMetadata({ ...own, ...Object.fromEntries(metadata) }));
    this.#timeoutMs = params.timeout === undefined ? undefined : parseK6Duration(params.timeout, 'the timeout of a call');
  }

  get takesStream(): boolean {
    return this.#target.method.requestStream;
  }

  /** @throws TypeError if the message does not fit the method */
  encode(message: unknown): Buffer[] {
    const { method, maxSendSize } = this.#target;
    const encoded = usable(() => encodeRequest('the request', method, message));
    if (maxSendSize && encoded.some(({ length }) => length > maxSendSize))
      throw new TypeError(
        `the request is larger than maxSendSize, ${maxSendSize} bytes; send a smaller message, or raise maxSendSize in client.connect()`,
      );
    return encoded.map(frameOf);
  }

  /** @param stream present if the script writes and reads the messages one by one */
  async send(
    frames: readonly Buffer[],
    stream?: Pick<GrpcCallOptions, 'onWritable'> & { onData(message: unknown): void },
  ): Promise<GrpcResponse> {
    const [user, host, { channel, path, method, maxReceiveSize }] = [this.#user, this.#host, this.#target];
    const { clock, use, shared } = host;
    if (shared.context.awaitTurn !== undefined) await shared.context.awaitTurn(stream !== undefined);
    if (user.isOver(host)) return user.abandonIn(host);
    const name = String(this.#params.tags?.['name'] ?? path);
    const response: GrpcResponse = { status: 0, message: null, headers: {}, trailers: {}, error: null };
    const replies = new Replies(method, {}, 'count');
    const trace = RequestTrace.begin(shared.context.tracer, grpc.requestSpan as RequestSpan, name);
    const abort = new AbortController();
    const open = { isKept: false, isListening: false, close: (): void => abort.abort() };
    const beganMs = clock.now();
    use.sockets.add(open);
    const result = await callGrpc({
      channel,
      clock,
      beganMs,
      frames,
      path: `/${path}`,
      headers: this.#headers,
      traceparent: 'traceparent' in this.#headers ? undefined : sentTraceparent(trace?.context),
      maxMessageBytes: maxReceiveSize || undefined,
      timeoutMs: this.#timeoutMs ?? (stream ? STREAM_TIMEOUT_MS : (host.timeoutMs ?? SCRIPT_TIMEOUT_MS)),
      signal: abort.signal,
      onWritable: stream?.onWritable,
      onMetadata(fields, areTrailers) {
        for (const field of fields)
          if (!/^(:|grpc-(status|message)$)/.test(field.name))
            (response[areTrailers ? 'trailers' : 'headers'][field.name] ??= []).push(field.value);
      },
      onMessage: (bytes, start, end) => {
        if (this.#params.discardResponseMessage !== true)
          response.message = decodeMessage(bytes.subarray(start, end), method.reply);
        open.isListening = stream !== undefined;
        stream?.onData(response.message ?? {});
        return replies.add(bytes, start, end);
      },
    });
    use.sockets.delete(open);
    const endMs = clock.now();
    const exchange = { ...result.exchange, line: { method: path, url: channel.endpoint } };
    // A stream that has delivered messages may last until the end of the test.
    const answer: Answer =
      open.isListening && abort.signal.aborted ? { outcome: 'ok', exchange } : replies.judge({ ...result, exchange });
    const code = answer.outcome === 'ok' ? undefined : answer.code;
    trace?.end(code, exchange);
    if (answer.outcome !== 'ok') {
      const status = result.code || GRPC_STATUS.INTERNAL;
      Object.assign(response, { status, message: null, error: { code: status, message: answer.message ?? '', details: [] } });
      if ('grpc-status-details-bin' in response.trailers)
        user.note('error.details of gRPC is empty here; the trailer grpc-status-details-bin has its bytes');
    }
    shared.context.transcript?.({
      line: `${path} at ${channel.endpoint}`,
      sent: { headers: [] },
      status: code ?? 'OK',
      received: { headers: [], body: shownJson(response.error ?? response.message) },
      durationMs: endMs - beganMs,
    });
    if (!user.countRequest(host, name, beganMs, endMs, answer)) return user.abandonIn(host);
    const tags = { status: response.status, ...this.tags };
    user.record('grpc_req_duration', endMs - beganMs, tags);
    user.record('data_sent', exchange.bytesSent ?? 0, tags);
    user.record('data_received', exchange.bytesReceived ?? 0, tags);
    if (code !== undefined) user.statuses.watch(response, { name, code });
    return response;
  }
}
