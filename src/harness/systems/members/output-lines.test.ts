import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { LastLines, readLines } from './output-lines.ts';

async function linesOf(chunks: readonly (string | Buffer)[], longest?: number): Promise<string[]> {
  const lines: string[] = [];
  await readLines(Readable.from(chunks.map((chunk) => Buffer.from(chunk))), (line) => lines.push(line), longest);
  return lines;
}

test('lines end with LF, CR or both, wherever the chunks end', async () => {
  const euro = Buffer.from('€');
  const lines = await linesOf(['a\r', '\nb\n\nc\rd', euro.subarray(0, 1), euro.subarray(1)]);
  expect(lines).toEqual(['a', 'b', '', 'c', 'd€']);
});

test('a long line is cut once, with a note, and the next line is whole', async () => {
  const lines = await linesOf(['1234', '5678', '90\n12345\n', 'without end'], 5);
  const note = ' [windtunnel: line cut after 5 characters]';
  expect(lines).toEqual([`12345${note}`, '12345', `witho${note}`]);
});

test('the last lines are few and short, and have no stack frames', () => {
  const last = new LastLines();
  for (let at = 0; at < 20; at++) last.add(`${at}`);
  for (const line of ['x'.repeat(60_000), '    at main (/app/server.js:1:2)', '']) last.add(line);
  expect(last.text).toBe(`11\n12\n13\n14\n15\n16\n17\n18\n19\n${'x'.repeat(2_000)}...`);
});

test("the properties of an uncaught error do not push Node's message out of the last lines", () => {
  const last = new LastLines();
  const client = ['  client: Client {', ...Array(200).fill('    _connectionError: false,'), '  }'];
  const error = ['Error: Connection terminated', '    at Socket.emit (node:events:514:20) {', "  code: '57P01',", ...client, '}'];
  for (const line of [...error, '', 'Node.js v26.10.0', '  and more']) last.add(line);
  expect(last.text).toBe("Error: Connection terminated\n  code: '57P01',\nNode.js v26.10.0\n  and more");
});
