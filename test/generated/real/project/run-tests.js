// The test command of a project: parallel workers run the load's iterations, and query the database themselves meanwhile.

import { readFileSync } from 'node:fs';
import { connect } from './drivers.js';
import { iterate, TEST_COUNT, TEST_WORKERS } from './traffic.ts';

const plan = JSON.parse(readFileSync('system.json', 'utf8'));
const routes = JSON.parse(readFileSync('tests/routes.json', 'utf8'));
const numbers = Array.from({ length: TEST_COUNT }).keys();

async function runTest(number, send) {
  const requests = iterate(routes, number);
  for (let next = requests.next(); !next.done;) {
    const { method, url, json } = next.value;
    const [response] = await Promise.all([
      fetch(process.env.WINDTUNNEL_URL + url, { method, body: JSON.stringify(json) }),
      send('SELECT 1'),
    ]);
    if (!response.ok) throw new Error(`${url} has the status ${response.status}`);
    next = requests.next(await response.json());
  }
}

async function work() {
  const { send, close } = await connect(plan.drivers, plan.database, '127.0.0.1:5432');
  for (const number of numbers) await runTest(number, send).catch(() => (process.exitCode = 1));
  await close();
}

await Promise.all(Array.from({ length: TEST_WORKERS }, work));
