// Collects the exceptions and error messages that the system's spans recorded.

import type { RecordedException } from '../../result/parts/path-details.ts';
import type { AssembledTrace } from './assembly.ts';
import { nameWithoutLiterals } from '../../../telemetry/literals.ts';
import type { ReceivedSpan } from './received-span.ts';
import { describeSpan, isForeign, layerOf } from './span-names.ts';

const MAX_EXCEPTIONS = 5;
const MAX_CHARACTERS = 300;

type Recorded = Omit<RecordedException, 'traces'> & { readonly depth: number; readonly stack: string };

/**
 * Returns the exceptions, the most frequent first. Among equally frequent exceptions, the one from the innermost span comes
 * first, because it began the failure.
 */
export function exceptionsOf(traces: readonly AssembledTrace[]): RecordedException[] {
  return [...Map.groupBy(traces.flatMap(ofTrace), keyOf).values()]
    .map((alike) => ({ ...(alike[0] as Recorded), traces: alike.length }))
    .sort((a, b) => b.traces - a.traces || Number('type' in b) - Number('type' in a) || b.depth - a.depth)
    .slice(0, MAX_EXCEPTIONS)
    .map((each) => {
      const { depth: _, stack: _stack, ...exception } = each;
      return exception;
    });
}

/** The exception that began the failure of some requests, and the other exceptions that the first of them recorded. */
export interface Failure {
  readonly cause: RecordedException;
  readonly others: readonly Omit<RecordedException, 'traces'>[];
}

/** Returns one cause for each trace with an exception in one of `services`. Equal causes are joined, the most frequent first. */
export function failuresOf(traces: readonly AssembledTrace[], services: readonly string[]): Failure[] {
  const all = traces.flatMap((trace) => {
    const recorded = ofTrace(trace).filter(({ service }) => services.includes(service));
    const cause = causeAmong(recorded);
    return cause === undefined ? [] : [{ cause, others: recorded.filter((each) => keyOf(each) !== keyOf(cause)) }];
  });
  return [...Map.groupBy(all, ({ cause }) => keyOf(cause)).values()]
    .flatMap((alike) => alike.slice(0, 1).map(({ cause, others }) => ({ cause: { ...cause, traces: alike.length }, others })))
    .sort((a, b) => b.cause.traces - a.cause.traces);
}

/**
 * Chooses the cause among the exceptions of one trace. The failure began in the innermost service. There, an inner exception is
 * the cause only if the outer one quotes it, as a wrapper does. Otherwise the service may have handled the inner one.
 */
function causeAmong(recorded: readonly Recorded[]): Recorded | undefined {
  const sorted = recorded.toSorted((a, b) => a.depth - b.depth);
  const own = sorted.filter(({ service }) => service === sorted.at(-1)?.service);
  // A span's error status, such as 'Internal Server Error', says less than an exception with a type.
  const outer = own.find(({ type }) => type !== undefined) ?? own.at(-1);
  if (outer === undefined) return undefined;
  const quotes = ({ message }: Recorded): boolean =>
    message !== '' && `${outer.message}\n${outer.stack}`.includes(message.replace(/…$/, ''));
  const chain = own.filter((each) => each === outer || (each.depth > outer.depth && quotes(each))).reverse();
  const at = chain.find((each) => each.at !== undefined && !isLibrary(each.at))?.at;
  return { ...outer, ...chain[0], ...(at !== undefined && { at }) };
}

function keyOf({ service, type, message }: Recorded): string {
  return JSON.stringify([service, nameWithoutLiterals(message) || type]);
}

/**
 * Returns the exceptions of one trace, without duplicates. Duplicates arise because every span through which an exception passes
 * records it again.
 */
function ofTrace({ spans }: AssembledTrace): Recorded[] {
  const byId = new Map(spans.map((span) => [span.spanId, span]));
  const all = spans
    .filter(isForeign)
    .flatMap((span) => {
      const own = recordedIn(span);
      if (own.length === 0) return [];
      const line = lineOf(span, byId);
      const { part } = describeSpan(line.find((each) => layerOf(each) !== 'routing' && isForeign(each)) ?? span);
      const { service, traceId } = span;
      return own.map((each): Recorded => ({
        service,
        part: part.replace('own time in ', ''),
        ...each,
        traceId,
        depth: line.length,
      }));
    })
    .sort((a, b) => a.depth - b.depth);
  return [...Map.groupBy(all, keyOf).values()].map((alike) => Object.assign({}, ...alike) as Recorded);
}

