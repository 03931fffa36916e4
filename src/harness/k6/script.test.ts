import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { filesOfScript, handleScriptSummary } from '../scenario/discover.ts';
import { thresholdMarks } from '../report/text/verdict/threshold-table.ts';
import { loadScript, openServer, runScript, writeFiles } from './testing/run-script.ts';
import { known } from '../../runtime/assert.ts';

const HTTP = "import http from 'k6/http';\n";
const withOptions = (options: string) =>
  `${HTTP}export const options = ${options};\nexport default function () {}\nexport function other() {}`;

describe('modules', () => {
  test('each user has its own variables, and importers see their changes', async () => {
    const server = await openServer();
    await runScript(
      {
        'test.js': `import { count, visit } from './lib'
          import helpers, { twice } from './old.js'
          export default function () { visit(); helpers.get([__VU, __ITER, count, twice(shared), globalThis.shared].join('/')) }`,
        'lib/index.js': "export * from './counter.js'",
        'lib/counter.js': 'export let count = 0\nglobalThis.shared = 0\nexport function visit() { count++; shared += __VU }',
        'old.js': `var http = require('k6/http'); module.exports = { twice: (n) => n * 2, get: function (path) { with (http) get('${server.origin}/' + path) } }`,
      },
      { users: 2, iterations: 2 },
    );
    expect(server.lines().sort()).toEqual(['GET /1/0/1/2/1', 'GET /1/1/2/4/2', 'GET /2/0/1/4/2', 'GET /2/1/2/8/4']);
  });

  test('each user has its own additions to built-in objects, and Windtunnel has none', async () => {
    const server = await openServer();
    const { errors } = await runScript(
      `${HTTP}let calls = 0;
      Object.defineProperty(String.prototype, 'visit', { value() { return http.get('${server.origin}/' + [this, __VU, ++calls], { headers: {} }) } });
      if (!('owner' in [])) Array.prototype.owner = () => __VU;
      export default function () { 'a'.visit(); String([].owner()).visit() }`,
      { users: 2 },
    );
    expect(errors).toEqual([]);
    expect(server.lines().sort()).toEqual(['GET /1,1,2', 'GET /2,2,2', 'GET /a,1,1', 'GET /a,2,1']);
    expect(Reflect.get([], 'owner')).toBeUndefined();
  });

  test('conditions of a check may wait or throw', async () => {
    const { checks, errors } = await runScript(`import { check, fail, sleep } from 'k6';
      export default () => check(check(0, { a: () => sleep(0), b: true }), { c: (held) => !held, d: () => (sleep(0), fail('x')), e: true })`);
    expect([checks, errors.length]).toEqual([{ a: [0], b: [1], c: [1], d: [0] }, 1]);
  });

  test('modules may import each other', async () => {
    const { checks } = await runScript({
      'test.js':
        "import { check } from 'k6'; import { get } from './b.js'; export const a = 1; export default () => check(get(), { a: (n) => n === 1 })",
      'b.js': "import { a } from './test.js'; export const get = () => a;",
    });
    expect(checks).toEqual({ a: [1] });
  });

  test('an error has the line and column of the script, in TypeScript too', async () => {
    const { origin } = await openServer();
    const { errors } = await runScript({
      'test.ts':
        "import { Options } from 'k6/options';\nimport { read } from './read.js';\nexport const options: Options = {};\nexport default () => read();",
      'read.ts': `${HTTP}enum Path {\n  Home = '/',\n}\n\nexport function read(): string {\n  return http.get('${origin}' + Path.Home).json()\n    .none.name;\n}`,
    });
    expect(errors).toEqual([
      expect.stringMatching(/^Cannot read properties of undefined \(reading 'name'\), at .*read\.ts:8:11$/),
    ]);
    const plain = await runScript(`${HTTP}export default function () { const f = () => { String(1); null.x }; f() }`);
    expect(plain.errors).toEqual([expect.stringMatching(/test\.js:2:64\)?$/)]);
  });

  test('agents get the modules and the data files', async () => {
    const scenario = await loadScript({
      'test.js': "import './a/b.js'; export default () => {}",
      'a/b.js': "import 'k6'; open('./c.txt')",
      'a/c.txt': '',
    });
    const folder = dirname(scenario.module ?? '');
    expect(await filesOfScript(scenario)).toEqual(['test.js', 'a/b.js', 'a/c.txt'].map((name) => join(folder, name)));
  });
});

