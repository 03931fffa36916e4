// Starts PostgreSQL, MariaDB and the server, and prints the response of each play. The arguments are the folder of the drivers, and
// the number of rounds. It needs root.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { PLAYS } from './plays.mjs';

const [drivers, rounds] = process.argv.slice(2);
const folder = mkdtempSync('/tmp/plays-');
chmodSync(folder, 0o777);
const holders = [1, 2, 3].map(() => createServer().listen(0, '127.0.0.1'));
await Promise.all(holders.map((holder) => once(holder, 'listening')));
const [postgresql, mysql, http] = holders.map((holder) => holder.address().port);
await Promise.all(holders.map((holder) => once(holder.close(), 'close')));

function start([program, ...args], ready) {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], cwd: program === 'node' ? '.' : '/' });
  let output = '';
  return new Promise((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => ready.test((output += text)) && resolve(child));
    child.on('exit', (code, signal) => signal === null && code !== 0 && (process.stderr.write(output), process.exit(1)));
  });
}

const asPostgres = ['setpriv', '--reuid=postgres', '--regid=postgres', '--init-groups'];
mkdirSync(`${folder}/mysql`);
const ofMysql = [`--datadir=${folder}/mysql`, `--socket=${folder}/mysql.sock`, `--port=${mysql}`, '--bind-address=127.0.0.1'];
const quickly = ['--skip-grant-tables', '--innodb-log-file-size=4M', '--innodb-flush-log-at-trx-commit=0', '--debug-no-sync'];
const startingMysql = start(['mariadbd', '--no-defaults', '--user=root', ...ofMysql, ...quickly], /mysql.sock' +port/);
execFileSync(asPostgres[0], [...asPostgres.slice(1), 'initdb', '-Atrust', '-Upostgres', '-N', '--locale=C', `${folder}/pg`], {
  cwd: '/',
});
const servers = await Promise.all([
  start(['node', 'server.mjs', JSON.stringify({ drivers, folder, ports: { postgresql, mysql, http } })], /listening/),
  start([...asPostgres, 'postgres', `-D${folder}/pg`, `-p${postgresql}`, `-k${folder}`, '-F'], /ready to accept connections/),
  startingMysql,
]);

for (let round = 0; round < Number(rounds); round++)
  for (const [kind, plays] of Object.entries(PLAYS))
    for (const name of Object.keys(plays))
      process.stdout.write(
        `response of ${kind} ${name}: ${await (await fetch(`http://127.0.0.1:${http}/${kind}/${name}`)).text()}\n`,
      );

for (const server of servers)
  await Promise.all([once(server, 'exit'), server.kill(server === servers[1] ? 'SIGQUIT' : 'SIGKILL')]);
rmSync(folder, { recursive: true });
