import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { onLinux } from '../../../runtime/testing/loud-skips.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { DiskMeter } from './disk-meter.ts';

const ENTRIES = 100;
const PAGE_BYTES = 4_096;

/** Each line of its input makes the writer fill its log with zeros, or sync so many entries of one page. */
const WRITER = `const fs = require('node:fs');
const log = fs.openSync('log', 'w');
let end = 0;
require('node:readline').createInterface(process.stdin).on('line', (line) => {
  if (line === 'zero') for (let piece = 0; piece < 4; piece++) fs.writeSync(log, Buffer.alloc(1 << 20));
  else for (let done = 0; done < Number(line); done++) end += fs.writeSync(log, Buffer.alloc(${PAGE_BYTES}, 1), 0, ${PAGE_BYTES}, end), fs.fdatasyncSync(log);
  fs.fsyncSync(log);
  console.log('done');
});`;

test.runIf(onLinux('the bytes to disk')).for(['before', 'after'])(
  'an entry costs a page in a log that was zeroed %s the start of the meter',
  { tags: 'heavy' },
  async (when) => {
    // The usual temporary folder may be in memory.
    const cwd = mkdtempSync('/var/tmp/windtunnel-disk-');
    const writer = spawn(process.execPath, ['--input-type=commonjs', '-e', WRITER], { cwd });
    onTestFinished(() => {
      writer.kill();
      rmSync(cwd, { recursive: true });
    });
    const lines = createInterface(writer.stdout)[Symbol.asyncIterator]();
    const order = (line) => (writer.stdin.write(`${line}\n`), lines.next());
    await order(when === 'before' ? 'zero' : 0);
    const meter = new DiskMeter(() => new Map([['db', [writer.pid]]]), new VirtualClock(), AbortSignal.abort());
    expect(meter.read().get('db')).toBe(0);
    if (when === 'after') {
      await order('zero');
      meter.read();
      await order(1);
    }

    const before = meter.read().get('db');
    await order(ENTRIES);
    const pages = (meter.read().get('db') - before) / PAGE_BYTES;
    expect(pages).toBeGreaterThanOrEqual(ENTRIES);
    expect(pages).toBeLessThan(1.2 * ENTRIES);
  },
);