describe('options', () => {
  test.each([
    ['{}', { executor: 'shared-iterations', vus: 1, iterations: 1, gracefulStopMs: 30_000 }],
    ["{ vus: '3', duration: '1m30s' }", { executor: 'constant-vus', vus: 3, durationMs: 90_000 }],
    ["{ vus: 2, iterations: 9, duration: '5s' }", { executor: 'shared-iterations', vus: 2, iterations: 9, durationMs: 5_000 }],
    [
      "{ vus: 4, stages: [{ duration: '2s', target: 8 }, { duration: 500, target: 0 }] }",
      { executor: 'ramping-vus', startVUs: 4, durationMs: 2_500 },
    ],
    [
      "{ scenarios: { default: { executor: 'constant-arrival-rate', rate: 5, timeUnit: '1m', duration: '1s', preAllocatedVUs: 0, maxVUs: 9, startTime: '3s' } } }",
      { executor: 'constant-arrival-rate', timeUnitMs: 60_000, preAllocatedVUs: 1, maxVUs: 9, startTimeMs: 3_000 },
    ],
  ])('%s', async (options, load) => {
    expect(await loadScript(withOptions(options))).toMatchObject({ name: 'test', warmupMs: 0, loads: { default: load } });
  });

  test('the variables of k6 replace the scenarios', async () => {
    vi.stubEnv('K6_VUS', '7').stubEnv('K6_DURATION', '3s');
    onTestFinished(() => void vi.unstubAllEnvs());
    const { loads, script } = await loadScript(
      withOptions("{ scenarios: { a: { executor: 'shared-iterations', exec: 'other' } }, vu: 1 }"),
    );
    expect(loads).toEqual({ default: expect.objectContaining({ executor: 'constant-vus', vus: 7, durationMs: 3_000 }) });
    expect(script?.notes).toEqual([
      expect.stringContaining('replaced'),
      expect.stringMatching(/options.vu is not an option.*vus/),
    ]);
  });

  test('scenarios have their function, variables and tags, and users that run at the same time have different numbers', async () => {
    const server = await openServer();
    const { observed } = await runScript(`${HTTP}import exec from 'k6/execution';
      const once = { executor: 'per-vu-iterations', vus: 3, maxDuration: '5s', gracefulStop: '0s' };
      export const options = { tags: { team: 'x' },
        scenarios: { a: { ...once, env: { P: 'a' }, tags: { kind: 'k' } }, '2nd': { ...once, exec: 'other' }, late: { ...once, startTime: '5s' } },
        thresholds: { 'http_reqs{kind:k}': ['count>0'], 'iterations{scenario:2nd}': ['count>0'], 'http_reqs{team:x}': ['count>0'] } };
      export default function () { http.get('${server.origin}/' + [exec.scenario.name, exec.vu.idInTest, __ENV.P]) }
      export function other() { http.get('${server.origin}/other,' + __VU) }`);
    expect(server.lines()).toEqual(['GET /a,1,a', 'GET /other,4', 'GET /late,1,']);
    expect(Object.values(observed)).toEqual([1, 1, 3]);
  });
});

