// Makes gRPC calls as operations. There are no retries, because they would distort the measurement.

import type { OutgoingHttpHeaders } from 'node:http2';
import { status as grpcStatus } from '@grpc/grpc-js';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { currentContext } from '../../../telemetry/current-context.ts';
import { injectIntoHeaders } from '../../../telemetry/propagation.ts';
import { sentTraceparent } from '../../../telemetry/sent-context.ts';
import type { Tracer } from '../../../telemetry/tracer.ts';
import type { NumberedAction } from '../action.ts';
import type { Caller, Driver, DriverContext, Invoke } from '../driver.ts';
import type { Answer, RequestLine } from '../operation.ts';
import { REQUEST_FAILED } from '../request-options.ts';
import { CHECK_FAILED } from '../../result/evidence.ts';
import { encodeRequest, findMethod, protoServices } from './method.ts';
import { ScenarioError } from '../../result/options/options.ts';
import { checkMessage, decodeMessage } from './protobuf-decode.ts';
import type { Method, Services } from './protobuf-schema.ts';
import type { GrpcWorkload } from './inputs.ts';
import type { ValidGrpc } from './options.ts';
import { callGrpc, type GrpcResult } from './call.ts';
import { GrpcChannel } from './channel.ts';
import { FrameError, frameOf } from './frames.ts';
import { describeService, listServices } from './reflection.ts';
import { complaintOf, isThenable } from '../http/check.ts';
import { inTurn, serversOf } from '../addresses.ts';
import { tlsOptionsOf } from '../tls.ts';

interface Prepared {
  readonly clock: Clock;
  /** Undefined: nothing is traced. */
  readonly tracer: Tracer | undefined;
  readonly workload: ValidGrpc;
  readonly method: Method;
  readonly headers: OutgoingHttpHeaders;
  readonly nextChannel: () => GrpcChannel;
  /** Calls share these, so that each is sent to the counting thread only once. */
  readonly lines: ReadonlyMap<GrpcChannel, RequestLine>;
  /** @throws ScenarioError if a function returned an invalid request */
  readonly framesOf: (operation: NumberedAction) => readonly Buffer[] | PromiseLike<readonly Buffer[]>;
  readonly check: GrpcWorkload['check'];
}

/** Limit for all replies of one call that are kept for its check, unless one may be larger. */
const MAX_KEPT_BYTES = 16 << 20;
/** What a reply takes in memory besides its bytes, so that empty ones count too. */
const BYTES_PER_REPLY = 100;

/** Statuses that mean that the server refused the call without side effects. */
const REFUSALS: ReadonlySet<grpcStatus> = new Set([
  grpcStatus.INVALID_ARGUMENT,
  grpcStatus.NOT_FOUND,
  grpcStatus.ALREADY_EXISTS,
  grpcStatus.PERMISSION_DENIED,
  grpcStatus.FAILED_PRECONDITION,
  grpcStatus.OUT_OF_RANGE,
  grpcStatus.UNIMPLEMENTED,
  grpcStatus.UNAUTHENTICATED,
]);

/** Finds the method in the .proto file, or asks the servers. @throws ScenarioError */
export async function connectGrpc(
  workload: ValidGrpc,
  context: DriverContext,
  own: GrpcWorkload | undefined,
): Promise<Driver<NumberedAction>> {
  const { load, clock } = context;
  const { connections, timeoutMs: usualMs = context.timeoutMs } = workload;
  const tls = workload.tls && tlsOptionsOf(load, workload.tls);
  const endpoints = serversOf(workload, context.endpoints, context.services);
  const channels = endpoints.map((endpoint) => new GrpcChannel({ endpoint, tls, connections, clock }));
  const close = () => channels.forEach((channel) => channel.close());
  try {
    const prepared = await prepare(workload, own, channels, context);
    const { headers } = prepared;
    const invoke: Invoke<NumberedAction> = (operation, signal, timeoutMs = usualMs) =>
      call(prepared, operation, traced(headers), signal, timeoutMs);
    // Only a scenario's functions need the current context, which makes every event of a stream slower.
    if (typeof own?.request === 'function' || own?.check !== undefined) return { invoke, close };
    const send = (operation: NumberedAction, caller: Caller): void => {
      const { signal, traceparent } = caller;
      const sent = traceparent === undefined ? headers : { ...headers, traceparent };
      void call(prepared, operation, sent, signal, usualMs)
        .catch((error: unknown): Answer => ({
          outcome: 'info',
          code: (error as NodeJS.ErrnoException).code ?? 'rejected',
          message: errorMessage(error),
        }))
        .then((answer) => caller.answered(answer));
    };
    return { invoke, send, close };
  } catch (error) {
    close();
    throw error;
  }
}

async function prepare(
  workload: ValidGrpc,
  own: GrpcWorkload | undefined,
  channels: readonly GrpcChannel[],
  { load, clock, users, tracer }: DriverContext,
): Promise<Prepared> {
  const [channel] = channels;
  if (channel === undefined) throw new ScenarioError([`loads.${load}.workload is for gRPC servers, but the system has none`]);
  const { proto } = workload;
  const [services, source] =
    proto === undefined
      ? [await servicesOfServer(load, workload, channel, clock), `the server at ${channel.endpoint}`]
      : [await protoServices(load, { ...workload, proto }), proto];
  const method = findMethod(load, workload, services, source);
  return {
    tracer,
    workload,
    method,
    headers: headersOf(workload),
    clock,
    nextChannel: inTurn(channels),
    lines: new Map(channels.map((each) => [each, { method: workload.method, url: each.endpoint }])),
    framesOf: framesOf(load, method, own?.request ?? workload.request, users),
    check: own?.check,
  };
}

