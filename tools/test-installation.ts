// Packs the checkout and installs the tarball in a project outside it, for the long tests. This is their global set-up, and
// .ci/install runs it as a program, so that all steps share one installation:
//
//   node tools/test-installation.ts FOLDER

import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { TestProject } from 'vitest/node';
import { type Installation, installationIn } from '../src/cli/testing/installation.ts';
import { known } from '../src/runtime/assert.ts';
import { PACKAGE_ROOT } from '../src/runtime/package-files.ts';
import { makeTemporaryFolder } from '../src/runtime/temporary-folder.ts';

const VARIABLE = 'TEST_INSTALLATION';

export default function setup(project: TestProject): () => void {
  const given = process.env[VARIABLE] || undefined;
  const folder = given ?? makeTemporaryFolder('installation');
  const installation = installationIn(resolve(folder));
  if (!existsSync(installation.commandLog)) install(installation);
  // The other projects of this run find the installation by the variable.
  process.env[VARIABLE] = folder;
  project.provide('installation', installation);
  return () => {
    if (given === undefined) rmSync(folder, { recursive: true, force: true });
  };
}

function install({ tarball, project, root, examples, commandLog }: Installation): void {
  mkdirSync(project, { recursive: true });
  // The last line names the file. The output of --json differs between versions of npm.
  const filename = npm(PACKAGE_ROOT, 'pack', '--pack-destination', project).trim().split('\n').at(-1);
  renameSync(join(project, known(filename, 'a text has a last line')), tarball);
  // Scenarios in the checkout would import the build in place of the sources.
  rmSync(join(PACKAGE_ROOT, 'dist'), { recursive: true });

  writeFileSync(join(project, 'package.json'), '{ "name": "shop", "private": true, "type": "module" }');
  npm(project, 'install', '--save-dev', '--no-audit', '--no-fund', '--prefer-offline', tarball, ...optionalPeers());
  // Most projects have this folder. It must not be taken for Windtunnel's sources.
  mkdirSync(join(project, 'src'), { recursive: true });

  cpSync(join(root, 'examples'), examples, { recursive: true });
  for (const path of ['node_modules', 'kafka/target']) {
    const installed = join(PACKAGE_ROOT, 'examples', path);
    if (existsSync(installed)) symlinkSync(installed, join(examples, path));
  }
  writeFileSync(commandLog, '');
}

/** Returns the optional peers in the checkout's versions, which npm's cache has. */
function optionalPeers(): string[] {
  type Manifest = Record<'peerDependencies' | 'devDependencies', Record<string, string>>;
  const manifest = JSON.parse(readFileSync(join(PACKAGE_ROOT, 'package.json'), 'utf8')) as Manifest;
  return Object.keys(manifest.peerDependencies).map((name) => `${name}@${manifest.devDependencies[name]}`);
}

function npm(cwd: string, ...args: string[]): string {
  return execFileSync('npm', args, { cwd, encoding: 'utf8', stdio: 'pipe', maxBuffer: 1 << 24 });
}

if (import.meta.main) install(installationIn(resolve(known(process.argv[2], 'the argument names a folder'))));
