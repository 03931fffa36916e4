// Installs the versions of npm packages and of Node that `--vary npm:NAME=...` asks for.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runInSandbox } from '../gate/trees/run-in-sandbox.ts';

interface InstallOptions {
  /** The variant's project, whose sandbox runs npm. */
  readonly project: string;
  readonly signal: AbortSignal;
}

export interface InstalledNode {
  readonly node: string;
  readonly nodeVersion: string;
}

const NPM_INSTALL = ['npm', 'install', '--no-save', '--no-audit', '--no-fund'];

/**
 * Installs a version of Node into `folder`, and resolves with its program and its exact version. The package `node` would need an install
 * script, only to fetch the package of this platform.
 * @throws TreeError
 */
export async function installNode(
  version: string,
  options: InstallOptions & { readonly folder: string },
): Promise<InstalledNode> {
  const { folder, project, signal } = options;
  const platform = `${process.platform}-${process.arch}`;
  const name = platform === 'darwin-arm64' ? `node-bin-${platform}` : `node-${platform}`;
  const prefix = join(folder, 'node');
  await runInSandbox('install', [...NPM_INSTALL, '--prefix', prefix, `${name}@${version}`], { cwd: project, signal });
  const installed = join(prefix, 'node_modules', name);
  const manifest = JSON.parse(await readFile(join(installed, 'package.json'), 'utf8')) as { readonly version: string };
  return { node: join(installed, 'bin', 'node'), nodeVersion: manifest.version };
}

/** Replaces packages in the variant's copy of the project. @throws TreeError */
export async function installPackages(versions: Readonly<Record<string, string>>, options: InstallOptions): Promise<void> {
  const specifiers = Object.entries(versions).map(([name, version]) => `${name}@${version}`);
  if (specifiers.length === 0) return;
  const { project, signal } = options;
  // Another package may name a range of versions as its peer, which the user has chosen to leave.
  await runInSandbox('install', [...NPM_INSTALL, '--force', ...specifiers], { cwd: project, signal });
}
