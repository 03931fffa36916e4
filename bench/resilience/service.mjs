// A sound HTTP service. It calls each address in CALLS, with a timeout and without retries.

import { createServer } from 'node:http';

const TIMEOUT_MS = 2_000;
const dependencies = (process.env.CALLS ?? '').split(' ').filter(Boolean);

async function call(address) {
  const response = await fetch(`http://${address}/`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  await response.arrayBuffer();
  if (!response.ok) throw new Error(`${address} responded with ${response.status}`);
}

createServer((_request, response) => {
  Promise.all(dependencies.map(call)).then(
    () => response.end('ok'),
    () => response.writeHead(502).end(),
  );
}).listen(process.env.PORT);
process.on('SIGTERM', () => process.exit(0));
