// The cost of parsing a typical HTTP/1.1 response in a generator, and of framing it with its request in a link.

import type { PreparedSuite, Suite } from '../src/harness/benchmarks/micro/benchmark.ts';
import { Http1Exchanges } from '../src/harness/links/protocols/http1/exchanges.ts';
import { AnswerReader } from '../src/harness/workloads/http/http1/answer-reader.ts';

const REQUEST = Buffer.from('GET /items/1 HTTP/1.1\r\nHost: shop\r\n\r\n');
const HEAD = 'HTTP/1.1 200 OK\r\nServer: nginx\r\nDate: Thu, 01 Jan 2026 00:00:00 GMT\r\nContent-Type: application/json\r\n';
const RESPONSES = {
  small: Buffer.from(`${HEAD}Content-Length: 2\r\n\r\n{}`),
  chunked: Buffer.from(`${HEAD}Transfer-Encoding: chunked\r\n\r\n${`400\r\n${'x'.repeat(1_024)}\r\n`.repeat(4)}0\r\n\r\n`),
};

function prepare(): PreparedSuite {
  let bodyBytes = 0;
  const reader = new AnswerReader({ onHead() {}, onBody: ({ length }) => void (bodyBytes += length) });
  const link = new Http1Exchanges({ onRequest: (method) => ({ method, status: 0 }), onResponse() {}, onPart: () => true });
  const parse = (response: Buffer): number => {
    reader.expect(true);
    reader.read(response, response.length);
    return bodyBytes;
  };
  return {
    benchmarks: Object.entries(RESPONSES).flatMap(([name, response]) => [
      { name: `generator-${name}`, kind: 'sync', operation: () => parse(response) },
      { name: `link-${name}`, kind: 'sync', operation: () => link.read('caller', REQUEST) + link.read('member', response) },
    ]),
  };
}

export default { name: 'http', prepare } satisfies Suite;
