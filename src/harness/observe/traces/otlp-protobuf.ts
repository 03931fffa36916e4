// OTLP as protobuf. Decodes requests to the same plain objects as OTLP's JSON, and encodes answers.

import { fileURLToPath } from 'node:url';
import { loadSync, type MessageTypeDefinition, type PackageDefinition } from '@grpc/proto-loader';
import { errorMessage } from '../../../runtime/error-message.ts';
import { OtlpError } from './otlp-error.ts';

type MessageName = 'ExportTraceServiceRequest' | 'ExportTraceServiceResponse' | 'Problem';
type Message = MessageTypeDefinition<object, object>;

let definitions: PackageDefinition | undefined;

/** Loaded on first use, because most commands never receive a trace. */
function message(name: MessageName): Message {
  definitions ??= loadSync(fileURLToPath(new URL('./otlp.proto', import.meta.url)), { longs: String });
  return definitions[`windtunnel.otlp.${name}`] as unknown as Message;
}

/** Ids become bytes, and 64-bit numbers text. @throws OtlpError */
export function decodeProtobuf(bytes: Buffer): object {
  try {
    return message('ExportTraceServiceRequest').deserialize(bytes);
  } catch (error) {
    // All these are errors of the sender: truncated, not protobuf, or nested too deeply.
    throw new OtlpError(`not an ExportTraceServiceRequest in protobuf (${bytes.length} bytes): ${errorMessage(error)}`, {
      cause: error,
    });
  }
}

/** Answer to a request that could be read. */
export function encodeResponse(response: object): Buffer {
  return message('ExportTraceServiceResponse').serialize(response);
}

/** Answer to a request that could not be read, as google.rpc.Status. */
export function encodeProblem(problem: { readonly code: number; readonly message: string }): Buffer {
  return message('Problem').serialize(problem);
}
