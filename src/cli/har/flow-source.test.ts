import { expect, test } from 'vitest';
import { flowSource } from './flow-source.ts';
import { readRecording } from './recording.ts';

interface Recorded {
  readonly at?: number;
  readonly headers?: Record<string, string>;
  readonly body?: readonly [type: string, text: string];
  readonly status?: number;
  readonly sets?: Record<string, string>;
  readonly answer?: string;
}

const pairs = (all: Record<string, string> = {}) => Object.entries(all).map(([name, value]) => ({ name, value }));

/** Returns the statements of the flow, on one line each, and its whole source. */
function flowOf(...recorded: readonly (readonly [line: string, more?: Recorded])[]) {
  const entries = recorded.map(([line, { at = 0, headers, body, status = 200, sets, answer } = {}]) => {
    const [method, path = ''] = line.split(' ');
    return {
      startedDateTime: new Date(at).toISOString(),
      request: {
        method,
        url: new URL(path, 'https://shop.example.com').href,
        headers: pairs(headers),
        postData: body && { mimeType: body[0], text: body[1] },
      },
      response: { status, headers: pairs(sets), content: { text: answer } },
    };
  });
  const { source } = flowSource(readRecording(JSON.stringify({ log: { entries } }), 'a.har'), 'a', 'module');
  const flow = source.slice(source.indexOf('clear();') + 8, source.lastIndexOf(');\n        },') + 2);
  return {
    source,
    lines: flow
      .trim()
      .replaceAll(/,\s+([}\]])/g, ' $1')
      .replaceAll(/\s+/g, ' ')
      .split(/(?<=;) /),
  };
}

test('static files, preflights, failures, other sites and followed redirects are left out; pauses stay', () => {
  const { lines, source } = flowOf(
    [
      'GET /',
      { status: 302, sets: { Location: '/home' }, headers: { accept: 'text/html', 'user-agent': 'Firefox', cookie: 'a=1' } },
    ],
    ['GET /home', { status: 304 }],
    ['GET /app.js?v=3'],
    ['GET /avatar', { sets: { 'Content-Type': 'image/png' } }],
    ['GET /blocked', { status: 0 }],
    ['POST https://stats.example.net/collect'],
    ['OPTIONS https://api.example.com/items', { headers: { 'Access-Control-Request-Method': 'GET' } }],
    ['GET https://api.example.com/items?q=red+mug&tag=a&tag=b', { at: 2_340, status: 404 }],
  );
  expect(lines).toEqual([
    "await http.get('/');",
    "await pause('2.3s');",
    "await http.get('https://api.example.com/items', { query: { q: 'red mug', tag: ['a', 'b'] }, expect: 404 });",
  ]);
  expect(source).toContain('Other sites are left out too: stats.example.net.');
});

test('values of the server are taken from its answers', () => {
  const { lines } = flowOf(
    [
      'GET /form',
      {
        answer: '<input type="hidden" value="k3j4h5g6f7d8s9a0q1" name="authenticity_token">',
        sets: { 'set-cookie': 'XSRF-TOKEN=a1b2c3d4%3D; Path=/' },
      },
    ],
    [
      'POST /cart',
      { body: ['application/x-www-form-urlencoded', 'authenticity_token=k3j4h5g6f7d8s9a0q1'], answer: '{"cart":{"id":7}}' },
    ],
    ['PUT /cart/7', { headers: { 'X-XSRF-TOKEN': 'a1b2c3d4=' }, body: ['application/json', '{"cartId":7,"amount":7}'] }],
  );
  expect(lines).toEqual([
    "const formReply = await http.get('/form');",
    `const cartReply = await http.post('/cart', { form: { authenticity_token: /input type="hidden" value="([^"]*)"/.exec(formReply.text())?.[1] ?? '' } });`,
    "await http.put(`/cart/${cartReply.json().cart.id}`, { name: 'PUT /cart/:id', headers: { 'x-xsrf-token': decodeURIComponent(http.cookies.get('XSRF-TOKEN') ?? '') }, json: { cartId: cartReply.json().cart.id, amount: 7 } });",
  ]);
});

test('no secret reaches the source, wherever it stands', () => {
  const part = (name: string, value: string) => `--b\r\nContent-Disposition: form-data; ${name}\r\n\r\n${value}\r\n`;
  const { source } = flowOf(
    ['GET /check?v=SECRET-one&SECRETa1b2c3d4e5f6g7'],
    ['GET https://ann:SECRET@shop.example.com/reset/SECRET9f8e7d6c5b4a3;jsessionid=SECRET?api_key=SECRET2#SECRET'],
    [
      'POST /a',
      { headers: { authorization: 'Basic SECRET==', 'x-api-key': 'SECRET3', cookie: 's=SECRET', referer: '/?SECRET' } },
    ],
    ['POST /b', { body: ['application/json', '{"credentials":{"p":"SECRET-one"},"pin":987654,"to":"SECRET@shop.example"}'] }],
    ['POST /c', { body: ['application/json', '{"query":"mutation { login(password: \\"SECRET4\\") }"}'] }],
    ['POST /d', { body: ['text/xml', '<login><Password>SECRET5</Password></login>'] }],
    [
      'POST /e',
      {
        body: [
          'multipart/form-data; boundary=b',
          `${part('name="pwd"', 'SECRET6')}${part('name="f"; filename="SECRET.pdf"', 'SECRET')}--b--`,
        ],
      },
    ],
  );
  expect(source).not.toMatch(/SECRET|987654/);
  expect(source).toContain("f: new File(['not in the recording'], 'upload.pdf'");
});

test('recorded text stays text', () => {
  const { lines } = flowOf(['POST /a', { body: ['application/json', `{"__proto__":"'); exit(); ('\\n\${a}"}`] }]);
  expect(lines.join(' ')).toBe(String.raw`await http.post('/a', { json: { ['__proto__']: '\'); exit(); (\'\n${'$'}{a}' } });`);
});

test.each([
  ['{"log":', 'a.har is not JSON'],
  ['{"log":{"entries":[{"request":{}}]}}', 'a.har is not a HAR file: log.entries.0.request.method is missing or wrong'],
  ['{"log":{"entries":[]}}', 'a.har has no request to repeat'],
])('%s is refused', (content, message) => {
  expect(() => readRecording(content, 'a.har')).toThrow(message);
});
