// A commit that only changes a manifest. The packages are local wheels, and the benchmark reports a time that the package states.

import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import type { Gate } from '../../../src/harness/result/documents/gate.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';

const MEASURE = `import json, shoptax\nprint(json.dumps([{'name': 'tax', 'unit': 'ms', 'value': shoptax.MS}]))\n`;

/** The active environment has version 5, and the program `measure`, which names its own interpreter as pytest does. */
async function gateUpgrade(file: string, template: string, baseVersion = '1') {
  using repository = new GatedRepository();
  const { folder } = repository;
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: 0o755 });
  };
  for (const version of [1, 5]) {
    const [source, info] = [`wheels/${version}`, `shoptax-${version}.dist-info`];
    write(`${source}/shoptax.py`, `MS = ${version}`);
    write(`${source}/${info}/METADATA`, `Metadata-Version: 2.1\nName: shoptax\nVersion: ${version}\n`);
    write(`${source}/${info}/WHEEL`, 'Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n');
    write(`${source}/${info}/RECORD`, 'shoptax.py,,\n');
    const args = ['-m', 'zipfile', '-c', `../shoptax-${version}-py3-none-any.whl`, 'shoptax.py', info];
    execFileSync('python3', args, { cwd: join(folder, source) });
  }
  const active = join(folder, '.venv');
  execFileSync('python3', ['-m', 'venv', '--without-pip', '--system-site-packages', active]);
  const [packages = ''] = globSync(join(active, 'lib/*/site-packages'));
  cpSync(join(folder, 'wheels/5'), packages, { recursive: true });
  write('.venv/bin/measure', `#!${active}/bin/python\n${MEASURE}`);
  write('.gitignore', '.venv\nwheels\n');
  write(file, template.replace('VERSION', baseVersion));
  repository.commit({ steps: 1, messages: 1 });
  write(file, template.replace('VERSION', '5'));
  const wheels = join(folder, 'wheels');
  const env = { PATH: `${active}/bin:${process.env['PATH']}`, VIRTUAL_ENV: active, PIP_NO_INDEX: '1', PIP_FIND_LINKS: wheels };
  const args = ['gate', '--base', 'HEAD', '--benchmarks', 'off', '--format', 'json', '--command', 'PYTHONPATH=src measure'];
  const { out, err } = await windtunnelIn(folder, args, { ...env, UV_OFFLINE: '1', UV_FIND_LINKS: wheels });
  expect(out, err).not.toBe('');
  expect(readFileSync(join(packages, 'shoptax.py'), 'utf8'), 'the active environment is unchanged').toBe('MS = 5');
  const gate = JSON.parse(out) as Gate;
  expect(readFileSync(join(folder, 'results', gate.id, 'gate.html'), 'utf8')).toContain(`exit code ${gate.exit.code}`);
  return gate;
}

test.each([
  ['requirements.txt', 'shoptax==VERSION'],
  ...nightly(['requirements-dev.txt', 'shoptax==VERSION\nmypy==VERSION\nunbuildable==1']),
  ...nightly(['constraints.txt', 'shoptax==VERSION']),
  ...nightly(['pyproject.toml', '[project]\nname = "shop"\n[dependency-groups]\nbench = ["shoptax<=VERSION"]']),
])('each side gets the packages of its own %s', async (file, template) => {
  expect(await gateUpgrade(file, template)).toMatchObject({
    exit: { code: 94 },
    packages: [{ name: 'shoptax', base: '1', head: '5' }],
    subjects: [{ id: 'tax', first: { ratio: expect.closeTo(5) as number } }],
  });
});

test.each(['environment.yml', ...nightly('requirements.txt')])('the gate does not pass if it cannot honour %s', async (file) => {
  const { exit } = await gateUpgrade(file, 'shoptax==VERSION', '3');
  expect(exit).toEqual({ code: 96, reasons: [expect.stringMatching(new RegExp(`${file}.*--prepare`))] });
});
