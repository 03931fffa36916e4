// Makes gRPC calls as operations. There are no retries, because they would distort the measurement.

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
import { encodeRequest, findMethod } from './method.ts';
import { ScenarioError } from '../../options/options.ts';
import type { Method } from './protobuf-schema.ts';
import type { GrpcWorkload } from './inputs.ts';
import type { ValidGrpc } from './options.ts';
import { callGrpc } from './call.ts';
import type { GrpcChannel } from './channel.ts';
import { frameOf } from '../../../runtime/http2/grpc-frames.ts';
import { Replies } from './replies.ts';
import { encodeMetadata, type RequestHeaders } from './request-headers.ts';
import { createGrpcTransport, type DescribedServices, type GrpcTransport } from './transport.ts';
import { findMissingValue, Hints } from '../hints.ts';
import { findCheckProblem, isThenable } from '../http/check.ts';
import { inTurn, serversOf } from '../addresses.ts';

interface Prepared {
  readonly clock: Clock;
  /** The tracer, or undefined if nothing is traced. */
  readonly tracer: Tracer | undefined;
  readonly workload: ValidGrpc;
  readonly method: Method;
  readonly path: string;
  readonly headers: RequestHeaders;
  readonly nextChannel: () => GrpcChannel;
  /** All calls on a channel share one RequestLine, so that the RequestLine is sent to the main thread only once. */
  readonly lines: ReadonlyMap<GrpcChannel, RequestLine>;
  /**
   * Encodes the request of an operation.
   * @throws ScenarioError if a function returned an invalid request
   */
  readonly framesOf: (operation: NumberedAction) => readonly Buffer[] | PromiseLike<readonly Buffer[]>;
  readonly check: GrpcWorkload['check'];
}

/** Finds the method in the .proto file, or asks the servers. @throws ScenarioError */
export async function connectGrpc(
  workload: ValidGrpc,
  context: DriverContext,
  own: GrpcWorkload | undefined,
): Promise<Driver<NumberedAction>> {
  const { load, clock } = context;
  const { timeoutMs: usualMs = context.timeoutMs } = workload;
  const transport = await createGrpcTransport(`loads.${load}.workload`, workload, clock);
  const close = (): void => transport.close();
  try {
    const prepared = await prepare(workload, own, transport, context);
    const { headers } = prepared;
    const hints = new Hints(load);
    hints.addMissingValue(workload.method, findMissingValue('', workload.metadata));
    const notes = (): string[] => hints.notes();
    const invoke: Invoke<NumberedAction> = (operation, signal, timeoutMs = usualMs) =>
      call(prepared, operation, traced(headers), { signal, traceparent: undefined }, timeoutMs);
    // Offer the faster `send` only if the scenario has no `request` or `check` function. Those functions need the async context
    // that `invoke` sets up, and that context slows down every stream event.
    if (typeof own?.request === 'function' || own?.check !== undefined) return { invoke, notes, close };
    const send = (operation: NumberedAction, caller: Caller): void => {
      call(prepared, operation, headers, caller, usualMs).then(
        (answer) => caller.answered(answer),
        (error: unknown) =>
          caller.answered({
            outcome: 'info',
            code: (error as NodeJS.ErrnoException).code ?? 'rejected',
            message: errorMessage(error),
          }),
      );
    };
    return { invoke, send, notes, close };
  } catch (error) {
    close();
    throw error;
  }
}

async function prepare(
  workload: ValidGrpc,
  own: GrpcWorkload | undefined,
  transport: GrpcTransport,
  { load, clock, users, tracer, endpoints, services: members }: DriverContext,
): Promise<Prepared> {
  const channels = serversOf(workload, endpoints, members).map((endpoint) => transport.channelTo(endpoint));
  const [channel] = channels;
  if (channel === undefined)
    throw new ScenarioError([
      `loads.${load}.workload is for gRPC servers, but the system has none: name one with external({ endpoints: ['host:port'] })`,
    ]);
  const { services, source } = await describeServices(load, workload, transport, channel);
  const method = findMethod(workload.method, services, source, `loads.${load}.workload.method`);
  return {
    tracer,
    workload,
    method,
    path: `/${workload.method}`,
    headers: encodeMetadata(workload.metadata),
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

async function describeServices(
  load: string,
  { method }: ValidGrpc,
  transport: GrpcTransport,
  channel: GrpcChannel,
): Promise<DescribedServices> {
  try {
    return await transport.describe(method.slice(0, method.indexOf('/')), channel);
  } catch (error) {
    const reason = errorMessage(error);
    const advice = reason.includes('no connection')
      ? 'is the server running, and is this its address?'
      : `give the .proto file as loads.${load}.workload.proto, or with --proto`;
    throw new ScenarioError(
      [`loads.${load}.workload: cannot get the description of '${method}' from the server: ${reason}; ${advice}`],
      {
        cause: error,
      },
    );
  }
}

/** Adds the trace context, if any. */
function traced(headers: RequestHeaders): RequestHeaders {
  const context = currentContext();
  const traceparent = sentTraceparent(context);
  if (context === undefined || traceparent === undefined) return headers;
  const own: Record<string, string | string[] | undefined> = { ...(headers as Record<string, string>) };
  injectIntoHeaders(context, own);
  return { ...own, traceparent };
}

async function call(
  { clock, tracer, workload, method, path, nextChannel, lines, framesOf, check }: Prepared,
  operation: NumberedAction,
  headers: RequestHeaders,
  { signal, traceparent }: Pick<Caller, 'signal' | 'traceparent'>,
  timeoutMs: number,
): Promise<Answer> {
  let beganMs = clock.now();
  let pausedMs = 0;
  let frames: ReturnType<typeof framesOf>;
  try {
    frames = framesOf(operation);
    if ('then' in frames) {
      // The wait for an async `request()`, such as for a token, does not count as the server's response time.
      frames = await frames;
      beganMs += pausedMs = clock.now() - beganMs;
    }
  } catch (error) {
    return { outcome: 'fail', code: REQUEST_FAILED, message: errorMessage(error) };
  }
  const replies = new Replies(method, workload, check === undefined ? 'count' : 'keep');
  const channel = nextChannel();
  const result = await callGrpc({
    channel,
    clock,
    beganMs,
    path,
    headers,
    traceparent,
    frames,
    maxMessageBytes: workload.maxAnswerBytes,
    onMessage: (bytes, start, end) => replies.add(bytes, start, end),
    timeoutMs,
    signal,
    line: lines.get(channel),
    loop: tracer?.loop,
  });
  const judged = replies.judge(result);
  const answer = pausedMs === 0 ? judged : { ...judged, pausedMs };
  if (check === undefined || answer.outcome !== 'ok') return answer;
  const problem = await runCheck(check, replies);
  return problem === undefined ? answer : { ...answer, outcome: 'info', code: CHECK_FAILED, message: problem };
}

/** Returns the problem that the check finds in the replies, if any. */
async function runCheck(check: NonNullable<GrpcWorkload['check']>, replies: Replies): Promise<string | undefined> {
  try {
    return findCheckProblem(await check(replies.decode()));
  } catch (error) {
    return errorMessage(error);
  }
}
