import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { known } from '../../runtime/assert.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { parseInvocation } from '../command.ts';
import { moduleFor } from '../../harness/inputs/source/scenario-file.ts';
import { allCommands } from '../main.ts';
import { windtunnelHere } from '../testing/windtunnel.ts';
import { INPUT_OPTIONS } from './input-options.ts';
import { writeInputSource } from '../../harness/inputs/source/input-source.ts';
import type { DescribedInputs } from '../../harness/inputs/inputs.ts';
import { readInputs } from './read-inputs.ts';
import { resolveInputs } from '../../harness/inputs/resolve-inputs.ts';

const NAMES = ['run', 'resilience', 'hunt', 'gate', 'init'];
const commands = await allCommands();
const commandOf = (name: string) =>
  known(
    commands.find((each) => each.name === name),
    name,
  );
const [before, folder] = [process.cwd(), makeTemporaryFolder('inputs')];
const RUNNING = 'http://127.0.0.1:1';

const visit = (url: string) => ({
  startedDateTime: '2026-01-01T00:00:00Z',
  time: 1,
  request: { method: 'GET', url, headers: [] },
  response: { status: 200, headers: [], content: { mimeType: 'text/html', text: 'a page' } },
});
const operation = { responses: { 200: { description: 'fine' } } };
const creation = {
  requestBody: { content: { 'application/json': { schema: { type: 'object', properties: { text: { type: 'string' } } } } } },
  responses: { 201: { description: 'created' } },
};
const FILES = {
  'shop/compose.yaml': 'services:\n  swagger: { image: a, labels: {"openapi": "3.0.3"} }\n',
  'load.js': "import http from 'k6/http';\nexport default () => http.get('http://localhost:3000/');",
  'api.json': JSON.stringify({ openapi: '3.0.3', paths: { '/notes': { get: operation, post: creation } } }),
  'visit.har': JSON.stringify({
    log: { entries: ['shop.test/', 'shop.test/cart', 'pay.shop.test/'].map((url) => visit(`https://${url}`)) },
  }),
  'shop.scenario.ts': '',
};

beforeAll(() => {
  process.chdir(folder);
  mkdirSync('shop');
  for (const [name, text] of Object.entries(FILES)) writeFileSync(name, text);
});
afterAll(() => {
  process.chdir(before);
  rmSync(folder, { recursive: true });
});

