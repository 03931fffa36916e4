// Takes the CPU profiles of a run's members during its load.

import { mkdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { type Interval, lengthOf } from '../../../runtime/intervals.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { sum } from '../../../runtime/sum.ts';
import type { MemberProfile } from '../../result/parts/members.ts';
import { CallTree } from './call-tree.ts';
import { profileGo } from './go-profile.ts';
import type { MemberRecording } from './member-agents.ts';
import { listOwnFunctions } from './own-functions.ts';
import { describeMissing, type SystemProfiler } from './system-profiler.ts';
import type { Taken } from './taken.ts';
import { listProfileParts } from './profile-parts.ts';

export interface ProfilerOptions {
  /** The profiling agents of the system, which must be sampling already. */
  readonly agents: SystemProfiler;
  /** Folder of run.json. */
  readonly resultFolder: string;
  /** Folder to which the raw profile files are written. */
  readonly folder: string;
  readonly serviceOf: (member: string) => string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onNote: (note: string) => void;
}

const NOTHING =
  'nothing was profiled: --cpu-profile requires Node, Python or JVM services that the run starts, or Go programs that serve pprof';

export class Profiler {
  readonly #options: ProfilerOptions;
  readonly #gos = new Map<string, Promise<Taken>>();
  readonly #ended = new AbortController();
  readonly #closed = new AbortController();

  constructor(options: ProfilerOptions) {
    this.#options = options;
    mkdirSync(options.folder, { recursive: true });
  }

  /** Profiles a Go member from now on. Does nothing if the member is already being profiled. */
  beginGo(member: string, origins: readonly string[], leftMs: () => number): void {
    if (this.#gos.has(member)) return;
    const { clock, signal, agents, serviceOf } = this.#options;
    const signals = { ended: this.#ended.signal, signal: AbortSignal.any([signal, this.#closed.signal]) };
    const findFile = (path: string): string | undefined => agents.repository.find({ path, service: serviceOf(member) });
    this.#gos.set(member, profileGo({ origins, stem: this.#stemOf(member), clock, leftMs, findFile, ...signals }));
  }

  /** Ends all profiles. The members must still run. Never rejects. @param period in wall times */
  async finish(period: Interval): Promise<MemberProfile[]> {
    const { agents, resultFolder, serviceOf, onNote } = this.#options;
    this.#ended.abort();
    const recordings = (await agents.stop(this.#closed.signal)).filter(
      ({ member, processes }) => processes.length > 0 || !this.#gos.has(member),
    );
    for (const note of describeMissing(recordings)) onNote(note);
    const ofAgents = recordings.map((recording) => [recording.member, this.#keep(recording, period)] as const);
    const all = await Promise.all(
      [...ofAgents, ...this.#gos].map(async ([member, taking]) => ({
        member,
        taken: await taking.catch((error: unknown) =>
          onNote(`the profile of ${member} could not be kept: ${errorMessage(error)}`),
        ),
      })),
    );
    if (all.every(({ taken }) => taken === undefined) && recordings.every(({ problem }) => problem === undefined))
      onNote(NOTHING);
    return all.flatMap(({ member, taken }) => {
      if (taken === undefined) return [];
      const { runtime, samples, files, durationMs, problem } = taken;
      const tree = CallTree.of(samples);
      if (problem !== undefined)
        onNote(`${tree.isEmpty ? `there is no profile of ${member}` : `the profile of ${member} is incomplete`}: ${problem}`);
      if (tree.isEmpty) return [];
      const paths = files.map((file) => relative(resultFolder, file));
      const figures = { durationMs: Math.round(durationMs), ...tree.summary(), ownFunctions: listOwnFunctions(samples) };
      return [{ member, service: serviceOf(member), runtime, files: paths, ...figures, parts: listProfileParts(samples) }];
    });
  }

  close(): void {
    this.#ended.abort();
    this.#closed.abort();
  }

  /** Saves the files of the processes that were busy in the period. Returns undefined if no agent has written a profile. */
  async #keep({ member, processes }: MemberRecording, period: Interval): Promise<Taken | undefined> {
    const inPeriod = processes
      .map((each) => ({ ...each, samples: each.samples.filter(({ atMs }) => atMs >= period.fromMs && atMs <= period.toMs) }))
      .sort((a, b) => sum(b.samples, ({ ms }) => ms) - sum(a.samples, ({ ms }) => ms));
    const files: string[] = [];
    for (const { original, samples } of inPeriod) {
      if (original === undefined || samples.length === 0) continue;
      const path = `${this.#stemOf(member)}${files.length === 0 ? '' : `.${files.length + 1}`}.${original.extension}`;
      await writeFile(path, hideSecrets(JSON.stringify(original.content)));
      files.push(path);
    }
    const samples = inPeriod.flatMap((each) => each.samples);
    return inPeriod[0] && { runtime: inPeriod[0].runtime, samples, files, durationMs: lengthOf(period) };
  }

  #stemOf(member: string): string {
    return join(this.#options.folder, member.replaceAll(/[^\w.-]/g, '_'));
  }
}
