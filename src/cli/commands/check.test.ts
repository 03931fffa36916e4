import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { MODELS } from '../../harness/history/event.ts';
import { checkedHistorySchema } from '../../harness/result/documents/checked-history.ts';
import { check } from './check.ts';
import { parseInvocation } from '../command.ts';

let folder: string;
let out = '';
let err = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-cli-check-'));
});
afterAll(() => rmSync(folder, { recursive: true }));
beforeEach(() => {
  out = '';
  err = '';
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => Boolean((out += String(text))));
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => Boolean((err += String(text))));
});
afterEach(() => vi.restoreAllMocks());

const run = (...args: string[]) => check.run(parseInvocation(check, args));

function file(name: string, content: string | Buffer): string {
  const path = join(folder, name);
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(path, content);
  return path;
}

const operation = (f: string, given: string, answered = given) =>
  `{:process 0 :type :invoke :f :${f} :value ${given}}\n{:process 0 :type :ok :f :${f} :value ${answered}}\n`;
const GOOD = operation('write', '1') + operation('read', 'nil', '1');
const BAD = operation('write', '1') + operation('read', 'nil', '2');
const SKEW = `{:process 0 :type :invoke :f :txn :value [[:append :x 1] [:r :y nil]]}
{:process 1 :type :invoke :f :txn :value [[:append :y 1] [:r :x nil]]}
{:process 0 :type :ok :f :txn :value [[:append :x 1] [:r :y nil]]}
{:process 1 :type :ok :f :txn :value [[:append :y 1] [:r :x nil]]}`;

test('FOLDER/latest is the newest result in that folder', async () => {
  const latest = `${join(folder, 'results', 'latest')}/`;
  for (const [name, history] of [
    ['20260101T000000Z-abcdef0', GOOD],
    ['20260102T000000Z-abcdef0', BAD],
  ] as const) {
    file(`results/${name}/run.json`, '{}');
    file(`results/${name}/steady/history.edn`, history);
  }
  expect(await run(latest)).toBe(95);
  expect(out).not.toContain('20260101');
  file('results/20260103T000000Z-abcdef0/run.json', '{}');
  await expect(run(latest)).rejects.toThrow(/no history in .*20260103/);
});

