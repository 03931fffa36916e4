// The gate starts nothing for identical sides, and installs no packages that the system cannot use.
// @module-tag nightly

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import { whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { needing } from '../../../src/runtime/testing/loud-skips.ts';

const image = await baseImage();
const canRun = needing('Docker Compose and the base image', (image.problem ?? whyNoCompose()) === undefined, 'skips of the gate');

const makeServer = (bytes: number): string =>
  `require('node:http').createServer((_, response) => response.end('x'.repeat(${bytes}))).listen(3000);`;

function makeCompose(volume: string): string {
  const api = { build: '.', init: true, ports: ['127.0.0.1:3000:3000'], volumes: [volume] };
  return JSON.stringify({ services: { api } });
}

const PROJECT = {
  'compose.yaml': makeCompose('./api.cjs:/app/api.cjs:ro'),
  Dockerfile: `FROM ${image.name}\nCMD ["node", "/app/api.cjs"]`,
  '.dockerignore': '*',
  'api.cjs': makeServer(1),
  // Any install fails, and so shows in the exit code.
  'package.json': '{ "dependencies": { "lost": "file:lost.tgz" } }',
};
const README = { 'README.md': 'A shop' };
const IN_PYTHON = '--app=python3 -m http.server --bind 127.0.0.1 8000';

interface SkipCase {
  readonly name: string;
  readonly base?: Readonly<Record<string, string>>;
  readonly head?: Readonly<Record<string, string>>;
  readonly flags?: readonly string[];
  readonly code: number;
  readonly text: string;
}

describe.skipIf(!canRun)('a gate of a compose file', { timeout: 300_000 }, () => {
  test.for<SkipCase>([
    { name: 'starts nothing for a README', base: { 'api.cjs': 'process.exit(7)' }, code: 0, text: 'run the same images' },
    { name: 'measures a mounted file', head: { 'api.cjs': makeServer(9_000) }, code: 94, text: 'response bytes' },
    { name: 'installs mounted packages', base: { 'compose.yaml': makeCompose('.:/app') }, code: 1, text: 'lost.tgz' },
    { name: 'installs none for Python', flags: [IN_PYTHON], code: 0, text: 'the counts of 1 route' },
    { name: 'installs them for --setup', flags: [IN_PYTHON, '--setup=app: npm run build'], code: 1, text: 'lost.tgz' },
  ])('$name', async ({ base, head = README, flags = [], code, text }) => {
    vi.stubEnv('npm_config_loglevel', 'silent');
    onTestFinished(() => void vi.unstubAllEnvs());
    using repository = new GatedRepository();
    for (const files of [{ ...PROJECT, ...base }, head]) {
      for (const [name, content] of Object.entries(files)) writeFileSync(join(repository.folder, name), content);
      repository.commit({ steps: 1, messages: 1 });
    }
    const ended = await windtunnelIn(repository.folder, [
      'gate',
      'compose.yaml',
      '--url=/',
      '--base=HEAD~1',
      '--counts-only',
      ...flags,
    ]);
    const output = (ended.out + ended.err).replaceAll(/\s+/g, ' ');
    expect(output).toContain(text);
    expect(ended.code, output).toBe(code);
  });
});
