// What a run sees of real programs. Their own accounts are the witnesses.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, type TestContext } from 'vitest';
import type { ScenarioResult } from '../../../src/harness/result/schema.ts';
import { findProgram } from '../../../src/harness/systems/members/find-program.ts';
import { known } from '../../../src/runtime/assert.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const folder = scenarioFolder('members');

function needs(program: string, { skip }: TestContext): void {
  const isThere = process.platform === 'linux' && findProgram(program, process.env['PATH'] ?? '', '.') !== undefined;
  skip(!isThere, `this test needs Linux and ${program}`);
}

async function recorded(exitCode: number, ...args: string[]) {
  const results = join(folder.path, 'results');
  const run = folder.start([...args, '--results', results]);
  expect((await run.ended).code, run.out() + run.err()).toBe(exitCode);
  const result = known((await folder.resultOf(results)).scenarios[0], run.out());
  const base = dirname(globSync(join(results, '*', 'run.json'))[0] ?? '');
  return { result, out: run.out(), base, read: (file: string) => readFileSync(join(base, file), 'utf8') };
}

const load = (duration: string, url = '/') =>
  `warmup: '0s', operationTimeout: '30s', loads: { calls: { executor: 'constant-arrival-rate', rate: 20, duration: '${duration}', preAllocatedVUs: 20, maxVUs: 240, workload: { kind: 'http', url: '${url}' } } }`;

const figuresOf = ({ memberResources }: ScenarioResult, name: string) =>
  known(
    memberResources?.find(({ member }) => member === name),
    name,
  );

/** Each request costs Redis a loop in Lua and 1 MB. The answers of INFO go to a file, between two times. */
const API = `
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
const ask = (...args) => new Promise((resolve, reject) => {
  const socket = connect(process.env.REDIS.split(':')[1], '127.0.0.1').on('error', reject).on('close', () => reject(new Error('closed')));
  socket.write('*' + args.length + '\\r\\n' + args.map((word) => '$' + word.length + '\\r\\n' + word + '\\r\\n').join(''));
  socket.once('data', (bytes) => { resolve(String(bytes)); socket.destroy(); });
});
function priceOfEverything() { let sum = 0; for (let at = 0; at < 3e6; at++) sum += Math.sqrt(at); return sum; }
const wallMs = () => performance.timeOrigin + process.uptime() * 1000;
let requests = 0;
createServer(async (request, response) => {
  try {
    console.warn('WARN old API, request ' + ++requests);
    const script = 'for i=1,500000 do end return redis.call("setrange", KEYS[1], 1000000, "x")';
    await ask('EVAL', script, '1', 'k' + requests);
    appendFileSync('info.jsonl', JSON.stringify([wallMs(), await ask('INFO', 'cpu'), await ask('INFO', 'memory'), wallMs()]) + '\\n');
    response.end(String(priceOfEverything()));
  } catch (error) {
    console.error(error);
    response.writeHead(500).end();
  }
}).listen(process.env.PORT, '127.0.0.1');`;

