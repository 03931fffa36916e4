import { h2, my, pg, resp, type RoundTrip } from '../../src/harness/links/protocols/testing/messages.ts';

export interface Exchange {
  readonly name: string;
  /** Calls of one round. */
  readonly calls: number;
  readonly login: readonly RoundTrip[];
  /** Returns the writer of one connection's calls. `at` counts from 0, and `id` is never the same. */
  createWriter(): (at: number, id: number) => RoundTrip;
}

const SQL = 'SELECT id, name, price FROM items WHERE shop = ';
const ONE_ROW = pg.rows(1) + pg.complete + pg.ready();
const MANY_ROWS = pg.rows(40_000, 'x'.repeat(60)) + pg.complete + pg.ready();
const MANY_ELEMENTS = resp(...Array<string>(40_000).fill('x'.repeat(60)));
const HTTP_RESPONSE =
  'HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: keep-alive\r\nContent-Length: 2\r\n\r\n{}';

function small(name: string, login: readonly RoundTrip[], write: (id: number) => RoundTrip): Exchange {
  return { name, calls: 4_000, login, createWriter: () => (_, id) => write(id) };
}

export const EXCHANGES: readonly Exchange[] = [
  small('PostgreSQL, with parameters', [pg.login], () => [
    pg.parse(`${SQL}$1`) + pg.bind() + pg.execute() + pg.sync,
    pg.parsed + ONE_ROW,
  ]),
  small('PostgreSQL, with literals', [pg.login], (id) => [pg.query(SQL + id), ONE_ROW]),
  { ...small('PostgreSQL, 40,000 rows', [pg.login], (id) => [pg.query(SQL + id), MANY_ROWS]), calls: 128 },
  small('MySQL, with literals', my.login(), (id) => [
    my.query(SQL + id),
    my.packets(1, '\x01', my.column, my.eof(), '\x01a', my.eof()),
  ]),
  small('Redis GET', [], (id) => [resp('GET', `item:${id}`), '$5\r\nvalue\r\n']),
  { ...small('Redis, 40,000 elements', [], () => [resp('SMEMBERS', 'items'), MANY_ELEMENTS]), calls: 128 },
  small('HTTP/1.1', [], (id) => [
    `GET /items/${id} HTTP/1.1\r\nHost: shop\r\nAccept: */*\r\nUser-Agent: bench\r\n\r\n`,
    HTTP_RESPONSE,
  ]),
  {
    name: 'gRPC',
    calls: 4_000,
    login: [h2.start],
    createWriter() {
      const [request, respond] = [h2.createHeaderWriter(), h2.createHeaderWriter()];
      const type = { 'content-type': 'application/grpc' };
      return (at) => {
        const id = 2 * at + 1;
        return [
          request(id, { ':method': 'POST', ':path': '/shop.Items/Get', ...type }) + h2.grpcMessage(id, true),
          respond(id, { ':status': '200', ...type }) + h2.grpcMessage(id) + respond(id, { 'grpc-status': '0' }, true),
        ];
      };
    },
  },
];
