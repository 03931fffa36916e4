// A member repeats all that it gets: in answers, in its log, and with control sequences.

import { once } from 'node:events';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { EXIT } from '../../../src/runtime/exit-code.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import type { Running } from '../../../src/cli/testing/windtunnel.ts';

const folder = scenarioFolder('secrets');

const SECRETS = {
  query: 'quince-1111',
  header: 'hazel-2222',
  body: 'birch-3333',
  variable: 'violet-4444',
  member: 'maple-5555',
  made: 'medlar-6666',
};

const ECHO = `require('node:http').createServer(async (request, response) => {
  const got = [request.url, request.headers['x-odd'], await require('node:stream/consumers').text(request), process.env.DB_PASS].join(' ');
  if (!request.url.startsWith('/made')) console.log(got);
  response.writeHead(400).end(got);
}).listen(process.env.PORT, '127.0.0.1');`;

test('no file of the result and no output has a secret or a control sequence', async () => {
  writeFileSync(join(folder.path, 'echo.cjs'), ECHO);
  const load = (workload: string) => `{ executor: 'shared-iterations', vus: 1, iterations: 3, workload: ${workload} }`;
  const file = folder.writeOwn(`
    operationTimeout: '60s',
    system: { kind: 'processes', services: { api: { command: [process.execPath, 'echo.cjs'], env: { DB_PASS: '${SECRETS.member}' } } } },
    loads: {
      fixed: ${load(`{ kind: 'http', method: 'POST', url: '/' + process.env.TENANT + '?page=2&k=${SECRETS.query}',
        headers: { 'x-odd': '${SECRETS.header}' }, body: { word: '${SECRETS.body}' } }`)},
      made: ${load(`{ kind: 'http', url: '/made', request: () => ({ path: '/made?k=${SECRETS.made}' }) }`)},
      loud: ${load(`{ kind: 'function', run: async () => {
        console.log('printed \\x1b]0;title\\x07');
        throw new Error('\\x1b[2J' + process.env.TENANT);
      } }`)},
    }`);
  const results = join(folder.path, 'results');
  const outputs = ['--requests', join(folder.path, 'requests.csv'), '--traces', `file=${join(folder.path, 'spans.jsonl')}`];
  // The output of --verbose has the most places for a leak.
  const running = folder.start(['run', file, '--results', results, ...outputs, '--sample', '1', '--verbose'], {
    env: { TENANT: SECRETS.variable },
  });
  expect((await running.ended).code, running.err()).toBe(EXIT.thresholds);

  const texts = textsOf(['results/**', '*.csv', '*.jsonl'], running);
  for (const name of ['output', 'run.json', 'report.html', 'api.log', 'requests.csv', 'traces.jsonl', 'spans.jsonl'])
    expect(texts[name]?.replaceAll('&amp;', '&'), name).toContain('/***?page=2&k=***');
  const leaks = Object.entries(texts).flatMap(([name, text]) =>
    Object.values(SECRETS).flatMap((secret) => (text.includes(secret) ? [`${secret} in ${name}`] : [])),
  );
  expect(leaks).toEqual([]);
  expect(texts['output']).toContain('printed');
  expect(texts['output']).not.toContain('\u001b');
});

/** Logs a cookie before it sends it, and later all that it gets. It dies in the teardown. */
const SHOP = `const { systemClock } = require('${join(import.meta.dirname, '../../../src/runtime/clock.ts')}');
let made = 0;
require('node:http').createServer(async (request, response) => {
  const got = await require('node:stream/consumers').text(request);
  if (request.url === '/token') {
    console.log('ERROR issued ZQtoken' + ++made + 'x');
    return response.end(JSON.stringify({ value: 'ZQtoken' + made + 'x' }));
  }
  if (request.url === '/broken') return response.end('{"a":ZQbody}');
  const session = got.includes('last@') ? 'nothing' : 'ZQcookie' + ++made + 'x';
  console.log('ERROR began ' + session + ' for ' + got + ' after ' + request.headers.cookie?.slice(4));
  if (got.includes('last@')) process.exit(3);
  systemClock.schedule(30, () => response.setHeader('set-cookie', 'sid=' + session).writeHead(400).end(got + ' ' + session));
}).listen(process.env.PORT, '127.0.0.1');`;

/** The start of each secret in the shop's run. A looser pattern would sometimes match the base64 of a histogram. */
const SHOP_SECRET = /ZQ(toke|cook| wor|body).{0,9}/g;

