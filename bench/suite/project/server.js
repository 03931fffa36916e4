// An API with twenty routes. Each request makes three queries, and computes for about WORK_MS.

import { createServer } from 'node:http';
import { connect } from 'node:net';
import { once } from 'node:events';

const store = connect(Number(process.env.STORE_PORT), '127.0.0.1');
let lastQuery = Promise.resolve();

function query() {
  lastQuery = lastQuery.then(() => {
    store.write('*2\r\n$3\r\nGET\r\n$6\r\nitem:1\r\n');
    return once(store, 'data');
  });
  return lastQuery;
}

function compute() {
  const before = process.threadCpuUsage();
  for (let used = { user: 0, system: 0 }; used.user + used.system < 1000 * Number(process.env.WORK_MS);)
    used = process.threadCpuUsage(before);
}

async function handle(response) {
  for (let at = 0; at < 3; at++) await query();
  compute();
  response.end('ok');
}

createServer((_, response) => void handle(response)).listen(Number(process.env.API_PORT), () =>
  process.stdout.write('listening\n'),
);
