// OTLP's two encodings, for traces, metrics and logs. Protobuf is decoded to the same plain objects
// as JSON, except that ids are bytes.

import type Protobuf from 'protobufjs';
import { errorMessage } from '../../../runtime/error-message.ts';
import { onDemand } from '../../../runtime/on-demand.ts';
import { sourcePath } from '../../../runtime/package-files.ts';
import { OtlpError } from './otlp-error.ts';

export type Signal = 'traces' | 'metrics' | 'logs';
export type Format = 'protobuf' | 'json';

/** Name of each signal's request in otlp.proto. */
export const REQUEST_NAMES = {
  traces: 'ExportTraceServiceRequest',
  metrics: 'ExportMetricsServiceRequest',
  logs: 'ExportLogsServiceRequest',
} as const;

type MessageName = (typeof REQUEST_NAMES)[Signal] | 'ExportTraceServiceResponse' | 'Problem';

/**
 * How 64-bit integers are decoded. Text keeps every digit of a time in nanoseconds or a large id. Metrics get numbers instead:
 * they consist mostly of counts, so decoding to text first would only cost time.
 */
const LONGS = { traces: String, metrics: Number, logs: String } as const;

const protobuf = onDemand<typeof Protobuf>('protobufjs');
let root: Protobuf.Root | undefined;

/** Loads otlp.proto on first use, because most commands never receive a request. */
function messageType(name: MessageName): Protobuf.Type {
  root ??= protobuf().loadSync(sourcePath('harness/observe/otlp/otlp.proto'));
  return root.lookupType(`windtunnel.otlp.${name}`);
}

/** Decodes the body of an export request. The caller checks its fields. @throws OtlpError */
export function decodeRequest(signal: Signal, body: Buffer, format: Format): unknown {
  if (format === 'json') return decodeJson(body.toString('utf8'));
  const name = REQUEST_NAMES[signal];
  const type = messageType(name);
  try {
    return type.toObject(type.decode(body), { longs: LONGS[signal] });
  } catch (error) {
    // Any error here is the sender's: the body is truncated, not protobuf, or nested too deeply.
    throw new OtlpError(
      `the request body is not an ${name} in protobuf (${body.length} bytes): ${errorMessage(error)}. Send it with an OTLP exporter of OpenTelemetry`,
      {
        cause: error,
      },
    );
  }
}

const LARGE_INTEGER = /"intValue"\s*:\s*-?\d{16}/;

/** Parses a JSON request or a line of a trace file. @throws OtlpError */
export function decodeJson(text: string): unknown {
  try {
    // `trim` removes a byte order mark. A reviver is slow, so it is used only if the text has a large integer.
    return JSON.parse(text.trim(), LARGE_INTEGER.test(text) ? withExactIntegers : undefined);
  } catch (error) {
    throw new OtlpError(`the data is not JSON: ${errorMessage(error)}`, { cause: error });
  }
}

/** Keeps the digits of an integer attribute, such as an id, that a number would round. */
function withExactIntegers(key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return key === 'intValue' && typeof value === 'number' ? (context?.source ?? value) : value;
}

/** Encodes the response to a valid request. The responses of all three signals have the same field numbers. */
export function encodeResponse(response: object): Buffer {
  return encode('ExportTraceServiceResponse', response);
}

/** Encodes the response to an invalid request, as google.rpc.Status. */
export function encodeProblem(problem: { readonly code: number; readonly message: string }): Buffer {
  return encode('Problem', problem);
}

function encode(name: MessageName, fields: object): Buffer {
  const type = messageType(name);
  return Buffer.from(type.encode(type.fromObject(fields)).finish());
}
