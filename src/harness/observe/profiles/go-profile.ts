// Takes the CPU profile of a Go member through net/http/pprof. A profile request must state its duration in advance, and its
// profile is lost if the member crashes. So the profile is taken in several short pieces.

import { writeFile } from 'node:fs/promises';
import { posix } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type * as Pprof from 'pprof-format';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { onDemand } from '../../../runtime/on-demand.ts';
import type { StackFrame, WeightedStack } from './samples.ts';
import type { Taken } from './taken.ts';

export interface GoProfileOptions {
  /** Addresses at which the member may serve pprof, such as 'http://127.0.0.1:6060'. The first address that serves it is used. */
  readonly origins: readonly string[];
  /** Path of the profile files, without their extension. */
  readonly stem: string;
  readonly clock: Clock;
  /** Returns the path of a source file in the user's repository. */
  readonly findFile: (path: string) => string | undefined;
  /** Returns the planned remaining time of the load, in milliseconds. */
  readonly leftMs: () => number;
  /** Once this signal is aborted, no further piece of the profile is requested. */
  readonly ended: AbortSignal;
  /** Aborts the piece that is being recorded. */
  readonly signal: AbortSignal;
}

/** Limits for the duration of one profile request. Within them, a request lasts a tenth of the time profiled so far. */
const PIECE_SECONDS = { least: 5, most: 30 };
const ANSWER_WITHIN_MS = 5_000;
const ASK_AGAIN_MS = 1_000;
const LARGEST_BYTES = 64 << 20;

/** Profiles a Go member until the load ends. Never rejects. */
export async function profileGo({ origins, stem, clock, leftMs, findFile, ended, signal }: GoProfileOptions): Promise<Taken> {
  const [pieces, files] = [[] as WeightedStack[][], [] as string[]];
  const problems = new Map<string, string>();
  let [durationMs, candidates] = [0, origins];
  while (!ended.aborted && (files.length === 0 || leftMs() > 500)) {
    const wanted = Math.min(PIECE_SECONDS.most, Math.max(PIECE_SECONDS.least, durationMs / 10_000));
    const seconds = Math.max(1, Math.round(Math.min(wanted, leftMs() / 1_000)));
    const origin = candidates[0];
    if (origin === undefined) break;
    try {
      const bytes = await fetchPiece(origin, seconds, clock, signal);
      pieces.push(readPprof(bytes, findFile));
      [durationMs, candidates] = [durationMs + seconds * 1_000, [origin]];
      const path = `${stem}.${files.length + 1}.pprof`;
      await writeFile(path, bytes);
      files.push(path);
    } catch (error) {
      const cause = error instanceof TypeError && error.cause !== undefined ? error.cause : error;
      problems.set(origin, errorMessage(cause).slice(0, 200));
      // Retry an address only if the member seems to be down, because it may come back. A port that sent any other response does
      // not serve pprof.
      const mayBeDown = durationMs > 0 || /ECONNREFUSED|ECONNRESET|other side closed/.test(errorMessage(cause));
      candidates = [...candidates.slice(1), ...(mayBeDown ? [origin] : [])];
      if (mayBeDown) await sleep(clock, ASK_AGAIN_MS / candidates.length, ended).catch(() => {});
    }
  }
  const why = [...problems].map(([origin, problem]) => `${origin}: ${problem}`).join('; ');
  const problem =
    durationMs === 0
      ? `the member does not serve /debug/pprof/profile (${why}). If it is a Go program, import net/http/pprof and serve it there`
      : `a request for a part of the profile failed (${why}). Run again for a whole profile`;
  const isWhole = durationMs > 0 && !problems.has(candidates[0] ?? '');
  return { runtime: 'go', samples: pieces.flat(), files, durationMs, ...(!isWhole && { problem }) };
}

async function fetchPiece(origin: string, seconds: number, clock: Clock, signal: AbortSignal): Promise<Buffer> {
  const late = new AbortController();
  const cancel = clock.schedule(seconds * 1_000 + ANSWER_WITHIN_MS, () =>
    late.abort(new Error('the pprof endpoint did not respond in time')),
  );
  try {
    const options = { redirect: 'manual', signal: AbortSignal.any([signal, late.signal]) } as const;
    const response = await fetch(`${origin}/debug/pprof/profile?seconds=${seconds}`, options);
    const body = await readProfileBody(response.body ?? []);
    // Go explains why it refuses, for example because another profile is in progress.
    if (!response.ok)
      throw new Error(
        `the server responded with HTTP ${response.status}${response.headers.has('x-go-pprof') ? `, ${body.toString().trim()}` : ''}`,
      );
    return body;
  } finally {
    cancel();
  }
}

/** @throws Error if the body is too large */
export async function readProfileBody(body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    if ((bytes += chunk.length) > LARGEST_BYTES)
      throw new Error(`the profile is larger than the limit of ${LARGEST_BYTES >> 20} MiB`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/**
 * @param bytes a CPU profile in pprof's format, compressed
 * @throws Error if the bytes are not such a profile
 */
export function readPprof(bytes: Buffer, findFile: GoProfileOptions['findFile']): WeightedStack[] {
  if (bytes[0] !== 0x1f) throw new Error('the response is not a pprof profile');
  const profile = onDemand<typeof Pprof>('pprof-format')().Profile.decode(gunzipSync(bytes, { maxOutputLength: LARGEST_BYTES }));
  const text = (place: number | bigint) => profile.stringTable.strings[Number(place)] ?? '';
  const column = profile.sampleType.findIndex(({ unit }) => text(unit) === 'nanoseconds');
  if (column === -1) throw new Error('the profile has no CPU times');
  const functions = new Map(
    profile.function.map(({ id, name, filename, startLine }): [number, StackFrame] => [
      Number(id),
      {
        name: text(name),
        ...(text(filename) !== '' && { file: text(filename) }),
        ...(startLine > 0 && { line: Number(startLine) }),
        ...locate(text(name), text(filename), findFile),
      },
    ]),
  );
  // A location has a line for each function that was inlined there, callees first.
  const locations = new Map(
    profile.location.map(({ id, line }) => [
      Number(id),
      line.flatMap((each) => {
        const frame = functions.get(Number(each.functionId));
        return frame === undefined ? [] : { ...frame, runningLine: Number(each.line) || undefined };
      }),
    ]),
  );
  return profile.sample.map(({ locationId, value }) => ({
    stack: locationId.flatMap((id) => locations.get(Number(id)) ?? []).reverse(),
    ms: Number(value[column] ?? 0) / 1e6,
  }));
}

/** The standard library lies in GOROOT/src, and the paths of its packages have no dot. Other modules have a version. */
function locate(name: string, path: string, findFile: GoProfileOptions['findFile']): Partial<StackFrame> {
  const library = /^(?:[^([]*\/)?[^.]*/.exec(name)?.[0] ?? name;
  const isStandard = !library.includes('.') && (/\/go[^/]*\/src\//.test(path) || path.startsWith(`${library}/`));
  const isOther = library !== 'main' && (isStandard || /@v\d|\/vendor\//.test(path));
  const file = isOther
    ? undefined
    : findFile(library === 'main' ? posix.resolve('/', path) : path.split('/').slice(-2).join('/'));
  if (file !== undefined) return { file, isInRepository: true };
  return library === 'main' ? {} : { library };
}