describe('what is missing or wrong is refused before the load, with its place', () => {
  test.each([
    [
      "import db from 'k6/x/sql';\nimport x from 'https://example.invalid/x.js';",
      /test.js:1:16: the module 'k6\/x\/sql'.*extensions[^]*test.js:2:15: .*downloads nothing/,
    ],
    ["import http from 'k6/htp';", /did you mean.*k6\/http/],
    [`${HTTP}import './none.js';`, /test.js:2:8: there is no file '.\/none.js'/],
    ["export { options, default } from './none.js';", /there is no file '.\/none.js'/],
    ["import { chek } from 'k6';\nexport default () => chek();", /test.js:1:10: 'k6' has no export 'chek'.*check/],
    [
      `${HTTP}export default function () {\n  const page = http.get('/');\n  page.ocsp;\n}`,
      /test.js:4:8: response.ocsp is not available/,
    ],
    [`${HTTP}export default () => http.get('/', { auth: 'ntlm' });`, /test.js:2:38: auth: 'ntlm'/],
    [`${HTTP}export const api = { get token() { return http.get('/') } };`, /test.js:2:43: .*cannot wait in a getter/],
    [`${HTTP}export default () => [1, 2].sort(() => http.get('/').status);`, /cannot wait in the callback of sort/],
    [`${HTTP}await 1;`, /test.js:2:1: await is not available outside functions/],
    [`${HTTP}\nhttp.get('http://127.0.0.1:1/');`, /test.js:3:6: a request is not possible while the script is loading/],
    [`${HTTP}const rows = open('./none.csv');`, /test.js:2:14: open: there is no file/],
    [`${HTTP}export default function ( {`, /test.js:2:28: Unexpected token/],
    [`${HTTP}export const options = {};`, /must export a default function/],
    [withOptions("{ blockHostnames: ['*.example'] }"), /options.blockHostnames is not available/],
    [
      withOptions("{ duration: '1s', stages: [{ duration: '1s', target: 1 }] }"),
      /duration and options.stages exclude each other/,
    ],
    [withOptions("{ duration: '1 minute' }"), /duration must be a duration such as/],
    [withOptions("{ tlsAuth: [{ cert: 'client.pem', key: 'client.key' }] }"), /options.tlsAuth.0 must have a certificate/],
    [withOptions('{ maxRedirects: -1 }'), /options.maxRedirects must be >= 0/],
    [
      withOptions("{ scenarios: { a: { executor: 'externally-controlled' } } }"),
      /scenarios.a: the executor "externally-controlled" is not available/,
    ],
    [withOptions("{ scenarios: { a: { executor: 'constant-vus', duration: '1s', vu: 2 } } }"), /has no option 'vu'.*vus/],
    [withOptions("{ scenarios: { a: { executor: 'constant-vus', duration: '1s', exec: 'none' } } }"), /exec names 'none'/],
    [
      withOptions("{ thresholds: { http_req_duraton: ['p(95)<1'] } }"),
      /no metric is called 'http_req_duraton'.*http_req_duration/,
    ],
    [withOptions("{ thresholds: { checks: ['p(95)<1'] } }"), /a rate has no 'p\(95\)'/],
  ])('%s', async (source, message) => {
    await expect(loadScript(source)).rejects.toThrow(message);
  });

  test('what shows only in an iteration ends the run, even if the script catches the error', async () => {
    const server = await openServer();
    const run = await runScript(`${HTTP}const get = () => http.get('${server.origin}');
      export default function () {
        try { 'ab'.replace(/./, get) } catch {}
        get();
      }`);
    expect(run.result.stops).toEqual([{ kind: 'unsupported', message: expect.stringMatching(/cannot wait.*test\.js:4:/) }]);
    expect(run.mustEnd).toBe(true);
  });
});

