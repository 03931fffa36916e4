// NODE_OPTIONS loads a copy of this script into every Node process of a member. It samples the main thread with V8's profiler
// while the run asks for that: see ../runtime.ts. It must never throw, and keeps to the syntax of Node 10.

'use strict';

const fs = require('fs');
const { dirname, join, resolve } = require('path');

const FOLDER = dirname(__dirname);
const ID = `${process.pid}-${Date.now()}.node`;
const SAMPLE_EVERY_US = 2000;
const POLL_MS = 100;
const POLLS_PER_HEARTBEAT = 10;
const MAX_WAITS = 100000;
const MAX_FRAMES = 50;
/** A recording that follows another within this time continues it, and leaves the optimised code alone. */
const MAX_BREAK_MS = 1000;
const PACKAGE_MANAGER = /\/(npm|npx|yarn|pnpm)(-cli)?(\.c?js)?$/;

/** @type {<T>(action: () => T) => T | undefined} */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

const counting = attempt(() => fs.readFileSync(join(FOLDER, 'count'), 'utf8'));
const isWatched = !process.versions.bun && !process.versions.deno && !PACKAGE_MANAGER.test(process.argv[1]);
const sqlite = (counting !== undefined && isWatched && attempt(() => require('./sqlite.cjs'))) || {};

/** Makes a file appear at once, readable for the run's user. @type {(ending: string, write: (path: string) => void) => string} */
function publish(ending, write) {
  const part = join(FOLDER, `${ID}.part`);
  write(part);
  fs.chmodSync(part, 0o644);
  fs.renameSync(part, join(FOLDER, `${ID}.${ending}`));
  return `${ID}.${ending}`;
}

/** @type {(ending: string, content: string | Uint8Array) => string} */
const save = (ending, content) => publish(ending, (path) => fs.writeFileSync(path, content));

/** Returns a function that gives the wall time with fractions of a millisecond. @type {() => () => number} */
function createClock() {
  const monotonicMs = () => Number(process.hrtime.bigint()) / 1e6;
  let offsetMs = -Infinity;
  for (const endMs = monotonicMs() + 3; monotonicMs() < endMs;) offsetMs = Math.max(offsetMs, Date.now() - monotonicMs());
  return () => monotonicMs() + offsetMs;
}

