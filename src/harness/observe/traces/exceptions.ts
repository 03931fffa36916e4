// Collects the exceptions and error messages that the system's spans recorded.

import type { RecordedException } from '../../result/path-details.ts';
import type { AssembledTrace } from './assembly.ts';
import { nameWithoutLiterals } from './literals.ts';
import type { ReceivedSpan } from './received-span.ts';
import { describeSpan, isForeign, layerOf } from './span-names.ts';

const MAX_EXCEPTIONS = 5;
const MAX_CHARACTERS = 300;

type Recorded = Omit<RecordedException, 'traces'> & { readonly depth: number };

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
      const { depth: _, ...exception } = each;
      return exception;
    });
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

function recordedIn({ events = [], error }: ReceivedSpan): Pick<Recorded, 'type' | 'message' | 'at'>[] {
  const thrown = events
    .filter(({ name }) => name === 'exception')
    .map(({ attributes }) => {
      const [type, at] = [attributes['exception.type'], frameOf(String(attributes['exception.stacktrace'] ?? ''))];
      return {
        ...(type !== undefined && { type: firstLine(String(type)) }),
        message: firstLine(String(attributes['exception.message'] ?? '')),
        ...(at !== undefined && { at: firstLine(at) }),
      };
    });
  // The text 'error' is the placeholder for an error status without a message.
  if (thrown.length > 0 || error === undefined || error === 'error') return thrown;
  // Split off the type, because Python writes messages such as 'ValueError: no such item'.
  const [, type, message = error] = /^([\w.]*(?:Error|Exception)): (.*)/s.exec(error) ?? [];
  return [{ ...(type !== undefined && { type }), message: firstLine(message) }];
}

const LIBRARY =
  /node_modules|\bnode:|<anonymous>\)?$|(site|dist)-packages|\/lib\/python|\/pkg\/mod\/|\/go\/src\/|^(java|jdk|sun|System)\./;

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
  return frames.find((frame) => !LIBRARY.test(frame)) ?? frames[0];
}

function firstLine(text: string): string {
  const [line = ''] = text.trim().split(/\r?\n/, 1);
  return line.length <= MAX_CHARACTERS ? line : `${line.slice(0, MAX_CHARACTERS - 1).toWellFormed()}…`;
}