describe('metrics and thresholds', () => {
  test.each([
    ['failures', 'count==0', 'no samples'],
    ['errors', 'rate<0.1', 'no samples'],
    ['size', 'max>=0', 'no samples'],
    ['sold{kind:coffee}', 'count==0', 'no samples'],
    ['sold{kind:teas}', 'count==0', 'undecided'],
    ['sold{knid:tea}', 'count==0', 'undecided'],
    ['errors', 'rate>0.9', 'undecided'],
    ['size', 'p(95)<5', 'undecided'],
    ['http_req_failed{name:none}', 'rate<0.1', 'undecided'],
    ['sold{kind:tea}', 'count==1', 'held'],
  ])('the threshold %s %s is shown as: %s', async (metric, threshold, word) => {
    const { thresholds } = await runScript(`import { Counter, Rate, Trend } from 'k6/metrics';
      const [sold] = [new Counter('sold'), new Counter('failures'), new Rate('errors'), new Trend('size')];
      export const options = { thresholds: { '${metric}': ['${threshold}'] } };
      export default () => sold.add(1, { kind: 'tea' });`);
    expect(thresholdMarks(thresholds[0]).word).toBe(word);
  });

  test.each([
    [404, '', 1],
    [404, 'check(reply, { missing: (r) => r.status === 404 })', 0],
    [404, 'check(reply.status, { missing: (status) => status === 404 })', 0],
    [404, 'check(reply, { fast: (r) => r.timings.duration >= 0 })', 1],
    [404, 'reply.status; http.get(reply.url + "/other"); check(1, { other: true })', 2],
    [500, 'check(reply, { ok: (r) => r.status === 200, again: (r) => r.status === 200 })', 0],
    [500, 'check(reply, { responded: (r) => r.status > 0 })', 1],
    [503, 'check(reply, { sheds: (r) => r.status === 503 })', 0],
    [503, 'reply.status; check(1, { other: true })', 1],
  ])('after the status %i and `%s`, %i failed requests are left to the default rules', async (status, code, count) => {
    const server = await openServer((_, response) => response.writeHead(status).end());
    const { uncaught } = await runScript(
      `${HTTP}import { check } from 'k6'; export default () => { const reply = http.get('${server.origin}'); ${code} };`,
    );
    expect(uncaught).toBe(count);
  });

  test('every type, with tags and groups, and with the samples of setup and teardown', async () => {
    const server = await openServer();
    const run = await runScript(
      `${HTTP}import { check, group } from 'k6'; import { Counter, Gauge, Rate, Trend } from 'k6/metrics';
      const [errors, level, sold, size] = [new Rate('errors'), new Gauge('level'), new Counter('sold'), new Trend('size')];
      export const options = { thresholds: { errors: ['rate<0.5'], level: ['value<5'], sold: ['rate>0'], size: ['p(75)<9'], 'size{odd:true}': ['max<9'],
        http_reqs: ['count>0'], 'http_reqs{group:::setup}': ['count>0'], 'http_reqs{ group: ::shop::cart, method:POST }': ['count>0'],
        checks: ['rate==1'], 'checks{check:kept}': ['rate==1'], 'size{odd:never}': ['avg<1'] } };
      export function setup() { http.get('${server.origin}'); return { list: [], when: new Date(0) } }
      export default function (data) {
        data.list.push(1);
        errors.add(__ITER === 0); level.add(9 - __ITER); sold.add(2); size.add(__ITER + 1, { odd: __ITER % 2 === 0 }); size.add(undefined);
        check(group('shop', () => group('cart', () => http.post('${server.origin}').status)), { kept: (status) => status === 200 && data.list.length === __ITER + 1 });
      }
      export function teardown(data) { check(data, { 'is a copy': () => data.list.length === 0 && typeof data.when === 'string', fails: false }) }`,
      { iterations: 4 },
    );
    expect(run.errors).toEqual([]);
    expect(Object.values(run.observed)).toEqual([0.25, 6, 4, 3.25, 3, 5, 1, 4, 5 / 6, 1, undefined]);
    expect(run.thresholds.filter(({ passed }) => !passed).map(({ metric }) => metric)).toEqual([
      'level',
      'checks',
      'size{odd:never}',
    ]);
    expect(run.steps.slice(0, 2)).toEqual(['shop / cart', 'shop']);
    expect(run.notes).toEqual([
      expect.stringContaining("'size' was given a value that is not a number"),
      "the check 'fails' failed in teardown",
    ]);
  });

  test.each([
    ["{ threshold: 'count<1', abortOnFail: true }", true],
    ["{ threshold: 'count<1', abortOnFail: true, delayAbortEval: '3s' }", false],
    ["'count<1'", false],
  ])('%s ends the run: %s', async (threshold, mustEnd) => {
    expect(await runScript(withOptions(`{ thresholds: { iterations: [${threshold}] } }`))).toMatchObject({ mustEnd });
  });

  test('exec.test.abort ends the test, and exec.test.fail lets it go on', async () => {
    const source = (call: string) => `import exec from 'k6/execution'; import { check, sleep } from 'k6';
      export const teardown = () => sleep(0.001);
      export default function () { exec.test.${call}('no stock'); check(1, { after: true }) }`;
    expect(await runScript(source('abort'))).toMatchObject({ mustEnd: true, checks: {}, result: { stops: [{ kind: 'abort' }] } });
    expect(await runScript(source('fail'))).toMatchObject({
      mustEnd: false,
      checks: { after: [1] },
      result: { stops: [{ kind: 'fail' }] },
    });
  });

  test('handleSummary gets the figures, and its reports keep text as text', async () => {
    const server = await openServer();
    const out = dirname(writeFiles({ none: '' }));
    const { scenario, result } = await runScript(`${HTTP}import { check, group } from 'k6';
      import { jUnit, textSummary } from 'https://jslib.k6.io/k6-summary/0.1.0/index.js';
      import { htmlReport } from 'https://raw.githubusercontent.com/benc-uk/k6-reporter/main/dist/bundle.js';
      export const options = { summaryTrendStats: ['count', 'p(99.9)'], thresholds: { http_reqs: ['count<1'] } };
      export default () => group('shop', () => check(http.get('${server.origin}'), { '<b>': false }));
      export function handleSummary(data) {
        http.post('${server.origin}/summary', JSON.stringify(data));
        return { stdout: textSummary(data), '${out}/new/page.html': htmlReport(data), '${out}/junit.xml': jUnit(data), '${out}': '' };
      }`);
    const printed: string[] = [];
    const print = (text: string, stream: string) => void (stream === 'stdout' && printed.push(text));
    const notes = await handleScriptSummary(scenario, {
      scenario,
      summary: known(result.summary, 'it has one'),
      setup: undefined,
      print,
    });
    expect(JSON.parse(String(server.received.at(-1)?.body))).toMatchObject({
      root_group: { groups: [{ name: 'shop', checks: [{ name: '<b>', path: '::shop::<b>', passes: 0, fails: 1 }] }] },
      state: { testRunDurationMs: 2_000 },
      metrics: {
        http_reqs: { type: 'counter', values: { count: 1, rate: 0.5 }, thresholds: { 'count<1': { ok: false } } },
        http_req_duration: { contains: 'time', values: { count: 1, 'p(99.9)': expect.any(Number) } },
        http_req_failed: { values: { rate: 0, passes: 0, fails: 1 } },
      },
    });
    expect(printed).toEqual([expect.stringMatching(/✗ shop \/ <b>[^]*✗ http_reqs\.+: 1 /)]);
    expect(readFileSync(join(out, 'new/page.html'), 'utf8')).toContain('<td>shop / &lt;b&gt;</td>');
    expect(readFileSync(join(out, 'junit.xml'), 'utf8')).toMatch(/name="http_reqs - count&lt;1".*<failure/);
    expect(notes).toEqual([expect.stringContaining(`could not write ${out}`)]);
  });
});

