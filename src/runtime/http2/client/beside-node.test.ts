// Compares our session with node:http2 on drawn exchanges. The server is Node's, so both directions meet nghttp2's HPACK.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectHttp2, constants, createServer, type ServerHttp2Stream } from 'node:http2';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { listen } from '../../listen.ts';
import { freshSeed, Random } from '../../random.ts';
import { isNightly } from '../../testing/nightly.ts';
import { Http2Session } from './session.ts';

type Fields = Record<string, string>;

interface Exchange {
  readonly headers: Fields;
  readonly body: Buffer[];
  readonly response: { headers: Fields; body: Buffer[]; trailers: Fields | undefined; isContinued: boolean; pings: boolean };
  readonly resetCode: number | undefined;
}

interface Seen {
  blocks: Fields[];
  body: Buffer[];
  ending?: string;
}

const digest = (pieces: Buffer[]) => createHash('sha1').update(Buffer.concat(pieces)).digest('hex');
const own = (headers: object): Fields => Object.fromEntries(Object.entries(headers).filter(([name]) => name.startsWith('x-')));

function drawExchange(random: Random): Exchange {
  // Mostly letters, so that nghttp2 chooses the Huffman code, and among them any byte that a value may have.
  const character = () =>
    random.chance(0.9) ? random.integer(97, 116) : random.pick([random.integer(33, 126), random.integer(128, 255)]);
  const text = (length: number) => Buffer.from(Array.from({ length }, character)).toString('latin1');
  const fields = (): Fields => ({
    ...Object.fromEntries(
      Array.from({ length: random.integer(1, 5) }, () => [
        `x-${random.integer(0, 9)}`,
        random.chance(0.5) ? 'same' : text(random.integer(1, 400)),
      ]),
    ),
    ...(random.chance(0.1) && { 'x-long': text(30_000) }),
  });
  const body = (largest: number) =>
    Array.from({ length: random.integer(0, 3) }, () =>
      Buffer.alloc(random.integer(1, random.pick([9, 9, 20_000, largest])), text(7), 'latin1'),
    );
  return {
    headers: fields(),
    body: body(70_000),
    response: {
      headers: fields(),
      body: body(random.chance(0.1) ? 1_500_000 : 70_000),
      trailers: random.chance(0.7) ? fields() : undefined,
      isContinued: random.chance(0.2),
      pings: random.chance(0.1),
    },
    resetCode: random.chance(0.15) ? random.pick([2, 7, 8, 11]) : undefined,
  };
}

function respond(stream: ServerHttp2Stream, { response, resetCode }: Exchange): void {
  if (resetCode !== undefined) return stream.close(resetCode);
  const { headers, body, trailers, isContinued, pings } = response;
  if (pings) stream.session?.ping(() => {});
  if (isContinued) stream.additionalHeaders({ ':status': 103 });
  stream.respond(headers, { waitForTrailers: trailers !== undefined });
  stream.on('wantTrailers', () => stream.sendTrailers(trailers ?? {}));
  for (const piece of body) stream.write(piece);
  stream.end();
}

async function withNode(port: number, exchanges: Exchange[]): Promise<Seen[]> {
  const session = connectHttp2(`http://127.0.0.1:${port}`, { maxSessionMemory: 1_000 });
  onTestFinished(() => session.destroy());
  await once(session, 'remoteSettings');
  return Promise.all(
    exchanges.map(({ headers, body }, at) => {
      const seen: Seen = { blocks: [], body: [] };
      const stream = session.request({ ':method': 'POST', ':path': `/${at}`, ...headers });
      for (const event of ['response', 'trailers']) stream.on(event, (fields: object) => seen.blocks.push(own(fields)));
      stream.on('data', (piece: Buffer) => seen.body.push(piece)).on('error', () => {});
      stream.end(Buffer.concat(body));
      return new Promise<Seen>((resolve) =>
        stream.on('close', () => resolve({ ...seen, ending: stream.rstCode === 0 ? 'end' : `reset ${stream.rstCode}` })),
      );
    }),
  );
}

async function withOurs(port: number, exchanges: Exchange[], random: Random): Promise<Seen[]> {
  const socket = connect(port, '127.0.0.1').setNoDelay();
  onTestFinished(() => void socket.destroy());
  const ready = Promise.withResolvers<void>();
  const session = new Http2Session({
    write: (bytes) => socket.write(bytes),
    hasBacklog: () => false,
    onSettings: ready.resolve,
    onStreamClosed() {},
    onDraining() {},
  });
  socket.on('close', () => session.close());
  socket.on('data', (bytes: Buffer) => {
    for (let start = 0, end = 0; start < bytes.length; start = end)
      session.receive(bytes.subarray(start, (end += random.integer(1, random.pick([1, 12, 5_000])))));
  });
  await ready.promise;
  return Promise.all(
    exchanges.map(({ headers, body }, at) => {
      const seen: Seen = { blocks: [], body: [] };
      const all = { ':method': 'POST', ':scheme': 'http', ':authority': 'test', ':path': `/${at}`, ...headers };
      return new Promise<Seen>((resolve) => {
        session.open(
          { addHeaders: (encoder) => Object.entries(all).forEach(([name, value]) => encoder.add(name, value)), body },
          {
            onHeaders: (fields) => seen.blocks.push(own(Object.fromEntries(fields.map(({ name, value }) => [name, value])))),
            onData: (bytes, start, end) => seen.body.push(bytes.subarray(start, end)),
            onEnd: () => resolve({ ...seen, ending: 'end' }),
            onReset: (code) => resolve({ ...seen, ending: `reset ${code}` }),
            onBreak: (problem) => resolve({ ...seen, ending: `break ${problem}` }),
          },
        );
      });
    }),
  );
}

const FIRST_SEED = Number(process.env['HTTP2_SEED'] ?? (isNightly ? freshSeed() : 1));

test.each(Array.from({ length: isNightly ? 200 : 6 }, (_, at) => FIRST_SEED + at))(
  'HTTP2_SEED=%i',
  { tags: 'heavy' },
  async (seed) => {
    const random = new Random(seed);
    const exchanges = Array.from({ length: 20 }, () => drawExchange(random));
    const server = createServer({
      maxSessionMemory: 1_000,
      paddingStrategy: random.pick([constants.PADDING_STRATEGY_NONE, constants.PADDING_STRATEGY_MAX]),
      settings: { initialWindowSize: random.pick([2_000, 65_535, 1 << 20]), headerTableSize: random.pick([0, 300, 4_096]) },
    });
    onTestFinished(() => void server.close());
    let requests: unknown[] = [];
    server.on('stream', (stream: ServerHttp2Stream, headers: Fields) => {
      const [at, body] = [Number(headers[':path']?.slice(1)), [] as Buffer[]];
      stream.on('error', () => {}).on('data', (piece: Buffer) => body.push(piece));
      stream.on('end', () => {
        requests[at] = [own(headers), digest(body)];
        respond(stream, exchanges[at] as Exchange);
      });
    });
    const port = await listen(server);
    const play = async (client: typeof withOurs) => {
      requests = [];
      const responses = await client(port, exchanges, random);
      return { requests, responses: responses.map((seen) => ({ ...seen, body: digest(seen.body) })) };
    };
    const expected = await play(withNode);
    expect(expected.responses.filter(({ ending }) => ending === 'end').length).toBeGreaterThan(8);
    expect(await play(withOurs)).toEqual(expected);
  },
);
