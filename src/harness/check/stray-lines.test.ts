// What surrounds or damages a history must never turn a violation into a pass.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, test } from 'vitest';
import { checkFile } from './check-file.ts';
import { asEdn } from './testing/as-edn.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-stray-'));
afterAll(() => rmSync(folder, { recursive: true }));

let count = 0;
function check(content: string | Buffer) {
  const path = join(folder, `history-${count++}`);
  writeFileSync(path, content);
  return checkFile(path);
}

type Operation = readonly [process: number, f: string, answer: number | null];

/** A value is written and read. Only the last line shows the violation. */
const operations = (last: number | null): Operation[] => [
  [0, 'write', 1],
  [1, 'read', 1],
  [1, 'read', last],
];
const events = (last: number | null) =>
  operations(last).flatMap(([process, f, value]) => [
    { process, type: 'invoke', f, value: f === 'read' ? null : value },
    { process, type: 'ok', f, value },
  ]);
const json = (all: readonly object[]) => all.map((each) => `${JSON.stringify(each)}\n`).join('');
const words = (prefix: string, last: number | null) =>
  events(last)
    .map(({ process, type, f, value }) => `${prefix}${process}\t:${type}\t:${f}\t${value ?? 'nil'}\n`)
    .join('');

const HEADER = json([{ windtunnel: 'history', version: 1, model: 'register' }]);
/** Without its header, the read of null would say nothing. */
const OWN = HEADER + json(events(null));
const EDN = `${asEdn('0 write 1; 1 read -> 1; 1 read -> 2')}\n`;
const BANNER = '\n> shop@1.0.0 test\n> node test.js\n\n';

describe('before the header', () => {
  test.each<[string, string | Buffer]>([
    ["npm's banner", BANNER + OWN],
    ['blank lines', `\n \n${OWN}`],
    ['JSON logs', `{"level":"info","msg":"listening"}\n{"type":"request"}\n${OWN}`],
    ['what looks like EDN', `(node:7) Warning: x\n[nodemon] starting\n# comment\n${OWN}`],
    ["Jepsen's logger", `INFO  jepsen.core - Running test\n${OWN}`],
    ['more than is read at once', 'compiling a module with a long name\n'.repeat(5_000) + OWN],
    ['a byte-order mark after the banner', `${BANNER}\uFEFF${OWN}`],
    ['CRLF in UTF-16', Buffer.from(`\uFEFF${BANNER}${OWN}`.replaceAll('\n', '\r\n'), 'utf16le')],
    ['gzip', Buffer.concat([gzipSync(BANNER), gzipSync(OWN)])],
  ])('%s', async (_, content) => {
    expect(await check(content)).toMatchObject({ format: 'windtunnel', verdict: 'violated', operations: 3 });
  });

  test('skipped lines are named', async () => {
    expect((await check(BANNER + OWN)).note).toBe(
      '2 lines are not operations and were skipped; the first is line 2, "> shop@1.0.0 test", the last line 3, "> node test.js"',
    );
    expect((await check(`${words('', 2)}done`)).note).toBe('1 line is not an operation and was skipped: line 7, "done"');
    expect((await check(OWN)).note).toBeUndefined();
  });
});

