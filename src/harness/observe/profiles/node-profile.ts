// Profiles the Node processes of one member with the script node-preload.cjs.

import { chmodSync, copyFileSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import type { Profiler } from 'node:inspector';
import { isAbsolute, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { sourceUrl } from '../../../runtime/package-files.ts';
import { isRunning, startTimeOf } from '../../../runtime/process-identity.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { poll } from '../../../runtime/wait.ts';
import type { ProfiledFunction } from '../../result/parts/members.ts';
import { CallTree } from './call-tree.ts';
import type { Period, Taken } from './taken.ts';

/** The profile as node-preload.cjs writes it. */
export interface WrittenProfile extends Profiler.Profile {
  readonly endedWallMs: number;
  /** Working directory of the process. */
  readonly folder: string;
}

const WAIT_MS = 10_000;
const POLL_MS = 25;

export class NodeProfile {
  readonly #folder: string;

  /** @param folder is created writable for everybody, because the member may run as another user */
  constructor(folder: string) {
    this.#folder = folder;
    mkdirSync(folder);
    chmodSync(folder, 0o1777);
    copyFileSync(sourceUrl('harness/observe/profiles/node-preload.cjs'), join(folder, 'preload.cjs'));
  }

  /** Returns the text to add to NODE_OPTIONS. */
  get nodeOptions(): string {
    return `--require ${JSON.stringify(join(this.#folder, 'preload.cjs'))}`;
  }

  /** Asks the processes for their profiles, and waits until the processes that still run have written them. */
  async stop(clock: Clock): Promise<void> {
    writeFileSync(join(this.#folder, 'stop'), '');
    const isAwaited = (pid: number) => !existsSync(this.#pathOf(pid)) && isRunning(pid, startTimeOf(pid) ?? 0);
    await poll(clock, { intervalMs: POLL_MS, timeoutMs: WAIT_MS }, () => !this.#pids().some(isAwaited));
  }

  /**
   * Reads the profiles that the member's Node processes wrote. Returns undefined if it has no Node process.
   * @param stem path of the files to save, without their extension
   */
  async taken(period: Period, stem: string): Promise<Taken | undefined> {
    const pids = this.#pids();
    if (pids.length === 0) return undefined;
    const [tree, files] = [new CallTree(), [] as string[]];
    const written = pids.filter((pid) => existsSync(this.#pathOf(pid)));
    for (const pid of written) {
      const text = await readFile(this.#pathOf(pid), 'utf8');
      if (!addSamples(JSON.parse(text) as WrittenProfile, period, tree)) continue;
      files.push(`${stem}${files.length === 0 ? '' : `.${files.length + 1}`}.cpuprofile`);
      await writeFile(files.at(-1) as string, hideSecrets(text));
    }
    const lost = pids.length - written.length;
    const problem = `${lost} of its ${pids.length} Node processes wrote no profile: a process that is killed or blocked cannot write it`;
    return { runtime: 'node', tree, files, durationMs: period.toWallMs - period.fromWallMs, ...(lost > 0 && { problem }) };
  }

  #pids(): number[] {
    return readdirSync(this.#folder).flatMap((name) => (name.endsWith('.began') ? [Number.parseInt(name)] : []));
  }

  #pathOf(pid: number): string {
    return join(this.#folder, `${pid}.cpuprofile`);
  }
}

/** Adds the samples of a period that are not idle. Returns whether there were any. */
export function addSamples(profile: WrittenProfile, { fromWallMs, toWallMs }: Period, tree: CallTree): boolean {
  const { nodes, samples = [], timeDeltas = [], startTime, endTime, endedWallMs, folder } = profile;
  const selfMs = new Map<number, number>();
  let wallMs = endedWallMs - (endTime - startTime) / 1_000;
  for (const [at, id] of samples.entries()) {
    const ms = (timeDeltas[at] ?? 0) / 1_000;
    wallMs += ms;
    if (wallMs >= fromWallMs && wallMs <= toWallMs) selfMs.set(id, (selfMs.get(id) ?? 0) + ms);
  }
  const callers = new Map(nodes.flatMap(({ id, children = [] }) => children.map((child) => [child, id] as const)));
  const functions = new Map(nodes.map(({ id, callFrame }) => [id, functionOf(callFrame, folder)]));
  let isBusy = false;
  for (const [leaf, ms] of selfMs) {
    if (functions.get(leaf)?.name === '(idle)') continue;
    const stack: ProfiledFunction[] = [];
    // Walk up to the profile's root node, and leave it out: it is the only node without a caller, and is not a function.
    for (let id = leaf; callers.has(id); id = callers.get(id) as number) stack.push(functions.get(id) as ProfiledFunction);
    tree.add(stack.reverse(), ms);
    isBusy = true;
  }
  return isBusy;
}

function functionOf({ functionName, url, lineNumber }: Profiler.ProfileNode['callFrame'], folder: string): ProfiledFunction {
  const name = functionName || '(anonymous)';
  if (url === '') return { name };
  const path = (url.startsWith('file:') && attempt(() => fileURLToPath(url))) || url;
  const near = isAbsolute(path) ? relative(folder, path) : path;
  const file = (near.startsWith('..') ? path : near).replace(/^.*\/(?=node_modules\/)/, '');
  return { name, file, ...(lineNumber >= 0 && { line: lineNumber + 1 }) };
}
