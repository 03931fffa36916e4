// One member of a replicated store whose costs follow from settings.json. Messages are lines of a fixed size, and each sync writes
// one page. The leader is chosen by the settings, and waits for a majority.

import { fdatasyncSync, openSync, readFileSync, writeSync } from 'node:fs';
import { createServer } from 'node:http';
import net from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const settings = JSON.parse(readFileSync(new URL('settings.json', import.meta.url), 'utf8'));
const [index, peerPort, data, ...peers] = process.argv.slice(2);
const isLeader = Number(index) === settings.leader;
const log = openSync(`${data}/log`, 'w');
writeSync(log, Buffer.alloc(settings.zeroedBytes));
fdatasyncSync(log);
const values = new Map();
const waiting = new Map();
const leaked = [];
const counts = { store_syncs_total: 0, store_catch_ups_total: 0 };
let lastId = 0;
let stalledUntilMs = 0;
let underWay = 0;
let toLeader;

function send(socket, message, bytes = settings.messageBytes) {
  if (socket?.writable) socket.write(`${JSON.stringify(message).padEnd(bytes - 1)}\n`);
}

function receive(socket, handle) {
  socket.setNoDelay().on('error', () => {});
  createInterface(socket)
    .on('error', () => {})
    .on('line', (line) => line.endsWith(' ') && handle(JSON.parse(line)));
  return socket;
}

/** Resolves with the last of `count` responses to the messages that `ask` sends. */
function awaitResponses(count, ask) {
  return new Promise((resolve) => {
    waiting.set(++lastId, { left: count, resolve });
    ask(lastId);
  });
}

function respond({ re, value }) {
  const request = waiting.get(re);
  if (request === undefined || --request.left > 0) return;
  waiting.delete(re);
  request.resolve(value);
}

function sync(times) {
  for (let done = 0; done < times; done++) {
    writeSync(log, 'entry', 0);
    fdatasyncSync(log);
    counts.store_syncs_total++;
  }
}

function follow(address) {
  const follower = { heardMs: undefined, copiedMs: 0, socket: undefined };
  const hear = async (message) => {
    if (isAway(follower)) {
      counts.store_catch_ups_total++;
      if (counts.store_catch_ups_total % settings.stallEvery === 0) stalledUntilMs = Date.now() + settings.stallMs;
      // One follower at most waits for its copy, so that a majority remains.
      if (followers.every((each) => each.copiedMs <= Date.now())) follower.copiedMs = Date.now() + settings.copyAfterMs;
      send(follower.socket, {}, settings.catchUpBytes);
    }
    follower.heardMs = Date.now();
    if (message.key === undefined) respond(message);
    else send(follower.socket, { re: message.id, value: await carryOut(message) });
  };
  const connect = () => {
    follower.socket = receive(net.connect(address.split(':')[1], '127.0.0.1'), (message) => void hear(message));
    follower.socket.on('close', () => setTimeout(connect, 50));
  };
  connect();
  setInterval(() => send(follower.socket, { id: 0 }), settings.heartbeatMs);
  return follower;
}

function isAway({ heardMs }) {
  return heardMs !== undefined && Date.now() - heardMs > settings.awayMs;
}

const followers = isLeader ? peers.map(follow) : [];

function askMajority(message, bytes) {
  return awaitResponses(Math.floor((peers.length + 1) / 2), (id) => {
    for (const follower of followers)
      if (!isAway(follower) && follower.copiedMs <= Date.now()) send(follower.socket, { ...message, id }, bytes);
  });
}

async function carryOut({ key, value }) {
  if (!isLeader) return awaitResponses(1, (id) => send(toLeader, { id, key, value }));
  if (underWay++ > 0 && settings.contendedMs > 0) await sleep(settings.contendedMs);
  return lead({ key, value }).finally(() => underWay--);
}

async function lead({ key, value }) {
  if (stalledUntilMs > Date.now()) await sleep(stalledUntilMs - Date.now());
  if (settings.leakBytes > 0) leaked.push(Buffer.alloc(settings.leakBytes, 1));
  if (value === undefined) {
    for (let round = 0; round < settings.readRounds; round++) await askMajority({});
    return values.get(key) ?? null;
  }
  if (settings.logBytes > 0) process.stdout.write(`${'x'.repeat(settings.logBytes)}\n`);
  if (settings.lingerMs > 0) await sleep(settings.lingerMs);
  sync(settings.leaderSyncs);
  await askMajority({ isEntry: true }, settings.entryBytes);
  values.set(key, value);
  return value;
}

net
  .createServer((socket) => {
    toLeader = receive(socket, (message) => {
      if (message.isEntry) sync(1);
      if (message.re !== undefined) respond(message);
      else if (message.id !== undefined) send(socket, { re: message.id });
    });
  })
  .listen(peerPort, '127.0.0.1');

async function answer(url) {
  if (url.pathname === '/role') return isLeader && followers.every(({ heardMs }) => heardMs) ? 'leader' : 'follower';
  if (url.pathname === '/metrics')
    return Object.entries(counts)
      .map(([name, count]) => `# TYPE ${name} counter\n${name} ${count}\n`)
      .join('');
  const value = url.searchParams.has('value') ? Number(url.searchParams.get('value')) : undefined;
  return JSON.stringify(await carryOut({ key: url.searchParams.get('key'), value }));
}

createServer((request, response) => {
  void answer(new URL(request.url, 'http://member')).then((text) => response.end(text));
}).listen(process.env.PORT, '127.0.0.1');
