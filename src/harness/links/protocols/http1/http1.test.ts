import { h2 } from '../testing/messages.ts';
import { testTranscripts, TRACE, TRACEPARENT } from '../testing/transcripts.ts';

const request = (line: string, ...headers: string[]) => [`${line} HTTP/1.1`, ...headers, '\r\n'].join('\r\n');
const response = (status: number, ...headers: string[]) => [`HTTP/1.1 ${status} X`, ...headers, '\r\n'].join('\r\n');

testTranscripts({
  'a request has its route, times and trace context': {
    trips: [
      [request('POST /orders/17?secret', `Traceparent: ${TRACEPARENT}`, 'Content-Length: 6'), response(100)],
      ['secret', `${response(503, 'Transfer-Encoding: chunked')}6\r\nsecret\r\n0\r\n\r\n`],
    ],
    calls: [{ protocol: 'http', kind: 'call', name: 'POST /orders/{id}', error: '503', startMs: 0, endMs: 15, ...TRACE }],
  },
  'responses without a body or a length end': {
    trips: [
      [request('HEAD /a') + request('GET http://a:secret@shop/b'), response(200, 'Content-Length: 6') + response(304)],
      [request('GET /c'), `${response(200)}secret`],
    ],
    calls: [
      { name: 'HEAD /a', requestBytes: 20, responseBytes: 37 },
      { name: 'GET /b', isPipelined: true },
      { name: 'GET /c', endMs: 20 },
    ],
  },
  'a stream of events waits': {
    trips: [[request('GET /'), response(200, 'Content-Type: text/event-stream', 'Transfer-Encoding: chunked')]],
    calls: [{ role: 'wait', error: 'closed' }],
  },
  'an upgrade to HTTP/2 is followed': {
    trips: [
      [
        request('GET /a', 'Connection: upgrade', 'Upgrade: h2c'),
        response(101, 'Connection: upgrade', 'Upgrade: h2c') + h2.start[1],
      ],
      [h2.start[0], h2.createHeaderWriter()(1, { ':status': '404' }, true)],
    ],
    calls: [{ name: 'GET /a', error: '404', endMs: 15 }],
  },
  'a WebSocket is not read': {
    trips: [[request('GET /'), `${response(101, 'Upgrade: websocket')}secret`]],
    calls: [{ name: 'GET /' }],
    unread: 'unknown-protocol',
  },
  'HTTPS is not read': { trips: [['\x16\x03\x01', '']], calls: [], unread: 'tls' },
  'another protocol is not read': {
    trips: [
      ['', 'INFO {}\r\n'],
      ['PING\r\n', 'PONG\r\n'],
    ],
    calls: [],
    unread: 'unknown-protocol',
  },
  'a test of the port is no unread connection': { trips: [], calls: [] },
});