test.each(['threads', ...nightly('an agent')])('values of data files, tokens and cookies are hidden, with %s', async (where) => {
  writeFileSync(join(folder.path, 'shop.cjs'), SHOP);
  const rows = Array.from({ length: 30_000 }, (_, at) => `u${at}@shop.example,ZQ word/${at}!\n`);
  writeFileSync(join(folder.path, 'accounts.csv'), `email,password\n${rows.join('')}`);
  // The run cannot hide a logged cookie or token whose response it never got, so no request may time out.
  const file = folder.writeOwn(`
    description: 'The shop in ' + process.env.REGION, generators: 2, operationTimeout: '60s',
    system: { kind: 'processes', services: { api: { command: [process.execPath, 'shop.cjs'] } } },
    setup: async ({ http }) => ({ admin: (await http.post('/token')).json().value }),
    teardown: ({ http, setup }) => http.post('/login', { body: 'last@shop.example ' + setup.admin }).catch(() => {}),
    loads: {
      users: { executor: 'per-vu-iterations', vus: 2, iterations: 5, data: { account: { file: 'accounts.csv', order: 'random' } },
        workload: { kind: 'function', async run({ http, data, setup, token }) {
          const own = await token(async () => (await http.post('/token')).json());
          await http.post('/login', { body: [data.account.email, data.account.password, setup.admin, own].join(' ') });
        } } },
      parsers: { executor: 'shared-iterations', vus: 2, iterations: 2,
        workload: { kind: 'function', run: async ({ http }) => (await http.get('/broken')).json() } },
    }`);
  const env = { REGION: 'eu-west-1', XDG_STATE_HOME: join(folder.path, 'state') };
  const agent = where === 'an agent' ? folder.start(['agent', '--listen', '127.0.0.1:0'], { env }) : undefined;
  await agent?.printed(/agent on /);
  const agents = agent === undefined ? [] : ['--agents', /agent on ([\d.:]+)/.exec(agent.err())?.[1] ?? ''];
  const results = join(folder.path, 'results');
  const running = folder.start(['run', file, '--results', results, '--requests', join(folder.path, 'requests.csv'), ...agents], {
    env,
  });
  expect((await running.ended).code, running.err()).toBe(EXIT.thresholds);

  const texts = textsOf(['results/**', 'requests.csv'], running);
  expect(
    Object.entries(texts).flatMap(([name, text]) => text.match(SHOP_SECRET)?.map((leak) => `${leak} in ${name}`) ?? []),
  ).toEqual([]);
  for (const name of ['run.json', 'report.html', 'api.log'])
    expect(texts[name], name).toMatch(/began \*\*\* for u\d+@shop\.example \*\*\* \*\*\* \*\*\* after/);
  expect(texts['run.json']).toContain("Unexpected token 'Z', *** is not valid JSON");
  expect(texts['run.json']).toContain('last@shop.example ***');
  expect(texts['run.json']).toContain('The shop in eu-west-1');
});