function framesOf(
  load: string,
  method: Method,
  request: GrpcWorkload['request'],
  users: DriverContext['users'],
): Prepared['framesOf'] {
  const path = `loads.${load}.workload.request`;
  if (typeof request === 'function')
    return (operation) => {
      const encode = (made: unknown) => encodeRequest(`${path}()`, method, made).map(frameOf);
      const made = request(users.contextOf(operation));
      return isThenable(made) ? made.then(encode) : encode(made);
    };
  const frames = encodeRequest(path, method, request).map(frameOf);
  return () => frames;
}

async function servicesOfServer(load: string, { method }: ValidGrpc, channel: GrpcChannel, clock: Clock): Promise<Services> {
  try {
    const [service = ''] = method.split('/');
    const services = await describeService(channel, clock, service);
    if (services.has(service)) return services;
    return new Map((await listServices(channel, clock)).map((name) => [name, new Map()]));
  } catch (error) {
    const reason = errorMessage(error);
    const advice = reason.includes('no connection')
      ? 'does it run, and is this its address?'
      : `give the .proto file as loads.${load}.workload.proto, or with --proto`;
    throw new ScenarioError([`loads.${load}.workload: the server cannot be asked for '${method}': ${reason}; ${advice}`], {
      cause: error,
    });
  }
}

export function headersOf({ metadata }: Pick<ValidGrpc, 'metadata'>): OutgoingHttpHeaders {
  // gRPC sends binary values without base64 padding.
  return Object.fromEntries(
    Object.entries(metadata).map(([key, value]) => [key, key.endsWith('-bin') ? value.replace(/=+$/, '') : value]),
  );
}

/** Adds the trace context, if any. */
function traced(headers: OutgoingHttpHeaders): OutgoingHttpHeaders {
  const context = currentContext();
  const traceparent = sentTraceparent(context);
  if (context === undefined || traceparent === undefined) return headers;
  const own: Record<string, string | string[] | undefined> = { ...(headers as Record<string, string>) };
  injectIntoHeaders(context, own);
  return { ...own, traceparent };
}

async function call(
  { clock, tracer, workload, method, nextChannel, lines, framesOf, check }: Prepared,
  operation: NumberedAction,
  headers: OutgoingHttpHeaders,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<Answer> {
  let beganMs = clock.now();
  let pausedMs = 0;
  let frames: ReturnType<typeof framesOf>;
  try {
    frames = framesOf(operation);
    if ('then' in frames) {
      // The wait for a request, such as for its token, is not the server's time.
      frames = await frames;
      beganMs += pausedMs = clock.now() - beganMs;
    }
  } catch (error) {
    return { outcome: 'fail', code: REQUEST_FAILED, message: errorMessage(error) };
  }
  const messages: Buffer[] = [];
  let [replies, keptBytes] = [0, 0];
  const channel = nextChannel();
  const result = await callGrpc({
    channel,
    clock,
    beganMs,
    path: `/${workload.method}`,
    headers,
    frames,
    maxMessageBytes: workload.maxAnswerBytes,
    onMessage(message) {
      checkMessage(message);
      if (replies > 0 && !method.replyStream) throw new FrameError('the server sent several replies, but the method has one');
      if (check !== undefined) {
        keptBytes += message.length + BYTES_PER_REPLY;
        const mostBytes = Math.max(MAX_KEPT_BYTES, (workload.maxAnswerBytes ?? 0) + BYTES_PER_REPLY);
        if (keptBytes > mostBytes)
          throw new FrameError(
            `the replies for the check exceed ${Math.floor(mostBytes / 2 ** 20)} MiB; the option replies ends a call earlier`,
            true,
          );
        messages.push(message);
      }
      return ++replies === workload.replies;
    },
    timeoutMs,
    signal,
  });
  if (tracer !== undefined) Object.assign(result.exchange, { line: lines.get(channel), loopMs: tracer.loop.look(tracer.now()) });
  const judged = answerOf(result, replies, method);
  const answer = pausedMs === 0 ? judged : { ...judged, pausedMs };
  if (check === undefined || answer.outcome !== 'ok') return answer;
  const problem = await problemOf(check, method, messages);
  return problem === undefined ? answer : { ...answer, outcome: 'info', code: CHECK_FAILED, message: problem };
}

export function answerOf(
  { code, message, isStated, wasSent, exchange }: GrpcResult,
  replies: number,
  { replyStream }: Method,
): Answer {
  if (code === grpcStatus.OK)
    return replies === 0 && !replyStream
      ? { outcome: 'info', code: 'INTERNAL', message: 'the server sent the status OK and no reply', exchange }
      : { outcome: 'ok', exchange };
  // A server that has replied has begun its work.
  const isRefusal = !wasSent || (isStated === true && replies === 0 && REFUSALS.has(code));
  return {
    outcome: isRefusal ? 'fail' : 'info',
    code: known(grpcStatus[code], 'a status'),
    ...(message !== '' && { message }),
    exchange,
  };
}

/** The problem that the check finds in the replies, if any. */
async function problemOf(
  check: NonNullable<GrpcWorkload['check']>,
  { reply, replyStream }: Method,
  messages: readonly Buffer[],
): Promise<string | undefined> {
  try {
    const replies = messages.map((message) => decodeMessage(message, reply));
    return complaintOf(await check(replyStream ? replies : replies[0]));
  } catch (error) {
    return errorMessage(error);
  }
}