test("Redis uses what its INFO says, the API's errors go with the crash, and its hot function is named", async (context) => {
  needs('redis-server', context);
  writeFileSync(join(folder.path, 'api.mjs'), API);
  const path = folder.writeOwn(`
    system: { kind: 'processes', services: {
      redis: { command: ({ port }) => ['redis-server', '--port', String(port), '--bind', '127.0.0.1', '--save', ''] },
      api: { command: [process.execPath, 'api.mjs'], env: ({ address }) => ({ REDIS: address('redis') }) },
    } },
    ${load('12s')}, recovery: '500ms', faults: [{ kind: 'crash', target: 'redis', at: '7s', duration: '4s' }],
    thresholds: { 'memory{member:redis}': ['max<1e6'], 'threads': ['max<1000'] }`);
  const { result, out, read } = await recorded(99, 'run', path, '--cpu-profile', '--links', 'off');

  const { at, figures } = figuresOf(result, 'redis');
  const infos = readFileSync(join(folder.path, 'info.jsonl'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as [askedMs: number, cpu: string, memory: string, answeredMs: number]);
  /** What Redis said last before a time, and first after it. Our reading lies between them. */
  const around = (atMs: number, ...fields: string[]) => {
    const wallMs = Date.parse(result.startedAt) + atMs;
    const before = infos.findLast((info) => info[3] <= wallMs);
    const [, after] = infos.filter(([askedMs]) => askedMs > wallMs);
    const valueOf = (info: unknown) =>
      fields.reduce((sum, field) => sum + Number(new RegExp(`${field}:([\\d.]+)`).exec(String(info))?.[1]), 0);
    return [valueOf(before), valueOf(after)] as const;
  };
  const [from, to] = [at[0] as number, at[2] as number];
  const [early, late] = [from, to].map((ms) => around(ms, 'used_cpu_sys', 'used_cpu_user')) as [
    [number, number],
    [number, number],
  ];
  const seconds = [1, 2].reduce(
    (sum, place) => sum + ((figures.cpu?.[place] ?? NaN) * ((at[place] ?? 0) - (at[place - 1] ?? 0))) / 1_000,
    0,
  );
  // /proc counts user and system time in steps of 10 ms each.
  expect(seconds).toBeGreaterThan(Math.max(0, late[0] - early[1] - 0.02));
  // The API may have had no answer before the first reading. Redis began with no CPU time.
  expect(seconds).toBeLessThan(late[1] - (early[0] || 0) + 0.02);
  // Redis samples its own memory ten times a second.
  expect(figures.memoryBytes?.[2]).toBeGreaterThanOrEqual(around(to, 'used_memory_rss')[0] * 0.98);
  expect(figures.memoryBytes?.[2]).toBeLessThanOrEqual(around(to + 200, 'used_memory_rss')[1] * 1.02);
  expect(figures.memoryBytes).toContain(null);
  expect(result.thresholds.slice(0, 2)).toMatchObject([
    { passed: false, observed: Math.max(...(figures.memoryBytes ?? []).map(Number)) },
    { passed: true, note: 'of api' },
  ]);
  expect(read(result.metricsFile ?? '')).toContain('"distributed_member_memory_bytes","member=\\"redis\\",service=\\"redis\\""');

  const refused = result.logPatterns?.find(({ pattern }) => pattern === 'Error: connect ECONNREFUSED <*>');
  expect(refused?.around, out).toMatchObject({ kind: 'fault', what: 'crash redis', why: 'new' });
  expect(read(refused?.file ?? '').match(/Z Error: connect ECONNREFUSED/g)).toHaveLength(refused?.count ?? 0);
  expect(result.logPatterns?.find(({ pattern }) => pattern.startsWith('old API'))).toMatchObject({ level: 'warning' });
  expect(out).toContain('api logged: Error: connect ECONNREFUSED <*>');

  expect(result.profiles?.map(({ member }) => member)).toEqual(['api']);
  expect(result.profiles?.[0]?.hottest).toContainEqual(
    expect.objectContaining({ name: 'priceOfEverything', file: 'api.mjs', line: 10 }),
  );
  expect(JSON.parse(read(result.profiles?.[0]?.files[0] ?? ''))).toHaveProperty('samples');
}, 120_000);

function profileEtcd() {
  // One scrape decides each threshold on etcd's metrics, so a scrape that times out leaves no doubt.
  const path = folder.writeOwn(`
    system: { kind: 'processes', services: { etcd: {
      ports: ['peer'],
      command: ({ data, endpoint, endpoints }) => ['etcd', '--enable-pprof', '--data-dir=' + data, '--listen-client-urls=http://' + endpoint,
        '--advertise-client-urls=http://' + endpoint, '--listen-peer-urls=http://' + endpoints.peer,
        '--initial-advertise-peer-urls=http://' + endpoints.peer, '--initial-cluster=default=http://' + endpoints.peer],
      ready: { http: '/health' }, metrics: '/metrics',
    } } },
    ${load('4s', '/metrics')},
    thresholds: {
      'metric{name:process_resident_memory_bytes}': ['max>0'], memory: ['max>0'],
      'metric{name:process_open_fds}': ['min<1000'], open_files: ['min>0'],
    }`);
  return recorded(0, 'run', path, '--cpu-profile', '--links', 'off');
}

test(
  'etcd uses what its metrics say, and its profile names its functions',
  { tags: 'nightly', timeout: 120_000 },
  async (context) => {
    needs('etcd', context);
    const { result, out } = await profileEtcd();
    const [ownMemory = 0, memory = 0, ownFiles = 0, files = 0] = result.thresholds.map(({ observed }) => observed);
    expect(memory / ownMemory, out).toBeCloseTo(1, 0);
    expect(files).toBeGreaterThanOrEqual(ownFiles - 5);
    expect(Object.keys(figuresOf(result, 'etcd').figures)).toEqual(expect.arrayContaining(['heapBytes', 'gcMsPerSecond']));

    const profile = known(result.profiles?.[0], JSON.stringify(result.notes));
    expect(profile.functions.map(({ name }) => name)).toContain('net/http.(*conn).serve');
  },
);

// Newer versions of Go compile the tool at its first use, which takes a minute.
test("etcd's profile is what Go's own tool reads", { tags: 'nightly', timeout: 240_000 }, async (context) => {
  for (const program of ['etcd', 'go']) needs(program, context);
  const { result, base } = await profileEtcd();
  const profile = known(result.profiles?.[0], JSON.stringify(result.notes));
  const top = execFileSync('go', ['tool', 'pprof', '-top', '-unit=ms', ...profile.files], {
    cwd: base,
    encoding: 'utf8',
    stdio: 'pipe',
  });
  const [hottest] = profile.hottest;
  expect(top).toContain(`of ${profile.busyMs}ms total`);
  expect(top.split('\n').find((line) => line.replace(' (inline)', '').endsWith(` ${hottest?.name}`))).toMatch(
    new RegExp(`^ *${Math.round((hottest?.selfShare ?? 0) * profile.busyMs)}ms`),
  );
});

test('http --metrics scrapes a service that already runs, on another port and with a password', async () => {
  const program = `
    import { createServer } from 'node:http';
    import { collectDefaultMetrics, Histogram, register } from '${import.meta.resolve('prom-client')}';
    collectDefaultMetrics();
    const waits = new Histogram({ name: 'wait_seconds', help: 'Waits.', buckets: [0.1, 0.3] });
    const serve = (handle) => new Promise((done) => { const server = createServer(handle).listen(0, '127.0.0.1', () => done(server.address().port)); });
    console.log(await serve((_, response) => { waits.observe(0.2); response.end(); }), await serve(async ({ headers }, response) =>
      headers.authorization === 'Basic ' + btoa('ann:correct horse') ? response.end(await register.metrics()) : response.writeHead(401).end()));`;
  const service = spawn(process.execPath, ['--input-type=module', '-e', program], { env: { NO_COLOR: '1' } });
  onTestFinished(() => void service.kill());
  const [port, metricsPort] = String(await once(service.stdout, 'data'))
    .trim()
    .split(' ');
  const url = `http://ann:correct%20horse@127.0.0.1:${metricsPort}/metrics`;
  const thresholds = ['--threshold', 'metric{name:wait_seconds_count}:count==60', '--threshold', 'memory:max>1e6'];
  const { result, out, read } = await recorded(
    0,
    'http',
    `127.0.0.1:${port}`,
    '--duration',
    '6s',
    '--rate',
    '10',
    '--metrics',
    url,
    ...thresholds,
  );
  expect(result.thresholds.slice(0, 2), out).toMatchObject([{ passed: true }, { passed: true }]);
  const { source, figures } = figuresOf(result, `127.0.0.1:${metricsPort}`);
  expect([source, ...Object.keys(figures)]).toEqual(expect.arrayContaining(['metrics', 'cpu', 'heapBytes', 'eventLoopDelayMs']));
  expect(result.memberMetrics?.find(({ name }) => name === 'wait_seconds')?.series[0]?.values).toContainEqual(
    expect.closeTo(0.2),
  );
  for (const file of ['run.json', 'report.html']) expect(read(file)).not.toContain('horse');
}, 120_000);
