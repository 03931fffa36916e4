// A suite that starts Redis and its server, sends REQUESTS requests from WORKERS workers, and prints the seconds for all of that.

import { spawn } from 'node:child_process';

const { REQUESTS, WORKERS, API_PORT, STORE_PORT } = process.env;

function start(program, ...args) {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  process.once('exit', () => child.kill('SIGKILL'));
  return new Promise((ready) => child.stdout.on('data', (text) => /listening|ready to accept/i.test(text) && ready()));
}

await start('redis-server', '--bind', '127.0.0.1', '--port', STORE_PORT, '--save', '');
await start(process.execPath, 'server.js');
const numbers = Array.from({ length: Number(REQUESTS) }).keys();

async function work() {
  for (const number of numbers)
    await (await fetch(`http://127.0.0.1:${API_PORT}/${String.fromCodePoint(97 + (number % 20))}/${number}`)).text();
}

await Promise.all(Array.from({ length: Number(WORKERS) }, work));
process.stdout.write(`${process.uptime()}\n`);
process.exit();
