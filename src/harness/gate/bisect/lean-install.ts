// Installing a project's test runners and linters takes far longer than a probe, and in old commits it often fails. A suite of
// benchmarks rarely needs them, so a bisection first tries its commits without development dependencies.

import { existsSync, lstatSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { EXIT } from '../../../runtime/exit-code.ts';
import { suiteFiles } from '../../benchmarks/micro/discover.ts';
import { kindOf } from '../../benchmarks/micro/file-kind.ts';
import type { Gate } from '../../result/documents/gate.ts';
import type { GateOptions } from '../gate-options.ts';
import { hasInstallScript } from '../trees/dependencies.ts';
import { type Manifest, manifestOf } from '../trees/manifests.ts';

type Subjects = Pick<GateOptions, 'checkout' | 'patterns' | 'prepare' | 'commands' | 'scenarios'>;

/** Whether only Windtunnel's own suites are measured, without a build, in a project that has development dependencies. */
export async function mayInstallLean({ checkout, patterns, prepare, commands = [], scenarios }: Subjects): Promise<boolean> {
  if (prepare !== undefined || commands.length + scenarios.length > 0) return false;
  const files = await suiteFiles(checkout, patterns);
  const needsRunner = files.some((file) => /^(vitest|script)$/.test(kindOf(join(checkout, file)).is));
  return !needsRunner && (await readLeanManifest(checkout)) !== undefined;
}

/** Removes the development dependencies from the package.json in a temporary tree, unless its install may need them. */
export async function removeDevDependencies(project: string): Promise<void> {
  const path = join(project, 'package.json');
  // A link may lead out of the tree.
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() !== true) return;
  const lean = await readLeanManifest(project);
  if (lean !== undefined) await writeFile(path, JSON.stringify(lean, null, 2));
}

/** Whether a gate without development dependencies has measured all that it would have measured with them. */
export function isComplete({ exit, broken, subjects }: Gate): boolean {
  const hasFailures = exit.code === EXIT.error || subjects.some(({ verdict }) => verdict === 'failed');
  return !hasFailures && broken.length === 0;
}

async function readLeanManifest(project: string): Promise<Manifest | undefined> {
  const { devDependencies, scripts, ...manifest } = await manifestOf(project);
  if (devDependencies === undefined || 'workspaces' in manifest) return undefined;
  if (existsSync(join(project, 'pnpm-workspace.yaml'))) return undefined;
  // npm runs `prepublish` in an install only for historical reasons. A suite that needs its output fails, and gets a full install.
  const { prepublish: _, ...others } = (scripts ?? {}) as Manifest;
  // The remaining install scripts only set up git hooks, with tools that are no longer installed.
  return hasInstallScript({ manifest: { ...manifest, scripts: others } }) ? undefined : manifest;
}
