import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { windtunnelHere } from '../../../src/cli/testing/windtunnel.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-usage-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function scenarioFile(name: string, options: string): string {
  const path = join(folder, `${name}.ts`);
  writeFileSync(path, `export default { name: '${name}', description: 'x', ${options} };`);
  return path;
}

const LOAD = "executor: 'constant-arrival-rate', duration: '5s', preAllocatedVUs: 1, workload: { kind: 'set' }";

const COMMANDS = [
  'bench',
  'micro',
  'run',
  'http',
  'grpc',
  'init',
  'cluster',
  'query',
  'check',
  'simulate',
  'report',
  'compare',
  'gate',
  'history',
  'gate',
  'image',
  'doctor',
];

describe('help', () => {
  test.each(COMMANDS)('%s explains itself', async (name) => {
    const help = await windtunnelHere(name, '--help');
    expect(help).toMatchObject({ code: 0, err: '' });
    expect(help.out).toContain(`Usage: windtunnel ${name}`);
  });

  test('the overview lists the commands, and help NAME is NAME --help', async () => {
    const overview = await windtunnelHere('--help', 'all');
    expect(overview).toMatchObject({ code: 0, err: '' });
    for (const name of COMMANDS) expect(overview.out).toContain(`\n  ${name} `);
    expect(overview.out).not.toContain('\n  node ');
    expect((await windtunnelHere('help', 'run')).out).toBe((await windtunnelHere('run', '--help')).out);
  });

  test('the first screen fits 100 columns and 40 lines, and names every command', async () => {
    const { out } = await windtunnelHere('--help');
    const lines = out.trimEnd().split('\n');
    expect(lines.length).toBeLessThanOrEqual(40);
    expect(lines.filter((line) => line.length > 100)).toEqual([]);
    expect(lines.filter((line) => line.startsWith('  windtunnel '))).toHaveLength(5);
    for (const name of COMMANDS) expect(out).toMatch(new RegExp(` ${name}\\b`));
  });

  test.each([
    ['run', '--vus', '--nodes'],
    ['http', '--rate', '--agents'],
    ['gate', '--base', '--validate'],
  ])('%s --help shows %s, and only --help all shows %s', async (name, everyday, rare) => {
    const flagsOf = async (...args) => (await windtunnelHere(name, ...args)).out.match(/(?<=^ {2}(-\w, | {4}))--[\w-]+/gm);
    const shown = await flagsOf('--help');
    expect(shown).toContain(everyday);
    expect(shown).not.toContain(rare);
    expect(await flagsOf('--help', 'all')).toEqual(expect.arrayContaining([...shown, rare]));
  });

  test('run --list says what each scenario takes and teaches, and every one of them is valid', async () => {
    const { code, out } = await windtunnelHere('run', '--list');
    expect(code).toBe(0);
    expect(out).toMatch(/^leader-crash  18\.0s · 3 nodes\n  The leader is killed/m);
    expect(out).toMatch(/^random-nemesis  1m00s · 3 nodes · needs links, fault control\n  Random faults/m);
    expect(out).not.toContain('broken');
  });

  test('the version names the runtime', async () => {
    const { code, out } = await windtunnelHere('--version');
    expect(code).toBe(0);
    expect(out).toMatch(/^windtunnel \d+\.\d+\.\d+ \(Node v\d+/);
  });
});

describe('usage errors: exit 1, one line that says what to do', () => {
  test.each([
    [['benhc'], /unknown command 'benhc'; did you mean 'bench'\?/],
    [['bench', '--prest', 'quick'], /unknown option '--prest'; did you mean '--preset'\?/],
    [['bench', '--preset', 'slow'], /--preset takes one of quick, full, not 'slow'/],
    [['bench', '--preset', 'slow'], /--preset takes one of quick, full, not 'slow'/],
    [['bench', 'steady'], /bench takes no arguments, not 'steady'/],
    [['bench', '--seed', '-1'], /--seed needs a value; if the value begins with '-', write --seed=-/],
    [['bench', '--seed=-1'], /--seed takes a whole number from 0 to \d+, not '-1'/],
    [['run'], /run takes a compose file, .* or a scenario: the path of a module, or one of (.+, )?leader-crash, .*steady/],
    [['run', 'steady', '--target', 'ectd'], /--target takes one of process, docker, compose, etcd, external, not 'ectd'/],
    [['run', 'steady', '--cpus', '1'], /--cpus requires --target docker$/m],
    [['run', 'steady', '--target', 'etcd', '--net-admin'], /--net-admin requires --target docker, not etcd/],
    [['run', 'steady', '--target', 'process=node'], /--target process takes no '=node'/],
    [['run', 'steady', '--endpoint', '127.0.0.1:1'], /--endpoint requires --target external$/m],
    [['run', 'steady', '--target', 'etcd', '--protocol', 'etcd'], /--protocol requires --target external, not etcd/],
    [['run', 'steady', '--target', 'external', '--protocol', 'http'], /--protocol takes one of windtunnel, etcd, not 'http'/],
    [['run', 'steady', '--target', 'compose', '--endpoint', 'a:1'], /--endpoint requires --target external, not compose/],
    [['run', 'steady', '--metrics-port', 'somewhere'], /--metrics-port takes \[HOST:\]PORT with a port .* not 'somewhere'/],
    [['bench', '--target', 'cloud'], /--target takes one of process, docker, compose, etcd, external, not 'cloud'/],
    [['bench', '--metrics-port', '65536'], /--metrics-port takes \[HOST:\]PORT with a port from 0 to 65535, not '65536'/],
    [['bench', '--observer-cost', '--target', 'etcd'], /--target cannot be used with --observer-cost/],
    [['run', 'steady', '--nodes', '0'], /--nodes takes a whole number from 1 to 9, not '0'/],
    [['http'], /http takes a URL: npx --no-install windtunnel http http:\/\/localhost:3000\//],
    [
      ['http', 'a', '--rate', 'fast'],
      /--rate takes a number of requests a second above 0 such as 200, 1k or 30\/min, not 'fast'/,
    ],
    [['http', 'a', '--write', import.meta.filename], /usage\.test\.ts exists already; nothing is overwritten/],
    [
      ['grpc', 'localhost:1'],
      /grpc takes an address and a method: npx --no-install windtunnel grpc localhost:50051 package\.Service\/Method/,
    ],
    [
      ['init', '--grpc', 'b:1'],
      /--grpc takes a method as well: npx --no-install windtunnel init --grpc b:1 package\.Service\/Method/,
    ],
    [['init', '--reference', '--http', 'http://127.0.0.1:1/'], /--reference cannot be used with --http or --grpc/],
    [['init', 'a.ts', 'b.ts'], /init takes one file, not also 'b\.ts'/],
    [['init', 'notes.md'], /init writes a module such as my\.scenario\.ts, not 'notes\.md'/],
    [['init', 'types.d.ts'], /init writes a module such as my\.scenario\.ts, not 'types\.d\.ts'/],
    [['init', './---.ts'], /'\.\/---\.ts' must have a letter or digit in its name/],
    [['init', '/nonexistent/my.ts'], /there is no folder \/nonexistent to write my\.ts into/],
    [['image', '--platform', 'amd64'], /--platform takes a name such as linux\/amd64, not 'amd64'/],
    [['cluster'], /cluster takes 'up', 'transfer \[NODE\]', or 'add'/],
    [['cluster', 'down'], /and a NODE, not 'down'/],
    [['query'], /query takes SQL/],
    [['query', '--endpoints', 'nowhere', 'select 1'], /'nowhere'/],
    [['query', '--data', '/nonexistent', 'select 1'], /no cluster is running here/],
    [['check'], /check takes at least one history/],
    [['check', '/nonexistent/history.jsonl'], /no such file: \/nonexistent\/history.jsonl/],
    [['check', '--model', 'heap', 'x'], /--model takes one of .*not 'heap'/],
    [['report', 'no-such-result', '--results', '/nonexistent'], /no-such-result/],
    [['compare', 'latest'], /compare takes two results or more, not 'latest'/],
    [['compare', 'a', 'b', '--format', 'xml'], /--format takes one of text, json, markdown, not 'xml'/],
    [['gate'], /gate needs --base REF/],
    [['gate', 'main'], /gate needs --base REF/],
    [['gate', '--base', 'no-such-ref'], /--base 'no-such-ref' is not a commit of /],
    [['gate', '--base', 'HEAD', '--head', 'no-such-ref'], /--head 'no-such-ref' is not a commit of /],
    [['gate', '--base', 'HEAD', '--inject', '20'], /--inject takes a share such as 20% or .*, not '20'/],
    [['gate', '--base', 'HEAD', '--inject', 'sleep:20%'], /--inject takes a share .*, not 'sleep:20%'/],
    [['gate', '--base', 'HEAD', '--budget', '0s'], /--budget must be above 0/],
    [['gate', '--base', 'HEAD', '--format', 'xml'], /--format takes one of text, json, markdown, not 'xml'/],
    [['gate', '--base', 'HEAD', '--gates', '3'], /--gates requires --validate/],
    [['gate', '--validate', '--base', 'HEAD'], /--validate measures HEAD against itself: it takes no --base/],
    [['gate', '--validate', '--from', '/nonexistent/x.json'], /no recorded validation at \/nonexistent\/x\.json/],
    [['history', 'x'], /no result at x/],
    [['history', '--results', '/nonexistent'], /no results in \/nonexistent yet/],
    [['node'], /node needs --id/],
  ])('windtunnel %j', { tags: 'heavy' }, async (args, message) => {
    const { code, out, err } = await windtunnelHere(...args);
    expect(err).toMatch(message);
    expect(err.trim().split('\n')).toHaveLength(1);
    expect(out).toBe('');
    expect(code).toBe(1);
  });
});

test('a compose file under another of its usual names is suggested', async () => {
  writeFileSync(join(folder, 'docker-compose.yml'), 'services: {}');
  const { code, err } = await windtunnelHere('resilience', join(folder, 'compose.yaml'), '--url', '/');
  expect(err).toMatch(/there is no file .*compose\.yaml; did you mean '.*docker-compose\.yml'\?/);
  expect(code).toBe(104);
});

test('init refuses a compose file that has only a comment', async () => {
  const file = join(folder, 'empty.yaml');
  writeFileSync(file, '# later\n');
  const { code, err } = await windtunnelHere('init', file, '--url', '/');
  expect([code, err]).toEqual([1, expect.stringContaining('empty.yaml has no services')]);
});

test('a history that cannot be written is no unexpected error', { tags: 'heavy' }, async () => {
  mkdirSync(join(folder, 'history-lin-kv.jsonl'));
  const { code, err } = await windtunnelHere('maelstrom', '--results', folder);
  expect(err).toMatch(/^windtunnel: cannot create .*history-lin-kv.jsonl: E/);
  expect(code).toBe(1);
});

describe('invalid configurations: exit 104, the option named', () => {
  test.each([
    [['steady', '--target', 'external', '--nodes', '3'], /--nodes applies only to .*: external has a fixed number of members/],
    [['steady', '--target', 'compose', '--nodes', '3'], /--nodes applies only to .*: compose has a fixed number of members/],
    [['steady', '--target', 'docker', '--cpus', 'two'], /steady: --target: containers.cpus must be a number > 0, not NaN/],
    [
      ['steady', '--target', 'docker', '--memory', '1MB'],
      /steady: --target: containers.memory must be a size such as '512MiB'.*not '1MB'/,
    ],
    [['steady', '--target', 'docker', '--memory', '1MiB'], /at least 16MiB, not '1MiB'/],
    [['container-network', '--target', 'docker'], /faults\[0\] \(drop-packets\) needs the capability NET_ADMIN \(--net-admin\)/],
    [
      ['container-network', '--target', 'process'],
      /faults\[2\] \(disconnect\) needs nodes in containers \(--target docker\), not process/,
    ],
  ])('%j', async (args, problem) => {
    const { code, err } = await windtunnelHere('run', ...args);
    expect(err).toMatch(problem);
    expect(code).toBe(104);
  });

  test('an unknown scenario', async () => {
    const { code, err } = await windtunnelHere('run', 'stedy');
    expect(err).toMatch(/no scenario is called 'stedy'; there are .*leader-crash, .*; did you mean 'steady'\?/);
    expect(code).toBe(104);
  });

  test('a negative rate', async () => {
    const { code, err } = await windtunnelHere('run', scenarioFile('negative', `loads: { a: { ${LOAD}, rate: -5 } }`));
    expect(err).toMatch(/loads\.a\.rate .*-5/);
    expect(code).toBe(104);
  });

  test('a misspelt option', async () => {
    const { code, err } = await windtunnelHere('run', scenarioFile('misspelt', `loads: { a: { ${LOAD}, rate: 5, maxVus: 3 } }`));
    expect(err).toMatch(/maxVus.*maxVUs/);
    expect(code).toBe(104);
  });

  test.each([
    ['first_writ', /no metric is called 'first_writ'; did you mean 'first_write'\?/],
    [
      'errors{code:deadline-exceded}',
      /names the code 'deadline-exceded', which no error has; did you mean 'deadline-exceeded'\?/,
    ],
    ['errors{operation:ad}', /names the operation 'ad', which does not exist\. Choose from: add; did you mean 'add'\?/],
    ['recovered', /thresholds\['recovered'\] measures the effect of faults, but the scenario has none/],
  ])('a threshold on %s', async (metric, message) => {
    const expression = metric.startsWith('errors') ? 'count<1' : 'max<1';
    const more = `loads: { a: { ${LOAD}, rate: 5 } }, thresholds: { '${metric}': ['${expression}'] }`;
    const path = scenarioFile(`unmeasured-${metric.replace(/\W/g, '-')}`, more);
    const { code, err } = await windtunnelHere('run', path);
    expect(err).toMatch(message);
    expect(code).toBe(104);
  });

  test('a fault behind the end of a shortened run', async () => {
    const { code, err } = await windtunnelHere('run', 'leader-crash', '--duration', '7s');
    expect(err).toMatch(/leader-crash/);
    expect(code).toBe(104);
  });

  test('a fault of the network without links', async () => {
    const { code, err } = await windtunnelHere('run', 'partition-leader', '--links', 'off');
    expect(err).toContain('partition-leader: faults[0] (partition) needs links');
    expect(code).toBe(104);
    expect(await windtunnelHere('run', 'steady', '--links', 'maybe')).toMatchObject({
      code: 1,
      err: "windtunnel: --links takes one of on, off, not 'maybe'\n",
    });
  });

  test('a duration that cannot be read', async () => {
    const { code, err } = await windtunnelHere('run', 'steady', '--duration', '10');
    expect(err).toMatch(/cannot read '10' as a duration/);
    expect(code).toBe(104);
  });

  test('a module that does not load', async () => {
    const path = join(folder, 'broken.ts');
    writeFileSync(path, 'export default {{');
    const { code, err } = await windtunnelHere('run', path);
    expect(err).toContain('broken.ts');
    expect(code).toBe(104);
  });
});

test('a data folder that is not one of ours is refused', async () => {
  writeFileSync(join(folder, 'notes.txt'), '');
  const { code, err } = await windtunnelHere(
    'node',
    '--id',
    'n1',
    '--cluster',
    'c',
    '--listen',
    '127.0.0.1:0',
    '--http',
    '127.0.0.1:0',
    '--data',
    folder,
  );
  expect(err).toContain(realpathSync(folder));
  expect(code).toBe(1);
});

test('check reads a recorded history and answers with its exit code', { tags: 'heavy' }, async () => {
  const header = JSON.stringify({ windtunnel: 'history', version: 1, model: 'register' });
  const event = (index: number, process: number, type: string, f: string, value: unknown) =>
    JSON.stringify({ index, process, type, f, value, timeNs: index });
  const write = (name: string, events: string[]) => {
    const path = join(folder, name);
    writeFileSync(path, `${[header, ...events].join('\n')}\n`);
    return path;
  };
  const written = [event(0, 1, 'invoke', 'write', 1), event(1, 1, 'ok', 'write', 1), event(2, 1, 'invoke', 'read', null)];
  const good = write('good.jsonl', [...written, event(3, 1, 'ok', 'read', 1)]);
  const bad = write('bad.jsonl', [...written, event(3, 1, 'ok', 'read', 2)]);
  const empty = write('empty.jsonl', []);
  const torn = write('torn.jsonl', ['{"index": 0, "process"']);
  expect(await windtunnelHere('check', good)).toMatchObject({ code: 0 });
  const violated = await windtunnelHere('check', good, bad);
  expect(violated.code).toBe(95);
  expect(violated.out).toContain('violated');
  expect(await windtunnelHere('check', empty)).toMatchObject({ code: 96 });
  const malformed = await windtunnelHere('check', torn);
  expect(malformed).toMatchObject({ code: 1 });
  expect(malformed.err).toContain('torn.jsonl:2');
  const recorded = resolve(import.meta.dirname, '../../../src/cli/command.ts');
  expect(await windtunnelHere('check', recorded)).toMatchObject({ code: 1 });
});
