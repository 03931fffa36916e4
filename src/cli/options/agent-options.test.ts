import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseInvocation } from '../command.ts';
import { AGENT_OPTIONS, agentsOf } from './agent-options.ts';

test.each(['utf8', 'utf16le'] as const)('the token and the authority may be %s with a byte order mark', async (encoding) => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-agent-options-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [token, ca] = [join(folder, 'token'), join(folder, 'ca.pem')];
  writeFileSync(token, '\uFEFFsixteen-characters\r\n', encoding);
  writeFileSync(ca, '\uFEFF-----BEGIN CERTIFICATE-----', encoding);
  const args = ['--agents', '127.0.0.1:1', '--agent-token-file', token, '--agent-ca', ca];
  const start = (await agentsOf(parseInvocation({ options: AGENT_OPTIONS }, args), 1_000)) as () => Promise<unknown>;
  expect(await start()).toMatchObject({
    addresses: [{ access: { token: 'sixteen-characters', tls: { ca: '-----BEGIN CERTIFICATE-----' } } }],
  });
});
