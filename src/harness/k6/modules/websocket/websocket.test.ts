import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { listen } from '../../../../runtime/listen.ts';
import { runScript } from '../../testing/run-script.ts';

/** Runs the body of a default function against a server that echoes messages. `log` reports through an HTTP request. */
async function runAgainstEcho(body: string) {
  const seen: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    seen.push(decodeURIComponent(url.slice(1)));
    response.setHeader('set-cookie', 'sid=1').end();
  });
  new WebSocketServer({ server, path: '/chat' }).on('connection', (socket, { headers }) => {
    socket.send(`hello ${headers.cookie} ${headers.from}`);
    socket.on('message', (data: Buffer, binary) => (String(data) === 'die' ? socket.terminate() : socket.send(data, { binary })));
  });
  const address = `127.0.0.1:${await listen(server)}`;
  onTestFinished(() => server.close().closeAllConnections());
  const run =
    await runScript(`import http from 'k6/http'; import ws from 'k6/ws'; import { WebSocket as W } from 'k6/experimental/websockets';
    export const options = { thresholds: { 'ws_msgs_sent{room:a}': ['count>0'], ws_msgs_received: ['count>0'], 'ws_sessions{status:101}': ['count>0'], ws_ping: ['count>0'] } };
    const [url, params, log] = ['ws://${address}/chat', { headers: { from: 'me' }, tags: { room: 'a' } }, (text) => http.get('http://${address}/' + text)];
    export default function () { ${body} }`);
  return { ...run, seen, counts: Object.values(run.observed) };
}

test('k6/ws delivers events in order, although listeners wait, and returns after the last', async () => {
  const run = await runAgainstEcho(`log('login');
    log(ws.connect(url, params, (socket) => {
      socket.on('open', () => { socket.send('a'); socket.sendBinary(new ArrayBuffer(3)); socket.ping(); log('open'); socket.on('message', log) });
      socket.on('binaryMessage', (data) => log(data.byteLength));
      socket.on('pong', () => socket['setInterval'](() => socket.close(), 1));
      socket.on('close', log);
      socket['setTimeout'](() => log('never'), 1e6);
    }).status)`);
  expect(run).toMatchObject({
    errors: [],
    seen: ['login', 'open', 'hello sid=1 me', 'a', '3', '1000', '101'],
    counts: [2, 3, 1, 1],
  });
  expect(run.requests).toContain('WS /chat: ok');
});

test('k6/ws reports a refusal, a broken connection and an error of a listener', async () => {
  const run = await runAgainstEcho(`log(ws.connect(url + '/none', () => log('never')).status);
    ws.connect(url, null, (socket) => { socket.send('die'); socket.on('error', (e) => log(e.error())) });
    ws.connect(url, (socket) => socket.on('message', () => { throw 'wrong' }));
    log('never')`);
  expect(run).toMatchObject({
    errors: ['wrong'],
    seen: ['400', 'websocket: close 1006'],
  });
  expect(run.requests[0]).toBe('WS /chat/none: HTTP_400');
  expect(run.requests.filter((line) => line.endsWith('WS_CLOSED'))).toHaveLength(1);
});

test('k6/websockets has no event before the function has returned, and the iteration waits for the end', async () => {
  const run = await runAgainstEcho(`const socket = new W(url, null, params);
    log('a'); log('b'); log(socket.readyState);
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => { socket.send(new Uint8Array(2)); socket.ping() };
    socket.addEventListener('message', ({ data }) => log(data.byteLength ?? data));
    socket.onpong = () => socket.close();
    socket.onclose = () => log(socket.readyState === W.CLOSED)`);
  expect(run).toMatchObject({ errors: [], seen: ['a', 'b', '0', 'hello undefined me', '2', 'true'], counts: [1, 2, 1, 1] });
});
