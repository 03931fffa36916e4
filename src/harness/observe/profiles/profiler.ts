// Takes the CPU profiles of a run's members.

import { chmodSync, mkdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import type { MemberProfile } from '../../result/parts/members.ts';
import { profileGo } from './go-profile.ts';
import { NodeProfile } from './node-profile.ts';
import type { Period, Taken } from './taken.ts';

export interface ProfilerOptions {
  /** Folder of run.json. */
  readonly resultFolder: string;
  /** Folder to which the raw profile files are written. */
  readonly folder: string;
  readonly serviceOf: (member: string) => string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onNote: (note: string) => void;
}

export class Profiler {
  readonly #options: ProfilerOptions;
  readonly #temporary = makeTemporaryFolder('profiles');
  readonly #nodes = new Map<string, NodeProfile>();
  readonly #gos = new Map<string, Promise<Taken>>();
  readonly #ended = new AbortController();
  readonly #closed = new AbortController();

  constructor(options: ProfilerOptions) {
    this.#options = options;
    // A member that runs as another user must be able to reach its subfolder.
    chmodSync(this.#temporary, 0o711);
    mkdirSync(options.folder, { recursive: true });
  }

  /** Returns the text to add to a member's NODE_OPTIONS. Programs other than Node ignore it. */
  nodeOptions(member: string): string {
    const profile = this.#nodes.get(member) ?? new NodeProfile(join(this.#temporary, String(this.#nodes.size)));
    this.#nodes.set(member, profile);
    return profile.nodeOptions;
  }

  /** Profiles a Go member from now on. Does nothing if the member is already being profiled. */
  beginGo(member: string, origins: readonly string[], leftMs: () => number): void {
    if (this.#gos.has(member)) return;
    const { clock, signal } = this.#options;
    const signals = { ended: this.#ended.signal, signal: AbortSignal.any([signal, this.#closed.signal]) };
    this.#gos.set(member, profileGo({ origins, stem: this.#stemOf(member), clock, leftMs, ...signals }));
  }

  /** Ends all profiles. The members must still run. Never rejects. */
  async finish(period: Period): Promise<MemberProfile[]> {
    const { clock, resultFolder, serviceOf, onNote } = this.#options;
    this.#ended.abort();
    const ofNodes = [...this.#nodes].map(
      ([member, node]) => [member, node.stop(clock).then(() => node.taken(period, this.#stemOf(member)))] as const,
    );
    const all = await Promise.all(
      [...ofNodes, ...this.#gos].map(async ([member, taking]) => ({
        member,
        taken: await taking.catch((error: unknown) =>
          onNote(`the profile of ${member} could not be kept: ${errorMessage(error)}`),
        ),
      })),
    );
    if (all.every(({ taken }) => taken === undefined))
      onNote('nothing was profiled: --cpu-profile requires Node processes that the run starts, or Go programs that serve pprof');
    return all.flatMap(({ member, taken }) => {
      if (taken === undefined) return [];
      const { runtime, tree, files, durationMs, problem } = taken;
      if (problem !== undefined)
        onNote(`${tree.isEmpty ? `there is no profile of ${member}` : `the profile of ${member} is incomplete`}: ${problem}`);
      if (tree.isEmpty) return [];
      const paths = files.map((file) => relative(resultFolder, file));
      return [
        { member, service: serviceOf(member), runtime, files: paths, durationMs: Math.round(durationMs), ...tree.summary() },
      ];
    });
  }

  async close(): Promise<void> {
    this.#ended.abort();
    this.#closed.abort();
    await discardFolder(this.#temporary);
  }

  #stemOf(member: string): string {
    return join(this.#options.folder, member.replaceAll(/[^\w.-]/g, '_'));
  }
}