const split = (line: string): string[] => (line.match(/'[^']*'|\S+/g) ?? []).map((arg) => arg.replaceAll("'", ''));

async function generate(command: string, line: string) {
  const inputs = await readInputs(parseInvocation(commandOf(command), split(line)) as Parameters<typeof readInputs>[0]);
  const resolved = await resolveInputs(inputs as DescribedInputs, { leavesOut: 'none', isTypeScript: true, say() {} });
  const file = join(folder, 'new.ts');
  return writeInputSource(resolved, file, moduleFor(file));
}

describe.for([
  ['shop/compose.yaml', "compose('shop/compose.yaml', {}, { ports: 'free' })"],
  [
    'shop --profile jobs --without mail,cdn',
    "compose('shop', {}, { profiles: ['jobs'], without: ['mail', 'cdn'], ports: 'free' })",
  ],
  ["--app 'flask run'", "compose([], {}, { app: { command: 'flask run', cwd: '.' }, requestsTo: 'app' })"],
  [RUNNING, '127.0.0.1:1'],
] as const)('the system %s', ([system, ofSystem]) => {
  test.for([
    ['--url /a -L --rate 30/min', /rate: 0.5,[^]*redirectOrigins: \[\], url: '.*\/a'/],
    ['--script load.js -e INPUTS_TEST=1', /k6Script\('load.js'\)/],
    ["--openapi api.json --writes -H 'Host: shop.test'", /Host: 'shop.test'[^]*redirectOrigins: \[\][^]*GET \/notes/],
    ['--har visit.har', /redirectOrigins: \[\][^]*http.get\('\/cart'/],
  ] as const)('with %s is one scenario in all commands', { tags: 'heavy' }, async ([load, ofLoad]) => {
    const line = `${system} ${load}`;
    const { source } = await generate('run', line);
    expect(source).toContain(ofSystem);
    expect(source).toMatch(ofLoad);
    for (const name of NAMES.slice(1)) expect((await generate(name, line)).source, name).toBe(source);
    // With a document, `init` tries the operations, which the end-to-end test shows.
    if (load.startsWith('--openapi')) return;
    rmSync('new.ts', { force: true });
    expect(await windtunnelHere('init', ...split(line), 'new.ts')).toMatchObject({ code: 0 });
    expect(readFileSync('new.ts', 'utf8')).toBe(source);
  });
});

test.for(NAMES)('%s has every flag of the inputs', (name) => {
  const kinds = Object.entries(INPUT_OPTIONS).map(([flag, { description }]) => [flag, { description }]);
  expect(commandOf(name).options).toMatchObject(Object.fromEntries(kinds));
});

test.for(['--script load.js', '--openapi api.json', '--har visit.har'])('%s needs no flag', async (load) => {
  expect(await generate('run', `shop ${load.split(' ')[1]}`)).toEqual(await generate('run', `shop ${load}`));
});

test.for([
  ['shop', true],
  [RUNNING, false],
  [`${RUNNING} --writes`, true],
] as const)('a document writes to %s: %s', async ([system, writes]) => {
  expect((await generate('run', `${system} api.json`)).source.includes("name: 'POST /notes'")).toBe(writes);
});

test.for([
  ['shop', '', true],
  ['shop --writes', '', false],
  ['shop --include GET', '', false],
  ['shop', 'db.example.com:5432', false],
  ["shop --app 'npm start' --port 3000 --app-network shared", '', false],
] as const)('%s with the allowed servers %j is blocked for its writes: %s', async ([line, allowed, isBlocked]) => {
  vi.stubEnv('WINDTUNNEL_ALLOW_OUTSIDE', allowed);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { source } = await generate('run', `${line} --openapi api.json`);
  expect(source.includes("outsideServers: 'blocked'")).toBe(isBlocked);
  expect(source.includes("name: 'POST /notes'")).toBe(isBlocked || line.includes('--writes'));
});

test.for([[[]], [['--writes']]])('a scenario without a system writes only with --writes: %j', async ([flags = []]) => {
  const file = `alone-${flags.length}.ts`;
  await windtunnelHere('init', '--openapi', 'api.json', file, ...flags);
  expect(readFileSync(file, 'utf8').includes("name: 'POST /notes'")).toBe(flags.length > 0);
});

test("a recording's other servers get no load", async () => {
  expect((await generate('run', 'shop visit.har')).source).not.toContain('shop.test');
});

test('a script that fails is reported without the internal names of its load', async () => {
  writeFileSync('throws.js', "import 'k6';\nexport default () => { throw new Error('no luck'); };");
  const { out } = await windtunnelHere('run', RUNNING, 'throws.js', '--once');
  expect(out).toMatch(/^load\n✗ the flow failed.*no luck/);
});

test('init tries a running service behind a proxy, only reads, and leaves out what it refuses', async () => {
  const paths = { '/notes': { get: operation, post: creation }, '/audits': { get: operation } };
  const received = new Set<string>();
  await using server = createServer(({ method, url, headers }, response) => {
    received.add(`${method} ${headers.host}${url}`);
    response.writeHead(url === '/v1/audits' ? 403 : 200, { connection: 'close' });
    response.end(JSON.stringify({ openapi: '3.0.3', servers: [{ url: '/v1' }], paths }));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  const url = `127.0.0.1:${(server.address() as AddressInfo).port}/v1`;
  const { out, err } = await windtunnelHere('init', url, '--openapi=/doc.json', '-H', 'Host: shop.test', 'tried.ts');
  expect(err + out).toMatch(/GET \/audits is left out: .*403[^]*wrote tried.ts, with 1 of 3 operations/);
  expect(received).toEqual(new Set(['doc.json', 'notes', 'audits'].map((path) => `GET shop.test/v1/${path}`)));
});

test('the scenario has the port and the set-up commands, but no secret', async () => {
  const flags =
    "--service my-api --port 8080 --setup 'db: migrate up' --setup 'db: seed --password ZQtea-42' -H 'Authorization: ZQabcdef12'";
  const { source, values } = await generate('run', `shop api.json ${flags}`);
  expect(source).toMatch(/'my-api': { port: 8080, job: false }[^]*command: 'migrate up'[^]*command: SETUP_COMMAND/);
  expect(source).not.toContain('ZQ');
  expect(values).toEqual({ SETUP_COMMAND: 'seed --password ZQtea-42', HEADER_AUTHORIZATION: 'ZQabcdef12' });
});

test.for([
  ['shop --url /a --har visit.har', NAMES, 'give --url or --har, not both'],
  ['shop load.js -H A:b', NAMES, '--script defines its own'],
  ['shop --url /a --exclude b', NAMES, '--exclude requires --openapi'],
  ['shop --url /a --setup migrate', NAMES, '--setup takes a service, a colon and a command'],
  [`shop ${RUNNING} --url /a`, NAMES, 'name one system'],
  [`${RUNNING} --without db`, NAMES, '--without requires a compose file'],
  ['--app serve', NAMES, '--app requires --url'],
  ['--app serve --url /a --without db', NAMES, '--without requires a compose file'],
  [`${RUNNING} --app serve`, NAMES, 'Leave out --app'],
  ['--app flask run --url /a', NAMES.slice(0, 4), 'put the whole command in quotes'],
  ["--app serve --url /a --setup 'db: migrate'", ['run'], "the only service is 'app'"],
  ['api.json', NAMES, 'Name the system too'],
  ['examples/redis/compose.yaml --url /a', NAMES, 'init --example redis'],
  ['shop', NAMES.slice(0, 4), 'a compose file requires --url'],
  ['shop.scenario.ts --url /a', NAMES.slice(0, 4), 'has its own load'],
  [RUNNING, ['resilience', 'hunt', 'gate'], 'which is already running'],
  ['shop --url /a --vus 3', ['resilience'], 'write --rate, because'],
  ['shop load.js --rate 3 new2.ts', ['init'], 'cannot change the rate of a script'],
  ['steady --rate 3', ['hunt'], 'change it there'],
  ['steady --reporter openmetrics', ['gate'], 'gate cannot write the format openmetrics'],
  ['shop --url /a', ['init'], 'add it to the command, such as shop-2.scenario.ts'],
  ['--har visit.har --rate 3', ['init'], '--rate requires a system and a load'],
] as const)('%s is refused by %s, with the reason', async ([line, names, reason]) => {
  for (const name of names) {
    const { code, err } = await windtunnelHere(name, ...split(line), ...(name === 'gate' ? ['--base=main'] : []));
    expect([code === 0, err], name).toEqual([false, expect.stringContaining(reason)]);
  }
});

test.for([
  ['{item:1}', true],
  ['{"item":1}', false],
] as const)('--json %s is kept, with a warning: %s', async ([body, warns]) => {
  const { code, err } = await windtunnelHere('init', RUNNING, '--json', body, `json-${warns}.ts`);
  expect([code, err.includes('not valid JSON')]).toEqual([0, warns]);
});
