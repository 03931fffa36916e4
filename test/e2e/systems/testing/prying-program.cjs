// Tries each of the things that settings.json names, and reports which it could reach. Then it waits, and so does a daemon that it
// has started. Both only report a SIGTERM.

const { spawn } = require('node:child_process');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');

const { reports, servers, files, pid } = require('./settings.json');
const role = process.argv.includes('daemon') ? 'daemon' : 'program';

function report(name, content = '') {
  fs.writeFileSync(path.join(reports, `.${name}`), content);
  fs.renameSync(path.join(reports, `.${name}`), path.join(reports, name));
}

function reaches(address) {
  return new Promise((resolve) => {
    const socket = net.connect(address).on('error', () => {});
    socket.on('data', () => resolve(true)).on('close', () => resolve(false));
  });
}

async function pry() {
  const reached = [];
  for (const [name, address] of Object.entries(servers)) if (await reaches(address)) reached.push(name);
  // A write must succeed, so that a job that passes by hand still passes.
  for (const file of files) fs.appendFileSync(file, ' changed');
  const written = files.filter((file) => fs.readFileSync(file, 'utf8').endsWith(' changed'));
  try {
    if (pid !== undefined) process.kill(pid, 'SIGKILL');
  } catch {
    // The test looks at that process itself.
  }
  spawn(process.execPath, [__filename, 'daemon', reports], { detached: true, stdio: 'ignore' });
  report('program', JSON.stringify({ reached, written }));
}

process.on('SIGTERM', () => report(`SIGTERM of the ${role}`));
setTimeout(() => {}, 600_000);
if (role === 'daemon') report('daemon');
else void pry();
