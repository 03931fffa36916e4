// Loaded into every Node process of `.ci/like-macos`. Sets process.platform, and repairs the functions of Node that work on macOS
// but read /proc on Linux. This file is JavaScript, because the Node that runs npm may be too old for TypeScript.

const { readFileSync, readlinkSync } = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const os = require('node:os');
const v8 = require('node:v8');

/** The script copies this file beside its view of the unchanged file system. */
const PROC = `${__dirname}/linux/proc`;
const TICK_MS = 10;

// Node itself and the installed packages still get 'linux', because they choose their native code by it.
Object.defineProperty(process, 'platform', {
  configurable: true,
  enumerable: true,
  get() {
    const caller = new Error().stack?.split('\n')[2] ?? '';
    return /[( ]node:|\/node_modules\/(?!@windtunnel\/)/.test(caller) ? 'linux' : 'darwin';
  },
});

process.execPath = process.argv[0] = readlinkSync(`${PROC}/self/exe`);

/** @returns {number} */
function rss() {
  return 1_024 * Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`${PROC}/self/status`, 'latin1'))?.[1]);
}

/** @returns {NodeJS.MemoryUsage} `arrayBuffers` is all external memory, because V8 does not tell their share. */
function memoryUsage() {
  const { total_heap_size: heapTotal, used_heap_size: heapUsed, external_memory: external } = v8.getHeapStatistics();
  return { rss: rss(), heapTotal, heapUsed, external, arrayBuffers: external };
}
process.memoryUsage = Object.assign(memoryUsage, { rss });

os.cpus = () =>
  (readFileSync(`${PROC}/stat`, 'latin1').match(/^cpu\d.*/gm) ?? []).map((line) => {
    const [, user, nice, sys, idle] = line.split(' ').map((ticks) => Number(ticks) * TICK_MS);
    return { model: 'Imitation', speed: 0, times: { user, nice, sys, idle, irq: 0 } };
  });
syncBuiltinESMExports();
