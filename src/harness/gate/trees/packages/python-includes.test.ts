import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readWithIncludes } from './python-includes.ts';
import { withoutUnusedTools } from './python-tools.ts';

/** Returns the entries of the first file, with a value in place of each VALUE. */
async function readEntries(files: Record<string, string>, value: string) {
  const tree = mkdtempSync(join(tmpdir(), 'windtunnel-manifests-'));
  onTestFinished(() => rmSync(tree, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(tree, name)), { recursive: true });
    writeFileSync(join(tree, name), text.replaceAll('VALUE', value));
  }
  return withoutUnusedTools(await readWithIncludes(tree, Object.keys(files)[0]), 'python bench.py').entries;
}

test.for<[string, Record<string, string>]>([
  ['a git tag in setup.py', { 'setup.py': 'setup(install_requires=["tax @ git+https://example.com/tax@vVALUE"])' }],
  ['a package without a version', { 'setup.py': 'setup(install_requires=["taxVALUE"])' }],
  ['a constant of setup.py', { 'setup.py': 'tax_version = "VALUE"\nsetup(install_requires=[f"tax=={tax_version}"])' }],
  ['a package on the line of a linter', { 'setup.py': 'setup(tests_require=[\n"ruff"], install_requires=["tax>=VALUE"])' }],
  ['a git tag in setup.cfg', { 'setup.cfg': '[options]\ninstall_requires =\n  tax @ git+https://example.com/tax@vVALUE' }],
  [
    'a file that setup.py reads',
    { 'setup.py': 'setup(install_requires=open("deps.txt").readlines())', 'deps.txt': 'tax==VALUE' },
  ],
  [
    'a file of setup.cfg',
    { 'setup.cfg': '[options]\ninstall_requires = file: requirements.in', 'requirements.in': 'tax==VALUE' },
  ],
  [
    'a file of pyproject.toml',
    { 'pyproject.toml': '[tool.setuptools.dynamic]\ndependencies = { file = ["deps/web.in"] }', 'deps/web.in': 'tax==VALUE' },
  ],
  [
    'files that include each other',
    { 'api/requirements.txt': '-r ../pins/a', 'pins/a': '--constraint=b', 'pins/b': '-r a\ntax==VALUE' },
  ],
  ['a dotted key', { 'pyproject.toml': 'project.dependencies = ["tax==VALUE"]' }],
  ['a quoted key', { 'pyproject.toml': '[project]\nname = "shop"\n"dependencies" = ["tax==VALUE"]' }],
  ['a quoted package of Poetry', { 'pyproject.toml': '[tool.poetry.dependencies]\n"zope.interface" = { version = "VALUE" }' }],
  ['an inline table', { 'pyproject.toml': 'tool = { poetry = { dependencies = { tax = "VALUE" } } }' }],
  ['a number sign in a string', { Pipfile: '[packages]\ntax = { file = "https://example.com/tax.zip #VALUE" }' }],
  ['a pyproject.toml with a conflict', { 'pyproject.toml': '<<<<<<< HEAD\n[project]\ndependencies = ["tax==VALUE"]' }],
  ['an override of PDM', { 'pyproject.toml': '[tool.pdm.resolution.overrides]\ntax = "VALUE"' }],
  ['an index', { 'pyproject.toml': '[[tool.poetry.source]]\nurl = "https://example.com/VALUE"' }],
  ['the group of a package', { 'pyproject.toml': '[dependency-groups]\ngroupVALUE = [\n"tax",\n]' }],
  [
    'an address in a lock file',
    { 'poetry.lock': '[[package]]\nname = "tax"\n[package.source]\nurl = "https://example.com/VALUE"' },
  ],
  ['a commit in pylock.toml', { 'pylock.toml': '[[packages]]\nname = "tax"\n[packages.vcs]\ncommit-id = "VALUE"' }],
  ['a lock file of an unknown form', { 'uv.lock': '[[distribution]]\nname = "tax"\nversion = "VALUE"' }],
  ['a file in Pipfile.lock', { 'Pipfile.lock': '{ "default": { "tax": { "file": "https://example.com/VALUE.whl" } } }' }],
  ['a Pipfile.lock with a conflict', { 'Pipfile.lock': '<<<<<<< HEAD\n{ "default": { "tax": { "version": "==VALUE" } } }' }],
])('%s is a change of packages', async ([, files]) => {
  expect(await readEntries(files, '1')).not.toEqual(await readEntries(files, '2'));
});

test.for<[string, Record<string, string>]>([
  ['the description in setup.py', { 'setup.py': 'setup(\nversion="VALUE",\nauthor = \'VALUE\',\n)  # VALUE' }],
  ['a text that setup.py reads', { 'setup.py': 'setup(long_description=open("README.txt").read())', 'README.txt': 'VALUE' }],
  ['another section of setup.cfg', { 'setup.cfg': '[metadata]\nversion = VALUE\n[options]\n[flake8]\nignore = EVALUE' }],
  ['another tool', { 'pyproject.toml': '[project.urls]\nhome = "VALUE"\n[tool.shop]\ndependencies = ["VALUE"]' }],
  ['a quoted version of the project', { 'pyproject.toml': '[project]\ndependencies = ["tax"]\n"version" = "VALUE"' }],
  ['a description of several lines', { 'pyproject.toml': '[project]\ndescription = """\n[shop]\ntax = VALUE\n"""' }],
  ['a linter with options', { 'pyproject.toml': '[tool.poetry.dependencies]\nblack = { version = "VALUE", extras = ["d"] }' }],
  ['a linter in setup.py', { 'setup.py': "setup(extras_require={'dev': [\n'ruff==VALUE',\n]})" }],
])('%s is no change of packages', async ([, files]) => {
  expect(await readEntries(files, '1')).toEqual(await readEntries(files, '2'));
});