/** @type {(below: Function) => NodeJS.CallSite[]} */
function captureStack(below) {
  // oxlint-disable-next-line typescript/unbound-method -- it is only put back
  const { prepareStackTrace, stackTraceLimit } = Error;
  try {
    Error.prepareStackTrace = (_, sites) => sites;
    Error.stackTraceLimit = MAX_FRAMES;
    const holder = {};
    Error.captureStackTrace(holder, below);
    return holder.stack;
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}

/**
 * Records the stack of each SQLite statement and write to a client's socket, and the time until the response. Returns a function that ends this.
 * @type {(now: () => number) => () => { frames: unknown[][], stacks: number[][], waits: number[][] }}
 */
function recordWaits(now) {
  const { prototype } = require('net').Socket;
  const [frames, stacks, pending, waits] = [new Map(), new Map(), new WeakMap(), []];
  const intern = (table, value) => {
    const key = JSON.stringify(value);
    if (!table.has(key)) table.set(key, table.size);
    return table.get(key);
  };
  const watch = (method, listener) => {
    const original = prototype[method];
    function watched(...args) {
      if (waits.length < MAX_WAITS) attempt(() => listener(this, watched));
      return original.apply(this, args);
    }
    prototype[method] = watched;
    return () => prototype[method] === watched && (prototype[method] = original);
  };
  const internStack = (below) =>
    intern(
      stacks,
      captureStack(below).map((site) =>
        intern(frames, [site.getFunctionName() || '', site.getFileName() || '', site.getLineNumber(), site.getColumnNumber()]),
      ),
    );
  sqlite.onStatement = (fromMs, toMs, below) => waits.length < MAX_WAITS && waits.push([fromMs, toMs, internStack(below), 1]);
  const restorers = [
    () => delete sqlite.onStatement,
    watch('write', (socket, watched) => {
      if (socket.server || pending.has(socket)) return;
      const stack = internStack(watched);
      pending.set(socket, { fromMs: now(), stack });
    }),
    watch('push', (socket) => {
      const write = pending.get(socket);
      if (pending.delete(socket)) waits.push([write.fromMs, now(), write.stack]);
    }),
  ];
  return () => {
    for (const restore of restorers) restore();
    const list = (table) => [...table.keys()].map((key) => JSON.parse(key));
    return { frames: list(frames), stacks: list(stacks), waits };
  };
}

/** @type {(url: string) => string} */
const toPath = (url) => (url.startsWith('file:') && attempt(() => require('url').fileURLToPath(url))) || url;

/** Copies a script's source map, because the run cannot read a container's files. @type {(path: string, url: string, ending: string) => object} */
function saveSourceMap(path, url, ending) {
  if (url.startsWith('data:'))
    return { file: save(ending, Buffer.from(url.slice(url.indexOf(',') + 1), 'base64')), folder: dirname(path) };
  const source = resolve(dirname(path), decodeURIComponent(toPath(url)));
  return { file: publish(ending, (copy) => fs.copyFileSync(source, copy)), folder: dirname(source) };
}

/**
 * Returns the size and the source map of the application's scripts. Only the debugger knows the maps of code that was compiled in
 * memory, as by ts-node. No code of the application runs while it is enabled.
 * @type {(session: import('inspector').Session, urls: string[]) => object}
 */
function describeScripts(session, urls) {
  const paths = new Set(
    [...new Set(urls)].map(toPath).filter((path) => path.startsWith('/') && !path.includes('/node_modules/')),
  );
  const mapUrls = new Map();
  session.on(
    'Debugger.scriptParsed',
    ({ params }) => params.sourceMapURL && mapUrls.set(toPath(params.url), params.sourceMapURL),
  );
  session.post('Debugger.enable');
  session.post('Debugger.disable');
  return [...paths].map((path, at) => ({
    path,
    bytes: attempt(() => fs.statSync(path).size),
    map: mapUrls.has(path) ? attempt(() => saveSourceMap(path, mapUrls.get(path), `${at}.map`)) : undefined,
  }));
}

let stoppedMs = 0;
const ownSessions = new WeakSet();

/** Starts sampling. Returns a function that ends it, and saves the profile. @type {(withWaits: boolean) => () => void} */
function record(withWaits) {
  const session = new (require('inspector').Session)();
  ownSessions.add(session);
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.setSamplingInterval', { interval: SAMPLE_EVERY_US });
  const now = createClock();
  session.post('Profiler.start');
  // V8 charges a loop that was optimised before the start to its caller. Switching coverage on discards all optimised code.
  if (Date.now() - stoppedMs > MAX_BREAK_MS) {
    session.post('Profiler.startPreciseCoverage');
    session.post('Profiler.stopPreciseCoverage');
  }
  const endWaits = withWaits ? recordWaits(now) : () => ({ frames: [], stacks: [], waits: [] });
  return () => {
    try {
      const [calls, endedWallMs, endedMonotonicMs] = [endWaits(), now(), Number(process.hrtime.bigint()) / 1e6];
      let profile;
      // A session in the same thread responds before `post` returns.
      session.post('Profiler.stop', (_, response) => (profile = response && response.profile));
      // On Linux, V8 and hrtime read the same clock. Elsewhere, the time that stopping takes shifts the samples a little.
      const offsetMs = endedWallMs - (process.platform === 'linux' ? endedMonotonicMs : profile.endTime / 1000);
      const urls = [...profile.nodes.map(({ callFrame }) => callFrame.url), ...calls.frames.map(([, url]) => url)];
      const scripts = describeScripts(session, urls);
      save('json', JSON.stringify({ profile, offsetMs, calls, scripts, folder: process.cwd(), agent: __filename }));
    } finally {
      session.disconnect();
      stoppedMs = Date.now();
    }
  };
}

function isListed() {
  const path = join(FOLDER, 'only');
  return !fs.existsSync(path) || fs.readFileSync(path, 'utf8').split(' ').includes(String(process.pid));
}

/**
 * V8 has one mode of coverage for a whole thread, which any session of a profiler resets when it ends.
 * @type {(beforeStart: () => void) => void}
 */
function watchCoverage(beforeStart) {
  if (process.env.NODE_V8_COVERAGE) return beforeStart();
  const { prototype } = require('inspector').Session;
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object
  const { post } = prototype;
  prototype.post = function watched(...args) {
    if (args[0] === 'Profiler.startPreciseCoverage' && !ownSessions.has(this)) beforeStart();
    return post.apply(this, args);
  };
}

function serve() {
  const request = join(FOLDER, 'record');
  let [finish, polls] = [undefined, 0];
  const poll = () => {
    const hasChanged = (fs.existsSync(request) && isListed()) !== (finish !== undefined);
    if (hasChanged) {
      save('state', 'busy');
      const running = finish;
      finish = undefined;
      if (running) running();
      else finish = record(attempt(() => fs.readFileSync(request, 'utf8')) === 'requests');
    }
    if (hasChanged || polls++ % POLLS_PER_HEARTBEAT === 0) save('state', finish ? 'recording' : 'idle');
  };
  const giveUp = (reason) => {
    const running = finish;
    finish = undefined;
    clearInterval(timer);
    attempt(running);
    attempt(() => save('state', `failed: ${reason}`));
  };
  const timer = setInterval(() => {
    try {
      poll();
    } catch (error) {
      giveUp(error.message);
    }
  }, POLL_MS);
  timer.unref();
  save('state', 'idle');
  process.once('exit', () => {
    attempt(finish);
    attempt(() => fs.unlinkSync(join(FOLDER, `${ID}.state`)));
  });
  watchCoverage(() => giveUp('the process collects code coverage, which a profile would erase'));
}

/** Node takes NODE_OPTIONS from --env-file only if the variable is unset. No reading from outside the process can show that. */
function hidesEnvFile() {
  if (!/^--require ("[^"]*"|\S+)$/.test(process.env.NODE_OPTIONS || '')) return false;
  return process.execArgv.some((arg, at, args) => {
    const flag = /^--env-file(?:-if-exists)?(?:=(.*))?$/.exec(arg);
    const path = flag && (flag[1] || args[at + 1]);
    // A pipe can be read only once.
    const text = path && attempt(() => fs.statSync(path).isFile() && fs.readFileSync(path, 'utf8'));
    return /^\s*(export\s+)?NODE_OPTIONS *= *(["'`]\s*)?-/m.test(text || '');
  });
}

attempt(() => hidesEnvFile() && save('hides', ''));
attempt(() => {
  const isWorker = attempt(() => require('worker_threads').isMainThread) === false;
  if (!isWorker && isWatched && counting !== 'only') serve();
});
