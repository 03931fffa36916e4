// A set of numbers in a log with checksums, over HTTP. Arguments: its folder, and its habit.

import { appendFileSync, fsyncSync, openSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

const [folder = '', habit] = process.argv.slice(2);
const path = join(folder, 'numbers.log');
const log = habit === 'memory' ? undefined : openSync(path, 'a');
const lineOf = (number: number) => `${number} ${crc32(String(number))}`.padEnd(511);
const lines = log === undefined ? [] : readFileSync(path, 'latin1').split('\n').slice(0, -1);
const numbers = lines.map((line) => Number.parseInt(line, 10));
if (numbers.some((number, at) => lineOf(number) !== lines[at])) {
  process.stderr.write('the log has a bad checksum\n');
  process.exit(3);
}

createServer((request, response) => {
  if (request.method === 'GET') return void response.end(JSON.stringify(numbers));
  const number = Number(request.url?.slice(1));
  try {
    if (log !== undefined) appendFileSync(log, `${lineOf(number)}\n`);
    if (log !== undefined && habit !== 'lazy') fsyncSync(log);
    numbers.push(number);
  } catch (error) {
    process.stderr.write(`cannot write: ${(error as NodeJS.ErrnoException).code}\n`);
    if (habit === 'fragile') process.exit(4);
    response.statusCode = 500;
  }
  response.end();
}).listen(Number(process.env['PORT']));
