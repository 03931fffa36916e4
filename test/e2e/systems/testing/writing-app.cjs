// An application that writes wherever it can: its folder, its packages, a Unix socket, and a server outside the run.
// Without an argument it serves HTTP. With one, it is a set-up or seed command.

const fs = require('node:fs');
const http = require('node:http');
const net = require('node:net');

const settings = JSON.parse(fs.readFileSync('settings.json', 'utf8'));
const [command, size] = process.argv.slice(2);
let orders = 0;
let posts = 0;

/** Resolves with whether the server has answered. */
function post(target, path) {
  return new Promise((resolve) =>
    http
      .request({ ...target, path, method: 'POST' }, (response) => response.resume().on('end', () => resolve(true)))
      .on('error', () => resolve(false))
      .end(),
  );
}

function writeFiles() {
  const absolute = settings.checkout === undefined ? [] : [`${settings.checkout}/data.txt`];
  for (const path of ['data.txt', 'node_modules/client/index.js', 'upload.txt', ...absolute])
    fs.appendFileSync(path, '// more\n');
  fs.rmSync('old-upload.txt', { force: true });
}

async function writeEverywhere(cause) {
  writeFiles();
  const targets = [settings.server, ...(settings.socketPath === undefined ? [] : [{ socketPath: settings.socketPath }])];
  return (await Promise.all(targets.map((target) => post(target, `/${cause}`)))).every(Boolean);
}

async function respond({ method }, response) {
  if (!(await post({ ...settings.store, signal: AbortSignal.timeout(5_000) }, '/'))) return response.writeHead(503).end();
  const items = fs.existsSync('size') ? Number(fs.readFileSync('size', 'utf8')) : 0;
  if (method === 'GET') return response.end(JSON.stringify(Array.from({ length: 1 + items }, () => 'x'.repeat(5_000))));
  if (posts++ < (settings.keepsFirstOrders ?? 0)) return response.end('{}');
  const isStored = await writeEverywhere(items > 0 ? 'order-after-seed' : 'order');
  if (++orders === settings.crashesAtOrder) throw new Error('a fault of its own');
  if (!isStored && settings.onFailure === 'hang') return process.stdout.write('a request hangs\n');
  if (!isStored && settings.onFailure === 'exit') process.exit(1);
  return response.writeHead(isStored || settings.onFailure === 'ignore' ? 200 : 503).end('{}');
}

async function main() {
  if (command === 'migrate') return writeFiles();
  if (command === 'seed') fs.writeFileSync('size', size);
  if (command !== undefined) return writeEverywhere(command);
  if (settings.downloads && !(await post({ ...settings.server, agent: false }, '/download'))) process.exit(1);
  if (settings.hasPool) net.connect(settings.server).on('error', () => {});
  return http.createServer((request, response) => void respond(request, response)).listen(settings.port);
}

void main();
