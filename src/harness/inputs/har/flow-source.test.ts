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
    "await http.get('/', { expectRedirect: '/home' });",
    "await pause('2.3s');",
    "await http.get('https://api.example.com/items', { query: { q: 'red mug', tag: ['a', 'b'] }, expect: 404, redirects: 0 });",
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
    "const formReply = await http.get('/form', { redirects: 0 });",
    "const cartReply = await http.post('/cart', { form: { authenticity_token: required(htmlField(formReply, 'authenticity_token'), 'authenticity_token in the response of GET /form, for POST /cart') }, redirects: 0 });",
    "await http.put(`/cart/${required(cartReply.json()?.cart?.id, 'a value in the response of POST /cart')}`, { headers: { 'x-xsrf-token': decodeURIComponent(required(http.cookies.get('XSRF-TOKEN'), 'the cookie XSRF-TOKEN, for PUT /cart/:id')) }, json: { cartId: required(cartReply.json()?.cart?.id, 'cartId in the response of POST /cart, for PUT /cart/:id'), amount: 7 }, redirects: 0 });",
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

const [FORM, JSON_TYPE] = ['application/x-www-form-urlencoded', 'application/json'];

test('a form is submitted from its page, with only what the user changed', () => {
  const answer = `<form action=/find><input name=q></form><form method=post action="/save?id=5"><input type=hidden name=_csrf value="a&#43;1">
    <input type=hidden name=rev value=7><textarea name=text>old\n</textarea><input name=note><input type=checkbox name=watch checked>
    <button name=preview>Preview</button><button name=save value=1>Save</button></form>`;
  const { lines } = flowOf(
    ['GET /edit', { answer }],
    [
      'POST /save?id=5',
      {
        body: [FORM, '_csrf=a%2B1&rev=7&text=old%0D%0Anew&note=why&save=1&js=yes'],
        status: 303,
        sets: { location: '/pages/5?view=full&at=17' },
      },
    ],
    ['GET /pages/5?view=full&at=17'],
    ['POST /save?id=5', { body: [FORM, '_csrf=a%2B1&rev=7&text=old%0D%0A&note=&watch=on&preview='], answer: '<p>Done' }],
  );
  expect(lines.slice(1)).toEqual([
    "await submitForm(http, editReply, { _csrf: required, text: (text) => text + 'new', note: 'why', watch: null }, { name: 'POST /save', button: 'save', add: { js: 'yes' }, expectRedirect: '/pages/*?view=full&at=*' });",
    "await submitForm(http, editReply, { _csrf: required }, { name: 'POST /save #2', redirects: 0, expectFormGone: true });",
  ]);
});

test.for([
  ['q', "{ name: 'POST /save' }"],
  ['note', "{ name: 'POST /save', form: '/save' }"],
])('a form with a random name is found by its fields, or by its action beside a form with the field %s', ([other, options]) => {
  const answer = `<form method=post action=/find name=form-7c1e><input name=${other}></form>
    <form method=post action=/save name=form-02d9><input name=note></form>`;
  const { lines } = flowOf(['GET /edit', { answer }], ['POST /save', { body: [FORM, 'note=why'] }]);
  expect(lines[1]?.replace(', redirects: 0', '')).toBe(`await submitForm(http, editReply, { note: 'why' }, ${options});`);
});

test.for([
  ['<p>Hello', true],
  ['<form method=post action=/login><input name=u></form>', false],
] as const)('after a redirect to the page %s, expecting that the form is gone is %s', ([answer, isGone]) => {
  const { lines } = flowOf(
    ['GET /', { answer: '<form method=post action=/login><input name=u></form>' }],
    ['POST /login', { body: [FORM, 'u=ann'], status: 302, sets: { location: '/' } }],
    ['GET /', { answer }],
  );
  expect(lines[1]).toContain("expectRedirect: '/'");
  expect(lines[1]?.includes('expectFormGone: true')).toBe(isGone);
});

test('a password is left out whatever its field is called, and wherever it is sent', () => {
  const { source } = flowOf(
    ['GET /', { answer: '<form method=post><input type=PASSWORD name=p></form><input type=password id=x>' }],
    ['POST /', { body: [FORM, 'p=teapot'], status: 302, sets: { location: '/in/teapot?as=teapot' } }],
    ['GET /in/teapot?as=teapot'],
    ['POST /a', { body: [JSON_TYPE, '{"x":"yak","again":"yak","p":"false"}'] }],
    ['POST /a?p=kettle', { body: ['text/plain', 'u=ann&p=saucer'] }],
  );
  expect(source).not.toMatch(/teapot|yak|false|kettle|saucer/);
  expect(source).toContain('{ p: FLOW_PASSWORD }');
});

