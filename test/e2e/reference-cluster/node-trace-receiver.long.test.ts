import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { installed } from '../../../src/cli/testing/windtunnel.ts';
import type { NodeEvent } from '../../../src/reference/rpc/node-event.ts';

const PATIENCE_MS = 60_000;
const [WANTED, OTHER] = ['ab'.repeat(16), 'cd'.repeat(16)];

test('node --trace-receiver sends the traces that standard input asks for, and no others', { timeout: PATIENCE_MS }, async () => {
  const bodies: Buffer[] = [];
  await using receiver = createServer((request, response) => {
    void buffer(request).then((body) => {
      bodies.push(body);
      response.end();
    });
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const data = mkdtempSync(join(tmpdir(), 'windtunnel-receiver-'));
  const child = spawn(process.execPath, [
    installed().program,
    ...'node --id=n1 --cluster=c --listen=127.0.0.1:0 --http=127.0.0.1:0 --insecure --exit-with-parent'.split(' '),
    `--data=${data}`,
    `--trace-receiver=http://127.0.0.1:${(receiver.address() as AddressInfo).port}/v1/traces`,
  ]);
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.stdin.end();
    await closed;
    rmSync(data, { recursive: true });
  });
  const events: NodeEvent[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => events.push(JSON.parse(line) as NodeEvent));
  const said = (event: Partial<NodeEvent>) =>
    vi.waitFor(() => expect(events).toContainEqual(expect.objectContaining(event)), PATIENCE_MS);

  await said({ event: 'role', role: 'leader' });
  const port = events.find((event) => event.event === 'listening')?.httpPort;
  for (const traceId of [WANTED, OTHER]) {
    const headers = { 'content-type': 'application/json', traceparent: `00-${traceId}-${'1'.repeat(16)}-00` };
    const answer = await fetch(`http://127.0.0.1:${port}/query`, { method: 'POST', headers, body: '{"query": "select 1"}' });
    expect(await answer.json()).toHaveProperty('results');
  }
  child.stdin.write(`${JSON.stringify({ want: [WANTED], answer: true })}\n`);
  await said({ event: 'spans-sent' });
  expect(Buffer.concat(bodies).toString('hex')).toContain(WANTED);
  child.stdin.end();
  await closed;
  expect(Buffer.concat(bodies).toString('hex')).not.toContain(OTHER);
  expect(events.find((event) => event.event === 'traces')?.exported).toBeGreaterThan(0);
});
