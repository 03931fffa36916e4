// Reads a peer's frames straight from the HTTP/2 stream of its call. grpc-js would pause that stream for each message, and pass the
// message through two queues and a promise. It still handles the headers, the status and the end of the call.

import type { ServerHttp2Stream } from 'node:http2';
import { type ServerDuplexStream, status } from '@grpc/grpc-js';
import { known } from '../../runtime/assert.ts';
import { FrameReader, type MessageListener } from '../../runtime/http2/grpc-frames.ts';
import { type PeerFrame, peerService } from './contract.ts';

/** Emits the frames as the call's 'data' events. Call this in the handler, before anything is read. */
export function readPeerFrames(call: ServerDuplexStream<PeerFrame, PeerFrame>, maxBytes: number): void {
  const inner = call as unknown as { readonly call?: { readonly stream?: ServerHttp2Stream } };
  const stream = known(inner.call?.stream, 'the pinned grpc-js keeps the stream in call.stream');
  const reader = new FrameReader(maxBytes);
  let isRefused = false;
  call.once('error', () => (isRefused = true));
  const emit: MessageListener = (bytes, start, end) => {
    call.emit('data', peerService.Exchange.requestDeserialize(bytes.subarray(start, end)));
    return false;
  };
  stream.removeAllListeners('data').on('data', (chunk: Buffer) => {
    if (isRefused) return;
    try {
      reader.read(chunk, 0, chunk.length, 'identity', emit);
    } catch {
      const details = `a peer must send uncompressed PeerFrame messages of at most ${maxBytes} bytes`;
      call.emit('error', Object.assign(new Error(details), { code: status.INVALID_ARGUMENT, details }));
    }
  });
}