test('a token that a script or a link has escaped is read and decoded', () => {
  const { source } = flowOf(
    [
      'GET /',
      {
        answer: String.raw`<script>set({"watchToken":"z9x8c7v6b5n4m3l2k1","csrfToken":"k3j4h5g6+\\"})</script><a href="/out?sig=q1w2%2Be3r4&amp;a=1">`,
      },
    ],
    ['POST /api', { body: [FORM, 'token=k3j4h5g6%2B%5C&sig=q1w2%2Be3r4'] }],
  );
  expect(source).toMatch(/token: JSON\.parse\(`"\$\{required\(.*csrfToken/);
  expect(source).toMatch(/sig: decodeURIComponent\(required\(/);
  expect(source).not.toContain('FLOW_');
});

test('an id that a script copied from a hidden input is read from the page', () => {
  const { lines } = flowOf(
    ['GET /edit', { answer: '<input type=hidden name=size value=7><input type=hidden name=revId value=7>' }],
    ['POST /draft', { body: [JSON_TYPE, '{"baseid":7,"amount":7}'] }],
  );
  expect(lines[1]).toMatch(/baseid: Number\(required\(htmlField\(editReply, 'revId'\).*amount: 7/);
});

test('each step has a name of its own, GraphQL is checked unless it failed, and large integers keep their digits', () => {
  const { source, lines } = flowOf(
    ['GET /index.php?action=edit&title=Tea&page=2'],
    ['GET /index.php?action=history'],
    ['GET /index.php?action=history'],
    [
      'POST /graphql',
      {
        body: [JSON_TYPE, '{"query":"mutation Add { add }","variables":{"n":9007199254740993}}'],
        answer: '{"data":{"id":9007199254740995}}',
      },
    ],
    [
      'POST /graphql',
      { body: [JSON_TYPE, '{"query":"{ cart }","variables":{"id":9007199254740995}}'], answer: '{"errors":[{}]}' },
    ],
  );
  // The other requests have names of their own by default.
  expect([...source.matchAll(/name: '([A-Z].*?)'/g)].map(([, name]) => name)).toEqual(['GET /index.php history #2']);
  expect(lines[3]).toContain('variables: { n: 9007199254740993n } }, redirects: 0, graphql: true');
  expect(lines[4]).toContain('required(graphqlReply.json({ bigint: true })?.data?.id');
  expect(lines[4]).not.toContain('graphql: true');
});

test('recorded text stays text', () => {
  const { lines } = flowOf(['POST /a', { body: ['application/json', `{"__proto__":"'); exit(); ('\\n\${a}"}`] }]);
  expect(lines.join(' ')).toBe(
    String.raw`await http.post('/a', { json: { ['__proto__']: '\'); exit(); (\'\n${'$'}{a}' }, redirects: 0 });`,
  );
});

test.each([
  ['{"log":', 'a.har is not JSON'],
  ['{"log":{"entries":[{"request":{}}]}}', 'a.har is not a HAR file: log.entries.0.request.method is missing or wrong'],
  ['{"log":{"entries":[]}}', 'a.har has no request to repeat: static files, beacons'],
])('%s is refused', (content, message) => {
  expect(() => readRecording(content, 'a.har')).toThrow(message);
});

test('a path that was visited before the login does not become the user name', () => {
  const login = { body: ['application/x-www-form-urlencoded', 'username=admin&password=tea-time'] } as const;
  const { lines } = flowOf(['GET /admin/'], ['POST /admin/login', login]);
  expect(lines.join('\n')).toMatch(/get\('\/admin\/'[^]*post\('\/admin\/login'.*username: FLOW_USERNAME/);
});

test('recorded operations get the names that a flow gives them, and keep their released names', () => {
  const call = (method: string) =>
    ['POST /rpc', { body: ['application/json', JSON.stringify({ jsonrpc: '2.0', method })] }] as const;
  const { lines } = flowOf(call('list'), call('count'));
  expect(lines[0]).not.toContain('name:');
  expect(lines[1]).not.toContain('name:');
});
