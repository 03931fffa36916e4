import { expect, test } from 'vitest';
import { summariseInstallerError } from './installer-error.ts';
import { readPythonManifest } from './python-manifests.ts';
import { withoutUnusedTools } from './python-tools.ts';

test.for([
  ['requirements-dev.txt', 'flask==3\nNAME==VERSION'],
  ['pyproject.toml', '[dependency-groups]\ndev = [\n"NAME==VERSION",\n]'],
  ['pyproject.toml', '[dependency-groups]\nmypy = ["ruff", "NAME>=VERSION"]'],
  ['pyproject.toml', '[tool.poetry.group.dev.dependencies]\nNAME = "^VERSION"'],
  ['uv.lock', '[[package]]\nname = "NAME"\nversion = "VERSION"'],
  ['Pipfile.lock', '{ "develop": { "NAME": { "version": "==VERSION" } } }'],
] as const)('a new type checker in %s counts only if it is measured', ([file, text]) => {
  const read = (name: string, version: string, commands = 'gunicorn app') =>
    withoutUnusedTools(readPythonManifest(file, text.replace('NAME', name).replace('VERSION', version)), commands);
  expect(read('mypy', '1')).toEqual(read('mypy', '2'));
  expect(read('mypy', '1', 'hyperfine mypy').entries).not.toEqual(read('mypy', '2', 'hyperfine mypy').entries);
  expect(read('django', '1').entries).not.toEqual(read('django', '2').entries);
});

test.for([
  '  × Failed to build `mysqlclient==2.2`',
  'Collecting six\nCollecting mysqlclient\n  error: subprocess-exited-with-error',
])('the package is named, however much output follows: %s', (start) => {
  const summary = summariseInstallerError(
    `${start}\n${'  File "setup.py"\n'.repeat(500)}OSError: no pkg-config\nhint: see above`,
  );
  expect(summary).toMatch(/^.{0,30}mysqlclient.{0,100}no pkg-config$/);
});