test.each([
  ['after an operation', json(events(null).slice(0, 2)) + HEADER + json(events(null).slice(2))],
  ['after an operation, with a banner', BANNER + json(events(null)) + HEADER],
  ['of a second history', OWN + OWN],
  ['after text without a newline', `Running...${OWN}`],
  ['in lines with a prefix', OWN.replaceAll(/^\{/gm, 'app-1 | {')],
])('a header %s is refused', async (_, content) => {
  await expect(check(content)).rejects.toThrow("Windtunnel's header must have a line of its own, before all operations");
});

test("a banner does not change what nil means in etcd's logs", async () => {
  expect(await check(BANNER + words('INFO  jepsen.util - ', null))).toMatchObject({ format: 'etcd-log', verdict: 'violated' });
});

describe('in a log', () => {
  const withLast = (log: string, change: (line: string) => string) => log.replace(/.*\n$/, (line) => change(line));

  test('colours do not hide an operation', async () => {
    expect(await check(withLast(words('', 2), (line) => `\u001b[31m${line}`))).toMatchObject({ verdict: 'violated' });
  });

  test("Jepsen's test may come first, and its analysis last", async () => {
    const settings = 'INFO jepsen.core - Running test:\n{:concurrency 5,\n :nemesis\n {:f :start,\n  :type :info}}\n';
    const analysis = 'INFO jepsen.core - {:valid? false,\n :op\n {:process 1,\n  :type :ok,\n  :f :read}}\n';
    expect(await check(settings + words('', 2) + analysis)).toMatchObject({ verdict: 'violated', operations: 3 });
  });

  test.each([
    ['words after other output', withLast(words('', 2), (line) => `progress...${line}`), 'a part of an operation'],
    ['two in words on a line', words('', 2).replace(/\n(.*\n)$/, ' $1'), 'several operations'],
    ['two maps on a line', BANNER + EDN.replace(/\n(.*\n)$/, ' $1'), 'several operations'],
    ['a map over two lines', BANNER + withLast(EDN, (line) => line.replace(', ', ',\n ')), 'a part of an operation'],
    ['only maps over two lines', BANNER + EDN.replaceAll(', :type', ',\n :type'), 'a part of an operation'],
    ['an end in UTF-16', withLast(words('', 2), (line) => Buffer.from(line, 'utf16le').toString()), 'zero bytes'],
  ])('%s: refused', async (_, content, reason) => {
    await expect(check(content)).rejects.toThrow(reason);
  });
});

test.each([
  ['own', BANNER + OWN],
  ['JSON', json(events(2))],
  ['JSON in a log', BANNER + json(events(2))],
  ['EDN', EDN],
  ['EDN in a log', BANNER + EDN],
  ['words', words('', 2)],
  ["etcd's log", words('INFO  jepsen.util - ', 2)],
])('%s: wherever the last line is cut, there is no pass in silence', async (_, content) => {
  const begin = content.lastIndexOf('\n', content.length - 2) + 1;
  // A cut map is refused anywhere, so samples are enough. Words need every position.
  for (let end = begin + 1; end <= content.length; end += content[begin] === '{' ? 7 : 1) {
    const cut = content.slice(begin, end);
    const outcome = await check(content.slice(0, end)).catch((error: Error) => ({ verdict: error.name, note: '' }));
    // The first characters could begin any line.
    if (cut.length <= 'INFO  jepsen.util -'.length + 1 && outcome.verdict === 'valid' && /^(\{|1\t?|I[^:]*)$/.test(cut))
      expect(outcome.note, cut).toContain(JSON.stringify(cut));
    else expect(['violated', 'HistoryFormatError'], cut).toContain(outcome.verdict);
  }
});

test('two histories with indexes are refused, since one could explain the other', async () => {
  const indexed = (all: readonly object[]) => json(all.map((event, index) => ({ index, ...event })));
  const readsOnly = indexed(events(1).slice(2));
  expect(await check(readsOnly)).toMatchObject({ verdict: 'violated' });
  await expect(check(indexed(events(1)) + readsOnly)).rejects.toThrow('the event index of process 1 begins again');
});

test.each(['index', 'time'])('a line of another process does not cancel the order by %s', async (field) => {
  // The read ended before the write began, but its client's log comes second.
  const [write, written, read, answered] = events(1).map((event, at) => ({ ...event, [field]: (at + 2) % 4 }));
  const stray = { process: 'main', type: 'info', f: 'start' };
  expect(await check(json([stray, write, written, read, answered] as object[]))).toMatchObject({ verdict: 'violated' });
});

test('a client with a name is refused, and a process that injects faults is not', async () => {
  const named = events(2).map((event, at) => (at < 4 ? event : { ...event, process: 'worker-2' }));
  await expect(check(HEADER + json(named))).rejects.toThrow('process "worker-2" completes read, so it is a client');
  const fault = { process: 'chaos', type: 'ok', f: 'kill', value: null };
  expect(await check(HEADER + json([...events(1), fault]))).toMatchObject({ verdict: 'valid' });
});

test('compressed bytes that are cut off, or followed by others, are refused', async () => {
  const [good, last] = [gzipSync(HEADER + json(events(1))), json(events(2).slice(4))];
  await expect(check(good.subarray(0, -4))).rejects.toThrow('unexpected end of file');
  await expect(check(Buffer.concat([good, Buffer.from(last)]))).rejects.toThrow('incorrect header check');
  await expect(check(Buffer.concat([good, Buffer.alloc(9), gzipSync(last)]))).rejects.toThrow('extra bytes after its gzip data');
});
