// A session whose server is the test, without a socket.

import { FrameParser } from '../../frame-parser.ts';
import { FRAME } from '../../numbers.ts';
import { ConnectionError } from '../../connection-error.ts';
import { Http2Session } from '../session.ts';
import type { Http2Stream } from '../stream.ts';

export interface ScriptedSession {
  readonly session: Http2Session;
  /** The events that the host and the listeners received, in order. */
  readonly events: string[];
  /** Gives the session bytes of the server. Closes it after a violation, as a connection does, and returns that violation. */
  readonly receive: (...pieces: readonly Buffer[]) => ConnectionError | undefined;
  readonly open: (bodyBytes?: number) => Http2Stream;
  /** Resolves with the frames that the client has written since the last call, as 'type stream flags length'. */
  readonly takeFrames: () => Promise<string[]>;
  readonly socket: { hasBacklog: boolean; writes: number };
}

const TYPES = Object.keys(FRAME);

export function frame(type: number, flags: number, streamId: number, payload: Buffer | readonly number[] = []): Buffer {
  const header = Buffer.alloc(9);
  header.writeUIntBE(payload.length, 0, 3);
  header.set([type, flags], 3);
  header.writeUInt32BE(streamId, 5);
  return Buffer.concat([header, Buffer.from(payload)]);
}

export function words(...numbers: readonly number[]): Buffer {
  return Buffer.from(Uint32Array.from(numbers).buffer).swap32();
}

export function settings(id: number, value: number): Buffer {
  return frame(FRAME.settings, 0, 0, [0, id, ...words(value)]);
}

export function scriptedSession(firstStreamId = 1): ScriptedSession {
  const [events, frames]: [string[], string[]] = [[], []];
  const socket = { hasBacklog: false, writes: 0 };
  const parser = new FrameParser(({ type, flags, streamId, start, end }) =>
    frames.push(`${TYPES[type]} ${streamId} ${flags} ${end - start}`),
  );
  const session = new Http2Session(
    {
      // The first write is the preface.
      write: (bytes) => socket.writes++ > 0 && parser.read(bytes),
      hasBacklog: () => socket.hasBacklog,
      onSettings() {},
      onStreamClosed() {},
      onDraining: () => events.push('draining'),
    },
    firstStreamId,
  );
  return {
    session,
    events,
    socket,
    receive(...pieces) {
      try {
        for (const piece of pieces) session.receive(piece);
        return undefined;
      } catch (error) {
        if (!(error instanceof ConnectionError)) throw error;
        session.close(error);
        return error;
      }
    },
    open(bodyBytes = 0) {
      const tell = (event: string) => events.push(`${stream.id} ${event}`);
      const stream: Http2Stream = session.open(
        { addHeaders: (encoder) => encoder.add('a', 'b'), body: bodyBytes === 0 ? [] : [Buffer.alloc(bodyBytes)] },
        {
          onHeaders: (fields) => tell(`headers ${fields.map(({ value }) => value).join()}`),
          onData: (_, start, end) => tell(`data ${end - start}`),
          onEnd: () => tell('end'),
          onReset: (code, problem) => tell(`reset ${problem ?? code}`),
          onBreak: (problem) => tell(`break ${problem}`),
        },
      );
      return stream;
    },
    async takeFrames() {
      await new Promise((resolve) => setImmediate(resolve));
      return frames.splice(0);
    },
  };
}
