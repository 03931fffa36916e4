// A virtual environment for one side of a gate. It lies on top of the user's active environment, which supplies what no manifest
// lists, such as pytest, and is never changed.

import { existsSync } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import { environmentForTree, findSitePackages, pythonFolder } from '../../../../runtime/tree-path.ts';
import { findProgram } from '../../../systems/members/find-program.ts';
import { runInSandbox } from '../run-in-sandbox.ts';
import { TreeError } from '../run-in-tree.ts';
import { readStart } from './expand-command.ts';
import { normaliseName } from './python-manifests.ts';

const DESCRIBE = `import json, os, site, sys, sysconfig
print(json.dumps({
  'packages': [path for path in sys.path if path.endswith('-packages')],
  'scripts': [sysconfig.get_path('scripts')] + ([os.path.join(site.USER_BASE, 'bin')] if site.ENABLE_USER_SITE else [])}))`;

const LIST_VERSIONS = `import json, importlib.metadata as m
print(json.dumps([[each.metadata['Name'] or '', each.version] for each in m.distributions()]))`;

export class PythonEnvironment {
  readonly #tree: string;
  readonly #active: string;
  readonly #signal: AbortSignal;

  /** @throws TreeError if there is no Python */
  constructor(tree: string, signal: AbortSignal) {
    const active = findOnPath('python') ?? findOnPath('python3');
    if (active === undefined) throw new TreeError('there is no python on the PATH');
    this.#tree = tree;
    this.#active = active;
    this.#signal = signal;
  }

  get #python(): string {
    return join(pythonFolder(this.#tree), 'bin', 'python');
  }

  async create(): Promise<void> {
    await this.#askActive('-m', 'venv', '--without-pip', pythonFolder(this.#tree));
  }

  /** Runs uv, Poetry, Pipenv or PDM, which install into the environment that their variables name. @throws TreeError */
  runInstaller(tool: string, args: readonly string[], cwd: string): Promise<string> {
    const program = findOnPath(tool);
    if (program === undefined) throw new TreeError(`there is no ${tool} on the PATH`);
    return this.#run(program, args, cwd);
  }

  /** Makes the packages and the programs of the active environment available, behind those of this one. */
  async inheritActive(): Promise<void> {
    const { packages, scripts } = JSON.parse(await this.#askActive('-c', DESCRIBE)) as Record<'packages' | 'scripts', string[]>;
    const lines = packages.map((folder) => `import site; site.addsitedir(${JSON.stringify(folder)})\n`);
    // Python reads .pth files in the order of their names, and this side's editable installs must come first.
    await writeFile(join(known(findSitePackages(this.#tree), 'the environment exists'), 'zzz-active.pth'), lines.join(''));
    for (const folder of scripts)
      for (const name of await readdir(folder).catch(() => [])) {
        const [script, own] = [readStart(join(folder, name)), join(pythonFolder(this.#tree), 'bin', name)];
        if (existsSync(own) || !/^#!(.*python|\/bin\/sh\n'''exec')/.test(script)) continue;
        const words = [this.#python, join(folder, name)].map((path) => `'${path.replaceAll("'", String.raw`'\''`)}'`);
        await writeFile(own, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 });
      }
  }

  /** Runs `pip install`. An environment that uv has made has no pip. */
  async pipInstall(args: readonly string[], cwd: string): Promise<void> {
    if (!(await this.listVersions()).has('pip')) {
      if (findOnPath('uv') !== undefined) return void (await this.runInstaller('uv', ['pip', 'install', ...args], cwd));
      await this.runPython(['-m', 'ensurepip']);
    }
    await this.runPython(['-m', 'pip', 'install', '--no-input', '--disable-pip-version-check', ...args], cwd);
  }

  /** Returns the version of each package that an import would find. */
  async listVersions(): Promise<Map<string, string>> {
    const found = JSON.parse(await this.runPython(['-c', LIST_VERSIONS])) as [string, string][];
    return new Map(found.toReversed().map(([name, version]) => [normaliseName(name), version]));
  }

  runPython(args: readonly string[], cwd = pythonFolder(this.#tree)): Promise<string> {
    return this.#run(this.#python, args, cwd);
  }

  #run(program: string, args: readonly string[], cwd: string): Promise<string> {
    const environment = {
      ...environmentForTree(this.#tree, this.#tree),
      // An installer that is written in Python must not import this side's packages.
      PYTHONPATH: process.env['PYTHONPATH'],
      UV_PYTHON: this.#python,
      // Poetry ignores VIRTUAL_ENV while conda's base environment is active.
      CONDA_DEFAULT_ENV: undefined,
    };
    return runInSandbox('install', [program, ...args], { cwd, tree: this.#tree, signal: this.#signal, environment });
  }

  /** Runs in the user's folder, where pyenv and similar tools choose the version. */
  #askActive(...args: string[]): Promise<string> {
    return runInSandbox('install', [this.#active, ...args], { cwd: process.cwd(), tree: this.#tree, signal: this.#signal });
  }
}

function findOnPath(program: string): string | undefined {
  return findProgram(program, process.env['PATH'] ?? '', process.cwd());
}
