// Plays one service of program.json in Node. service.py does the same in Python.
// Usage: node service.js api|callee|worker|scheduler|mailer

import { appendFileSync, openSync, readFileSync } from 'node:fs';
import { createServer, get } from 'node:http';
import { json, text as readText } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from './drivers.js';
import { interpret } from './interpreter.ts';
import { findRoute, makeResponse } from './traffic.ts';

const { DB, QUEUE, CALLEES, DRIVERS, EVENTS, HOST, PORT } = process.env;
const program = JSON.parse(readFileSync(new URL('program.json', import.meta.url), 'utf8'));
const events = openSync(EVENTS, 'a');
const cache = new Map();
const counts = new Map();
const idle = [];

function record(event) {
  appendFileSync(events, `${JSON.stringify(event)}\n`);
}

function makeTask(kind, route, number) {
  const id = `${route}-${number}`;
  return { kind, route, number, id, attempt: `${kind} ${id} ${process.pid}` };
}

function makeNextTask(kind, route) {
  counts.set(route, (counts.get(route) ?? 0) + 1);
  return makeTask(kind, route, counts.get(route));
}

function compute(ms) {
  const start = process.threadCpuUsage();
  let total = 0;
  for (;;) {
    const { user, system } = process.threadCpuUsage(start);
    if (user + system >= ms * 1_000) return total;
    for (let turn = 0; turn < 5_000; turn++) total += Math.sqrt(turn);
    // Linux updates a thread's CPU time only at each tick, unless the time of its process is read.
    process.cpuUsage();
  }
}

async function fetchJson(url, headers) {
  return json(await new Promise((resolve, reject) => get(url, { headers }, resolve).on('error', reject)));
}

async function perform(work, task) {
  let handshakes = 0;
  const withConnection = async (use) => {
    let connection = idle.pop();
    if (connection === undefined) {
      connection = await connect(DRIVERS, program.database, DB);
      handshakes += connection.handshake.length;
      for (const text of connection.handshake) record({ event: 'sent', task, text, role: 'handshake' });
    }
    await use(async (text, { role, table, isUndone }) => {
      record({ event: 'sent', task, text, role, table, isUndone });
      return (await connection.send(text)).length;
    });
    idle.push(connection);
  };
  const call = (service, path) => fetchJson(`http://${JSON.parse(CALLEES)[service]}${path}`, { 'x-task': JSON.stringify(task) });
  const usage = await interpret(work, task, { now: () => performance.now(), wait: sleep, withConnection, compute, call, cache });
  usage.statements += handshakes;
  return usage;
}

/** @param queue gets a job for this task */
async function runTask(work, task, queue) {
  const startMs = performance.now();
  const usage = await perform(work, task);
  if (queue !== undefined) {
    const text = `LPUSH jobs ${task.id}`;
    record({ event: 'sent', task, text, role: 'queue' });
    await queue.send(text);
    usage.statements++;
  }
  record({ event: 'ended', task, usage, ms: performance.now() - startMs });
}

function runTimer(index) {
  return runTask(program.timers[index].work, makeNextTask('timer', `timer${index}`));
}

function startTimers(place, fire) {
  for (const [index, timer] of program.timers.entries())
    if (timer.in === place) setInterval(() => void fire(index).catch(printError), timer.periodMs);
}

function printError(error) {
  process.stderr.write(`${error.stack}\n`);
}

/** @param respond resolves with the body, or with undefined for an unknown route */
function serve(respond) {
  const server = createServer((request, response) => {
    const end = (status, body) => response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    respond(request).then(
      (body) => (body === undefined ? end(404, {}) : end(200, body)),
      (error) => {
        printError(error);
        end(500, {});
      },
    );
  });
  server.keepAliveTimeout = 0;
  server.listen(Number(PORT), HOST);
}

/** Compose starts a service before its database is ready. */
async function waitForDatabase() {
  for (;;) {
    try {
      return idle.push(await connect(DRIVERS, program.database, DB));
    } catch {
      await sleep(200);
    }
  }
}

const ROLES = {
  async api() {
    record({ event: 'started', side: program.side, writtenTables: program.writtenTables });
    const queue = QUEUE && (await connect(DRIVERS, 'redis', QUEUE));
    serve(async (request) => {
      const body = await readText(request);
      if (request.headers['x-timer'] !== undefined) return runTimer(request.headers['x-timer']).then(() => ({}));
      const route = findRoute(program.routes, { url: request.url, json: body === '' ? undefined : JSON.parse(body) });
      if (route === undefined) return undefined;
      await runTask(route.work, makeNextTask('request', route.key), route.job && queue);
      return makeResponse(route);
    });
    startTimers('api', runTimer);
    startTimers('health-check', (index) => fetchJson(`http://127.0.0.1:${PORT}/healthz`, { 'x-timer': index }));
  },

  callee() {
    serve(async ({ url, headers }) => {
      const endpoint = program.endpoints.find(({ path }) => path === url);
      return endpoint && perform(endpoint.work, JSON.parse(headers['x-task']));
    });
  },

  async worker() {
    const queue = await connect(DRIVERS, 'redis', QUEUE);
    const blocking = await connect(DRIVERS, 'redis', QUEUE);
    const runJob = async (id) => {
      const [key, number] = id.split('-');
      if (program.acknowledgesFirst) await queue.send(`LREM taken 1 ${id}`);
      await runTask(program.routes.find((route) => route.key === key).job, makeTask('job', key, Number(number)));
      if (!program.acknowledgesFirst) await queue.send(`LREM taken 1 ${id}`);
    };
    while ((await queue.send('RPOPLPUSH taken jobs')) !== null);
    for (;;) {
      const id = await blocking.send('BRPOPLPUSH jobs taken 1');
      if (id !== null) runJob(id).catch(printError);
    }
  },

  scheduler() {
    startTimers('scheduler', runTimer);
  },

  async mailer() {
    const countRequests = () => readFileSync(EVENTS, 'utf8').split('"ended","task":{"kind":"request"').length - 1;
    while (countRequests() < program.crashAfterRequests) await sleep(50);
    record({ event: 'crashed' });
    process.exit(1);
  },
};

const role = process.argv[2];
process.on('SIGTERM', () => process.exit(0));
if (role !== 'mailer') await waitForDatabase();
process.stdout.write('started\n');
await ROLES[role]();