describe('several files', () => {
  test('the worst decides, and one that cannot be read does not stop the others', { tags: 'heavy' }, async () => {
    const [good, bad, torn] = [file('good.edn', GOOD), file('bad.edn', BAD), file('torn.edn', '[{:process')];
    expect(await run(good)).toBe(0);
    expect(await run(torn, join(folder, 'missing'), good)).toBe(1);
    expect(err).toMatch(/torn.edn:1: .*\n {2}Correct the file.*histories\.md.*\n.*no such file: .*missing/);
    expect(out).toMatch(/good.edn: valid \(register, 2 of 2 operations succeeded, /);
    expect(await run(torn, file('nothing.edn', '[]'))).toBe(96);
    expect(await run(torn, bad, good)).toBe(95);
  });

  test('compressed, and in folders as Jepsen has them', async () => {
    file('store/lock/1/history.edn', GOOD);
    file('store/lock/1/history.txt', 'nothing');
    file('store/lock/2/history.edn.gz', gzipSync(BAD));
    expect(await run('--json', join(folder, 'store'))).toBe(95);
    const reports = out
      .trimEnd()
      .split('\n')
      .map((line) => checkedHistorySchema.parse(JSON.parse(line)));
    expect(reports.map(({ verdict }) => verdict)).toEqual(['valid', 'violated']);
    await expect(run(join(folder, 'store/lock/2/..', '..', '..', 'empty'))).resolves.toBe(1);
  });

  test('in folders of any names, and of every key once', async () => {
    file('mine/a.edn', GOOD);
    file('mine/b.jsonl.gz', gzipSync('{"process":0,"type":"ok","f":"read","value":7}'));
    file('mine/notes.txt', 'nothing');
    expect(await run(join(folder, 'mine'))).toBe(95);
    expect(out.match(/^\S+: (valid|violated)/gm)).toHaveLength(2);
    file('by-key/history.edn', GOOD);
    file('by-key/independent/1/history.edn', BAD);
    expect(await run(join(folder, 'by-key'))).toBe(0);
    mkdirSync(join(folder, 'nothing'));
    await expect(run(join(folder, 'nothing'))).rejects.toThrow('no history in');
  });

  test('from standard input, also compressed', () => {
    const program = resolve(import.meta.dirname, '../../../bin/windtunnel.js');
    const args = [program, 'check', '--json', '-'];
    const { stdout, status } = spawnSync(process.execPath, args, { input: gzipSync(BAD), encoding: 'utf8' });
    expect(status).toBe(95);
    expect(JSON.parse(stdout)).toMatchObject({ path: '-', format: 'edn', verdict: 'violated' });
  });
});

test('--consistency-model, with the anomaly and the models that hold', async () => {
  const skew = file('skew.edn', SKEW);
  expect(await run('--consistency-model', 'snapshot-isolation', skew)).toBe(0);
  expect(await run('--consistency-model', 'serializable', skew)).toBe(95);
  expect(out).toContain('not serializable: G2 ');
  expect(out).toContain('it satisfies snapshot-isolation, read-committed');
  expect(await run('--consistency-model', 'linearizable', file('bad.edn', BAD))).toBe(95);
  expect(await run('--consistency-model', 'serializable', file('queue.edn', operation('enqueue', '1')))).toBe(1);
  expect(err).toContain(
    'the model queue cannot be checked for serializable: it supports exactly-once, at-least-once, at-most-once',
  );
});

test('--initial and --nil', async () => {
  const five = file('five.edn', operation('read', 'nil', '5') + operation('write', '6') + operation('read', 'nil', 'nil'));
  expect(await run(five)).toBe(95);
  expect(await run('--initial', '5', five)).toBe(96);
  expect(await run('--initial', '5', '--nil', 'unknown', five)).toBe(0);
  expect(await run('--initial', '5', '--nil', 'absent', five)).toBe(95);
  const permits = file('permits.edn', operation('acquire', '1') + operation('acquire', '1'));
  expect(await run(permits)).toBe(96);
  expect(out).toContain("the semaphore's number of permits is not known: give it with --initial N");
  expect(await run('--initial', '2', permits)).toBe(0);
  expect(await run('--initial', '1', permits)).toBe(95);
});

test('--html to where nothing can be written is refused before the work', async () => {
  const missing = join(folder, 'missing', 'page.html');
  await expect(run('--html', missing, file('late.edn', BAD))).rejects.toThrow(`cannot write ${missing}: `);
  expect(out).toBe('');
  await expect(run('--nil', 'maybe', file('late.edn', BAD))).rejects.toThrow("--nil takes one of absent, unknown, not 'maybe'");
});

test('a verdict that depends on the meaning of nil is undecided, until --nil gives it', async () => {
  const lost = file('lost.edn', operation('write', '1') + operation('read', 'nil'));
  expect(await run(lost)).toBe(96);
  expect(out).toContain('the history is violated if nil means "there is no value" in 1 read');
  expect(out).toContain('--nil absent');
  out = '';
  expect(await run('--nil', 'unknown', lost)).toBe(96);
  expect(await run('--nil', 'absent', lost)).toBe(95);
  expect(await run(file('found.edn', GOOD))).toBe(0);
});

test('--html draws the violations, and shows what the system answered as text', { tags: 'heavy' }, async () => {
  const page = join(folder, 'violations.html');
  const script = file('script.edn', operation('write', '1') + operation('read', 'nil', '"<script>alert(1)</script>"'));
  expect(await run('--html', page, file('skew.edn', SKEW), script)).toBe(95);
  const html = readFileSync(page, 'utf8');
  expect(html).toContain('Checked histories: 2 violated');
  expect(html).toContain('T1 read :y without 1, which T2 appended (rw)');
  expect(html.match(/<svg/g)).toHaveLength(2);
  expect(html.match(/class="cycle"/g)).toHaveLength(1);
  expect(html).toContain('back to T1');
  expect(html).not.toContain('<script');
  expect(html).not.toMatch(/(src|href)=/);
});

test('docs/reference/histories.md names every model as the help does', () => {
  const docs = readFileSync(resolve(import.meta.dirname, '../../../docs/reference/histories.md'), 'utf8');
  for (const [model, functions] of Object.entries(MODELS)) expect(docs).toContain(`| \`${model}\` | ${functions} |`);
});
