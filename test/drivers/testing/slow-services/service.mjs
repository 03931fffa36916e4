// A service without instrumentation. /work has the cause that CAUSE names, and /status makes one quick call.

import { once } from 'node:events';
import { createServer } from 'node:http';
import net from 'node:net';
import { CAUSES } from './causes.mjs';

const { CAUSE, FORM, DATABASE, PORT } = process.env;
const { server, prepare, handle, stallMs } = CAUSES[CAUSE];
const isFixed = FORM === 'fixed';
const host = '127.0.0.1';

async function startRelay(target) {
  let packets = 0;
  const relay = net.createServer({ noDelay: true }, (socket) => {
    const onward = net.connect(target, host).setNoDelay();
    socket.on('data', (bytes) => setTimeout(() => onward.write(bytes), ++packets % 10 === 0 ? stallMs : 0));
    onward.pipe(socket);
  });
  await once(relay.listen(0, host), 'listening');
  return relay.address().port;
}

const direct = Number(DATABASE.split(':')[1]);
const port = stallMs === undefined || isFixed ? direct : await startRelay(direct);
const { default: driver } = await import({ postgresql: 'pg', mysql: 'mysql2/promise', redis: 'ioredis' }[server]);
const open = {
  postgresql: (options) => new driver.Pool({ host, port, user: 'postgres', max: 20, ...options }),
  mysql: () => driver.createPool({ host, port, user: 'root', database: 'shop' }),
  redis: (options) => new driver({ host, port, ...options }).on('error', () => {}),
}[server];
const context = { db: open(), open, isFixed, cache: new Map() };
const status = () => (server === 'redis' ? context.db.get('status') : context.db.query('SELECT 1'));

const routes = { '/prepare': prepare, '/work': handle, '/status': status };

createServer((request, response) => {
  void Promise.resolve(routes[request.url]?.(context)).then(() => response.end('ok'));
}).listen(Number(PORT), host);