describe('a scenario that takes its loads from a script', () => {
  const files = (urls: readonly string[], options = '{}') => ({
    'shop.scenario.js': `import { external, k6Script } from '@windtunnel/harness/scenario';
      export default { name: 'shop', description: 'A shop.', system: external(), loads: k6Script('./load/test.js', ${options}), setup: () => ({ own: 1 }) };`,
    'load/test.js': `${HTTP}export const options = { thresholds: { http_reqs: ['count>0'] } }; export const setup = () => 'from-setup';
      export default (data) => ${JSON.stringify(urls)}.forEach((url) => http.get(url + data));`,
  });

  test("the script's addresses reach the services, and keep their Host", async () => {
    const [api, auth] = [await openServer(), await openServer()];
    const addresses = {
      endpoints: [],
      httpEndpoints: [api.address],
      services: { auth: [auth.address], api: [api.address] },
      publishedPorts: { 4000: 'auth' },
    };
    const urls = ['http://localhost:3000/', 'http://127.0.0.1:4000/', 'http://auth:8080/', 'http://shop.invalid/'];
    const run = await runScript(files(urls, "{ addresses: { 'shop.invalid': 'api' } }"), { addresses });
    expect(api.received.map(({ line, headers }) => `${headers.host} ${line}`)).toEqual([
      'localhost:3000 GET /from-setup',
      'shop.invalid GET /from-setup',
    ]);
    expect(auth.received.map(({ headers }) => headers.host)).toEqual(['127.0.0.1:4000', 'auth:8080']);
    expect(run.notes).toContain("the script's requests to localhost:3000 go to api");
    expect(run.scenario.script).toMatchObject({ isAlone: false, thresholds: [{ metric: 'http_reqs' }] });
  });

  test('a published side port of a service is not taken for its main one', async () => {
    const api = await openServer();
    const addresses = { endpoints: [], httpEndpoints: [api.address], services: { api: [api.address] } };
    const { result } = await runScript(files(['http://localhost:9000/']), {
      addresses: { ...addresses, publishedPorts: { 9000: 'api:9090' } },
    });
    expect(api.received).toEqual([]);
    expect(result.stops).toEqual([{ kind: 'unsupported', message: expect.stringContaining('--service api --port 9090') }]);
  });

  test('a second unknown port is not guessed', async () => {
    const api = await openServer();
    const addresses = { endpoints: [], httpEndpoints: [api.address], services: { api: [api.address] } };
    const { result } = await runScript(files(['http://localhost:3000/', 'http://localhost:4000/']), { addresses });
    expect(api.received).toHaveLength(1);
    expect(result.stops).toEqual([{ kind: 'unsupported', message: expect.stringContaining('the ports 3000 and 4000') }]);
  });
});

test('JSON may have a member that a response lacks', async () => {
  const server = await openServer((_request, response) => response.end('{"remote_ip":"a"}'));
  await runScript(
    `${HTTP}export default () => { const r = http.get('${server.origin}').json(); http.get('${server.origin}/' + r.remote_ip) }`,
  );
  expect(server.lines()).toEqual(['GET /', 'GET /a']);
});
