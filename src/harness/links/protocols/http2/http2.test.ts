import { FRAME } from '../../../../runtime/http2/numbers.ts';
import { h2 } from '../testing/messages.ts';
import { testTranscripts, TRACE, TRACEPARENT } from '../testing/transcripts.ts';

const [request, respond] = [h2.createHeaderWriter(), h2.createHeaderWriter()];
const call = (id: number, method: string) =>
  request(id, {
    ':method': 'POST',
    ':path': `/shop.v1.Cart/${method}`,
    'content-type': 'application/grpc',
    traceparent: TRACEPARENT,
  }) + h2.grpcMessage(id, true);
const reply = (id: number, messages: number) =>
  respond(id, { ':status': '200' }) + h2.grpcMessage(id).repeat(messages) + respond(id, { 'grpc-status': '0' }, true);

const LARGE = h2.createHeaderWriter()(1, { ':method': 'GET', ':path': '/', large: 'v'.repeat(20_000) }, true);

testTranscripts({
  'all frames of a header block count': {
    trips: [h2.start, [LARGE, '']],
    calls: [{ requestBytes: LARGE.length, error: 'closed' }],
  },
  'streams end in any order': {
    trips: [
      ['', h2.start[1]],
      [
        h2.start[0] + call(1, 'Add') + call(3, 'Get') + call(5, 'Watch'),
        respond(3, { ':status': '200', 'grpc-status': '5', 'grpc-message': 'secret' }, true),
      ],
      [request(7, { ':method': 'GET', ':path': '/items/7?secret' }, true), reply(1, 1) + reply(5, 2)],
      [h2.frame(FRAME.reset, 0, 7, '\0\0\0\x08') + call(9, 'Add'), ''],
    ],
    calls: [
      { protocol: 'grpc', name: 'shop.v1.Cart/Get', error: '5', ...TRACE },
      { name: 'shop.v1.Cart/Add', startMs: 10, endMs: 25, role: undefined, isPipelined: undefined },
      { name: 'shop.v1.Cart/Watch', role: 'wait' },
      { protocol: 'http', name: 'GET /items/{id}', error: 'cancelled' },
      { error: 'closed' },
    ],
  },
});
