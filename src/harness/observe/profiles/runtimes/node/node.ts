// Profiles Node with V8's own profiler, which preload.cjs switches on and off.

import { copyFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { join } from 'node:path';
import { sourceUrl } from '../../../../../runtime/package-files.ts';
import type { CpuSample, StackFrame } from '../../samples.ts';
import type { ProfiledRuntime } from '../runtime.ts';
import { readStackTable, type StackTable } from '../stack-table.ts';
import { createLocator, type Locator, type WrittenScript } from './locate.ts';

/** The profile as preload.cjs writes it. */
export interface WrittenProfile {
  readonly profile: Profiler.Profile;
  /** The wall time at which V8's clock was 0. */
  readonly offsetMs: number;
  readonly calls: StackTable<readonly [name: string, url: string, line: number | null, column: number | null]>;
  readonly scripts: readonly WrittenScript[];
  /** Working directory of the process. */
  readonly folder: string;
  /** Path of preload.cjs. */
  readonly agent: string;
}

export const node: ProfiledRuntime = {
  name: 'node',
  title: 'Node',
  minMemoryBytes: 256 << 20,
  variable: 'NODE_OPTIONS',
  extend(usersValue, folder) {
    const path = join(folder, 'preload.cjs');
    // Node understands quotes only from version 12 on.
    return `--require ${/[\s"\\]/.test(path) ? JSON.stringify(path) : path} ${usersValue}`.trim();
  },
  install: (folder) => copyFileSync(sourceUrl('harness/observe/profiles/runtimes/node/preload.cjs'), join(folder, 'preload.cjs')),
  read(given, context) {
    const written = given as WrittenProfile;
    const locate = createLocator(written.scripts, written.folder, context);
    const { waits } = readStackTable(written.calls, ([functionName, url, line, column]) => {
      if (url === written.agent) return undefined;
      const position = { functionName, url, lineNumber: (line ?? 0) - 1, columnNumber: (column ?? 0) - 1 };
      const { line: runningLine, ...frame } = locate(position);
      return { ...frame, runningLine };
    });
    return { samples: readSamples(written, locate), waits, original: { extension: 'cpuprofile', content: written.profile } };
  },
};

/** Leaves out the idle samples, and those of the agent's own work. */
function readSamples({ profile, offsetMs, agent }: WrittenProfile, locate: Locator): CpuSample[] {
  const { nodes, samples = [], timeDeltas = [], startTime } = profile;
  const byId = new Map(nodes.map((each) => [each.id, each]));
  // The first node is the root, which is not a function. The loop also visits the entries that it adds.
  const stacks = new Map<number, readonly StackFrame[]>(nodes.slice(0, 1).map(({ id }) => [id, []]));
  for (const [id, stack] of stacks)
    for (const child of byId.get(id)?.children ?? []) {
      const frame = byId.get(child)?.callFrame;
      if (frame === undefined || frame.functionName === '(idle)') continue;
      if (!frame.url.endsWith(agent)) stacks.set(child, [...stack, locate(frame)]);
      // The agent's wrapper of a socket's methods has the application's work below it.
      else if (frame.functionName === 'watched') stacks.set(child, stack);
    }
  let wallMs = offsetMs + startTime / 1_000;
  return samples.flatMap((id, at) => {
    const [ms, stack] = [(timeDeltas[at] ?? 0) / 1_000, stacks.get(id)];
    wallMs += ms;
    return stack === undefined || ms <= 0 ? [] : [{ atMs: wallMs - ms / 2, ms, stack }];
  });
}