/** Returns the span and its ancestors. */
function lineOf(span: ReceivedSpan, byId: ReadonlyMap<string, ReceivedSpan>): ReceivedSpan[] {
  const line = new Set<ReceivedSpan>();
  for (let at: ReceivedSpan | undefined = span; at !== undefined && !line.has(at); at = byId.get(at.parentSpanId ?? ''))
    line.add(at);
  return [...line];
}

function recordedIn({ events = [], error }: ReceivedSpan): Pick<Recorded, 'type' | 'message' | 'at' | 'stack'>[] {
  const thrown = events
    .filter(({ name }) => name === 'exception')
    .map(({ attributes }) => {
      const stack = String(attributes['exception.stacktrace'] ?? '');
      const [type, at] = [attributes['exception.type'], frameOf(stack)];
      return {
        stack,
        ...(type !== undefined && { type: firstLine(String(type)) }),
        message: firstLine(String(attributes['exception.message'] ?? '')),
        ...(at !== undefined && { at: firstLine(at) }),
      };
    });
  // The text 'error' is the placeholder for an error status without a message.
  if (thrown.length > 0 || error === undefined || error === 'error') return thrown;
  // Split off the type, because Python writes messages such as 'ValueError: no such item'.
  const [, type, message = error] = /^([\w.]*(?:Error|Exception)): (.*)/s.exec(error) ?? [];
  return [{ ...(type !== undefined && { type }), message: firstLine(message), stack: '' }];
}

const LIBRARY_FILE =
  /node_modules|\bnode:|<anonymous>\)?$|(site|dist)-packages|\/lib\/python|\/pkg\/mod\/|\/go(-[\d.]+)?\/src\/|^[\w.-]+\.\w+\/\S*@v\d/;

/** Frames of Java and .NET have no path, so runtimes, drivers, pools and frameworks are known by their packages. */
const LIBRARY_PACKAGES = [
  'java javax jakarta jdk sun com.sun kotlin kotlinx scala reactor okhttp3 feign',
  'org.postgresql com.mysql org.mariadb oracle com.microsoft org.h2 org.sqlite com.mongodb redis.clients io.lettuce io.r2dbc',
  'com.zaxxer io.agroal com.mchange org.hibernate org.jooq org.jdbi org.mybatis org.springframework org.apache org.eclipse',
  'io.netty io.grpc io.vertx io.quarkus io.micronaut io.micrometer io.opentelemetry com.fasterxml com.google.common',
  'System Microsoft Npgsql MySql MySqlConnector Oracle MongoDB StackExchange Dapper Grpc Polly OpenTelemetry',
].flatMap((line) => line.split(' '));

function isLibrary(frame: string): boolean {
  // A Java frame may begin with its class loader and module, as in 'app//org.postgresql.Driver.connect(Driver.java:297)'.
  const method = frame.replace(/^[^\s(]*\/(?=[\w$.<>]+\()/, '');
  return LIBRARY_FILE.test(frame) || LIBRARY_PACKAGES.some((name) => method.startsWith(`${name}.`));
}

/**
 * Returns the innermost stack frame that is not in a library. Reads the stack traces of JavaScript, Java, .NET, Go and Python.
 * Only Python lists the innermost frame last.
 */
function frameOf(stack: string): string | undefined {
  const python = [...stack.matchAll(/^ *File "(.+)", line (\d+), in (.+)$/gm)].map(
    ([, file, line, name]) => `${name} (${file}:${line})`,
  );
  const others = [...stack.matchAll(/^[ \t]+(?:at (.+)|(\S+\.go:\d+))/gm)].map(([, frame, goFile]) => frame ?? goFile ?? '');
  const frames = python.length > 0 ? python.reverse() : others;
  return frames.find((frame) => !isLibrary(frame)) ?? frames[0];
}

function firstLine(text: string): string {
  const [line = ''] = text.trim().split(/\r?\n/, 1);
  return line.length <= MAX_CHARACTERS ? line : `${line.slice(0, MAX_CHARACTERS - 1).toWellFormed()}…`;
}
