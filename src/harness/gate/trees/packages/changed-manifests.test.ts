import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { MeasuredPrograms } from '../measured-programs.ts';
import { planManifests } from './changed-manifests.ts';
import { expandCommand } from './expand-command.ts';
import { readPythonManifest } from './python-manifests.ts';

interface Setting extends Partial<MeasuredPrograms> {
  readonly prepare?: string;
  readonly unchanged?: readonly string[];
}

test.each<[string, string, string, Setting?]>([
  ['requirements.txt', 'python measure.py', 'install'],
  ['requirements/base.txt', 'pytest', 'install'],
  ['backend/poetry.lock', 'poetry run pytest', 'install'],
  ['requirements.txt', 'uv run measure.py', 'install'],
  ['uv.lock', 'uv run --no-sync pytest', 'install'],
  ['requirements.txt', 'pytest', 'install', { prepare: 'pip install -r requirements.txt' }],
  ['requirements.txt', 'docker compose up db python api.py', 'install', { scenario: 'shop' }],
  ['uv.lock', 'uv run pytest', 'pass'],
  ['docs/requirements.txt', 'pytest', 'pass'],
  ['requirements-docs.txt', 'pytest', 'pass'],
  ['requirements/lint.txt', 'pytest', 'pass'],
  ['b/requirements.txt', 'python a/measure.py', 'pass', { unchanged: ['a/requirements.txt'] }],
  ['b/requirements.txt', 'pytest', 'pass', { folders: ['a'] }],
  ['requirements.txt', 'go test -bench .', 'warn'],
  ['go.sum', 'go test -bench .', 'pass'],
  ['Cargo.lock', 'cargo bench', 'pass'],
  ['gradle/libs.versions.toml', './gradlew jmh', 'pass'],
  ['Gemfile.lock', 'bundle exec ruby measure.rb', 'pass'],
  ['Gemfile.lock', 'ruby measure.rb', 'refuse'],
  ['Gemfile.lock', 'ruby measure.rb', 'refuse', { prepare: 'npm run build' }],
  ['Gemfile.lock', 'ruby measure.rb', 'pass', { prepare: 'true' }],
  ['Gemfile.lock', 'node server.js', 'warn'],
  ['pom.xml', 'java -jar /opt/benchmarks.jar', 'refuse'],
  ['pom.xml', 'java -jar target/benchmarks.jar', 'pass', { prepare: 'mvn package' }],
  ['go.mod', '/home/me/go/bin/shop', 'refuse'],
  ['environment.yml', 'pytest', 'refuse'],
  ['composer.lock', 'php measure.php', 'refuse'],
  ['composer.lock', 'php measure.php', 'pass', { unchanged: ['vendor/autoload.php'] }],
  ['requirements.txt', 'postgres', 'pass', { runsIn: 'build' }],
  ['requirements.txt', 'shop-api', 'refuse', { runsIn: 'image' }],
  ['requirements.txt', 'python sh -c pip install -r requirements.txt', 'pass', { runsIn: 'image' }],
])('%s differs, and the gate runs `%s`: %s (%j)', (file, commands, expected, { prepare, unchanged = [], ...more } = {}) => {
  const programs: MeasuredPrograms = { commands, folders: [''], runsIn: 'host', ...more };
  const { python, unhonoured, warnings } = planManifests({ all: [file, ...unchanged], changed: [file] }, [programs], prepare);
  const actions = [python.map(() => 'install'), unhonoured.map(() => 'refuse'), warnings.map(() => 'warn')];
  expect(actions.flat().join() || 'pass').toBe(expected);
});

test('a command is followed into its scripts, but not into comments or other targets', () => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-scripts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'api'));
  const files = {
    'package.json': '{ "scripts": { "bench": "sh run.sh", "docs": "ruby docs.rb" } }',
    'run.sh': '# cargo is not used\nsh run.sh\nmake -C api bench\n./measure',
    'api/Makefile': 'RUN := go test\nall:\n\ttox\nbench: build\n\t@$(RUN) -bench .\nbuild:\n\tmvn package\n',
    measure: '#!/usr/bin/env python3\nprint("php")',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const expanded = expandCommand('npm run bench', [folder]);
  expect(expanded).toMatch(/^(?=.*go test)(?=.*mvn)(?=.*python3)/);
  expect(expandCommand('cd api && make', [folder])).toBe('cd api make tox');
  expect(expanded).not.toMatch(/cargo|ruby|php|tox/);
});

test.each([
  ['requirements.txt', '# OWN\r\nShop_Tax[fast]==DEP \\\r\n  --hash=sha256:00\r\nother==1.*\nwin==1 ; os_name == "nt"'],
  ['pyproject.toml', '[project]\nversion = "OWN"\ndependencies = [\n  "shop-tax==DEP",\n]\n[tool.ruff]\nx = "OWN"'],
  ['setup.py', 'setup(version="OWN", install_requires=["shop.tax==DEP"])'],
  ['poetry.lock', '[[package]]\nname = "shop-tax"\nversion = "DEP"\n[metadata]\ncontent-hash = "OWN"'],
  [
    'uv.lock',
    '[[package]]\nname = "shop"\nversion = "OWN"\nsource = { editable = "." }\n[[package]]\nname = "shop-tax"\nversion = "DEP"',
  ],
  ['Pipfile.lock', '{ "_meta": { "hash": "OWN" }, "default": { "shop-tax": { "version": "==DEP" } } }'],
])('only the packages of %s count', (file, template) => {
  const read = (own: string, used: string) => readPythonManifest(file, template.replaceAll('OWN', own).replace('DEP', used));
  expect(read('0.1', '1.0').entries).toEqual(read('0.2', '1.0').entries);
  expect(read('0.1', '1.0').entries).not.toEqual(read('0.1', '2.0').entries);
  expect([...read('0.1', '2.0').pins]).toEqual([['shop-tax', ['2.0']]]);
});