/** Starts a server that repeats each request in an error, and also stands in for Jaeger and a collector. */
async function serveEchoes(): Promise<{
  readonly host: string;
  readonly requests: string[];
  readonly pushed: Record<string, string>;
}> {
  const pushed: Record<string, string> = {};
  const requests: string[] = [];
  const server = createServer((request, response) => {
    void readText(request).then((body) => {
      const { url = '' } = request;
      if (url === '/moved') return response.writeHead(302, { location: `/next/moved${MARK}` }).end();
      if (/^\/(v1|api)\//.test(url)) {
        pushed[url] = (pushed[url] ?? '') + body;
        return response.end('{"data":[]}');
      }
      requests.push(`${request.url} ${body} ${JSON.stringify(request.headers)}`);
      return response.writeHead(400).end(requests.at(-1));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, requests, pushed };
}

const MARK = 'q7Lm2Xv9Rt4K';
const OUTPUTS = [
  '--results=out',
  '--requests=out.csv',
  '--reporter=junit',
  '--reporter=markdown',
  '--reporter=openmetrics',
  '-v',
];

/** Returns the names of the texts that have the mark, as it is, in lower case or in base64. */
function findMarked(texts: Record<string, string>): string[] {
  const encoded = [0, 1, 2].map((start) => btoa(MARK.slice(start, start + 9)));
  return Object.keys(texts).filter((name) => [MARK, MARK.toLowerCase(), ...encoded].some((mark) => texts[name]?.includes(mark)));
}

test('no file has a value of -e or --env-file, and ordinary values change no name or figure', async () => {
  const { host, requests } = await serveEchoes();
  writeFileSync(join(folder.path, 'variables'), `D=d${MARK}`);
  writeFileSync(
    join(folder.path, 'load.js'),
    `import http from 'k6/http';
    import { check } from 'k6';
    const env = __ENV;
    export const options = { iterations: Number(env.COUNT) };
    export const handleSummary = (data) => ({ 'out.json': JSON.stringify(data) });
    export default function () {
      const response = http.post('http://${host}/' + __ENV.MODE + '/bot:' + env.A, [env.B, env.C, env.D].join(' '));
      check(response, { ['has ' + env.B + ' and ' + env.D]: () => true });
      console.log(response.body);
    }`,
  );
  const variables = ['-e', 'COUNT=10', '-e', 'MODE=add-to-cart', `-eA=a${MARK}`, `--env=B=b${MARK}`, '--env', `C=c${MARK}`];
  const running = folder.start(['run', 'load.js', ...variables, '--env-file=variables', ...OUTPUTS], { cwd: folder.path });
  expect((await running.ended).code, running.err()).toBe(EXIT.thresholds);

  expect(requests.filter((request) => request.includes(`a${MARK} b${MARK} c${MARK} d${MARK}`))).toHaveLength(10);
  const texts = textsOf(['out/**', 'out.*'], running);
  expect(findMarked(texts)).toEqual([]);
  for (const name of ['run.json', 'out.csv']) expect(texts[name], name).toContain('/add-to-cart/');
  expect(JSON.parse(texts['out.json'] ?? '')).toMatchObject({
    root_group: { checks: [{ name: 'has *** and ***', passes: 10 }] },
  });
});

test("no file and no push has a token of a path, and a script's log has no key", async () => {
  const { host, requests, pushed } = await serveEchoes();
  const others = ['3f2b8c1e-9d4a-4e7b-a1c5-6f0e2d9b7a38', 'ZqKxmPwTnRbVcJhYdGfs'];
  const paths = ['/moved', ...[MARK, ...others].map((token) => `/reset/${token}`)];
  writeFileSync(
    join(folder.path, 'load.js'),
    `import http from 'k6/http';
    console.log(__ENV.API_KEY);
    export default function () {
      for (const path of ${JSON.stringify(paths)}) console.log(http.get('http://${host}' + path).url, __ENV.API_KEY);
    }`,
  );
  const outputs = ['json=out.json', 'opentelemetry', 'experimental-prometheus-rw'].map((output) => `--out=${output}`);
  const flags = ['--console-output=out.log', `--traces=otlp=http://${host}/v1/traces`, '--sample=1'];
  const env = {
    API_KEY: `key${MARK}`,
    K6_PROMETHEUS_RW_SERVER_URL: `http://${host}/api/v1/write`,
    K6_OTEL_EXPORTER_PROTOCOL: 'http/protobuf',
    K6_OTEL_HTTP_EXPORTER_ENDPOINT: host,
    K6_OTEL_HTTP_EXPORTER_INSECURE: 'true',
  };
  const running = folder.start(['run', 'load.js', ...outputs, ...flags, ...OUTPUTS], { cwd: folder.path, env });
  expect((await running.ended).code, running.err()).toBe(EXIT.thresholds);

  expect(requests.map((request) => request.split(' ')[0])).toEqual(paths.with(0, `/next/moved${MARK}`));
  const texts = { ...textsOf(['out/**', 'out.*'], running), ...pushed };
  expect(findMarked(texts)).toEqual([]);
  expect(Object.keys(texts).filter((name) => others.some((token) => texts[name]?.includes(token)))).toEqual([]);
  for (const name of ['report.html', 'traces.jsonl', 'out.json', 'out.log', '/v1/traces', '/v1/metrics', '/api/v1/write'])
    expect(texts[name], name).toContain('/reset/***');
});

test('no file has a secret of a request, or of the address of another tool', async () => {
  const { host } = await serveEchoes();
  let count = 0;
  const secret = (): string => `${count++}${MARK}`;
  const url = (path: string): string => `http://me:${secret()}@${host}${path}?k=${secret()}`;
  const request = [
    url(`/hook/h${MARK}`),
    `-Fa=${secret()}`,
    `-bb=${secret()}`,
    `-Hc: ${secret()}`,
    `-e${url('/')}`,
    `-xme:${secret()}@${host}`,
  ];
  const tools = [
    `--metrics=${url('/metrics')}`,
    `--push-metrics=${url('/v1/metrics')}`,
    `--traces=otlp=${url('/v1/traces')}`,
    `--read-traces=${url('/')}`,
    `--trace-page=${url('/{traceId}')}&orgId=1`,
  ];
  const running = folder.start(['http', ...request, ...tools, '-n3', '--timeout=60s', ...OUTPUTS], {
    cwd: folder.path,
    env: { HOOK_TOKEN: `h${MARK}` },
  });
  expect((await running.ended).code, running.err()).toBe(EXIT.thresholds);

  const texts = textsOf(['out/**', 'out.*'], running);
  expect(findMarked(texts)).toEqual([]);
  expect(texts['run.json']).toContain(`"http://${host}/{traceId}?orgId=1"`);
});

/** Returns the output of a command and the texts of files, by their names. */
function textsOf(globs: readonly string[], running: Running): Record<string, string> {
  const paths = globSync([...globs], { cwd: folder.path }).map((path) => join(folder.path, path));
  const texts: Record<string, string> = { output: running.out() + running.err() };
  for (const path of paths) if (statSync(path).isFile()) texts[basename(path)] = readFileSync(path, 'utf8');
  return texts;
}
