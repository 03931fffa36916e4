// Decides which entries of accepted.json apply to a gate. An entry applies while BASE's file lacks it, so it survives a rebase or
// a squash, and ends with its merge. An entry that names a commit also applies while HEAD has that commit and BASE does not, so
// a slowdown can be approved on the main branch before it is merged.

import { join, relative, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../../runtime/clock.ts';
import { isWithin, realPath } from '../../../runtime/real-path.ts';
import type { Acceptance } from '../../result/documents/rows.ts';
import { git } from '../../result/environment.ts';
import { ResultError } from '../../result/storage/error.ts';
import { BASE_GAP } from '../trees/base-entry.ts';
import type { Trees } from '../trees/trees.ts';
import { type AcceptedGap, readAccepted } from './accepted.ts';

type Entry = Awaited<ReturnType<typeof readAccepted>>[number];

/** 'between': HEAD has the commit, and BASE does not. */
type CommitPlace = 'between' | 'outside' | 'unknown';

export interface EntriesInForce {
  readonly acceptances: Acceptance[];
  readonly gaps: AcceptedGap[];
  /** Entries of a file outside git whose commit is not in HEAD. Nothing can tell whether they have been merged. */
  readonly lapsed: Acceptance[];
  readonly warnings: string[];
}

/** @param path the file that has `entries` */
export async function selectEntries(
  entries: readonly Entry[],
  path: string,
  trees: Trees,
  clock: Clock,
): Promise<EntriesInForce> {
  const inForce: EntriesInForce = { acceptances: [], gaps: [], lapsed: [], warnings: [] };
  if (entries.length === 0) return inForce;
  const ofBase = await readEntriesOfBase(path, trees, clock);
  const added = subtract(entries, ofBase ?? [], isDeepStrictEqual);
  const dropped = subtract(ofBase ?? [], entries, isDeepStrictEqual);
  const fresh = subtract(added, dropped, (a, b) => isDeepStrictEqual({ ...a, reason: '' }, { ...b, reason: '' }));
  const unplaced: Acceptance[] = [];
  for (const entry of entries) {
    if (entry.unanswered === true) {
      if (entry.benchmark !== BASE_GAP || fresh.includes(entry)) inForce.gaps.push(entry);
    } else if (fresh.includes(entry)) {
      const place = entry.commit === undefined ? 'between' : await locateCommit(entry.commit, trees, clock);
      if (place === 'unknown' && ofBase === undefined) inForce.lapsed.push(entry);
      else if (place !== 'outside') inForce.acceptances.push(entry);
    } else if (entry.commit !== undefined) {
      const place = await locateMergedCommit(entry.commit, trees, clock);
      if (place === 'between') inForce.acceptances.push(entry);
      else if (place === 'unknown') unplaced.push(entry);
    }
  }
  const [example] = unplaced;
  if (example !== undefined && (await isShallow(trees, clock)))
    inForce.warnings.push(
      `This shallow clone cannot tell whether only HEAD has the commit of an accepted entry, such as ${example.commit} of '${example.benchmark}', so that entry does not apply. If it should, run 'git fetch --unshallow' first (in GitHub Actions: fetch-depth: 0).`,
    );
  for (const { benchmark } of added.filter((each) => isBoundToMerge(each) && !fresh.includes(each)))
    inForce.warnings.push(
      `The accepted entry '${benchmark}' does not apply, because only its reason differs from BASE's. For a new change, keep the old entry and add another.`,
    );
  if (ofBase === undefined && entries.some(isBoundToMerge))
    inForce.warnings.push(
      `The entries of ${path} never expire, because BASE has no readable version of that file. Commit it, with 'git add -f' if git ignores it.`,
    );
  return inForce;
}

function isBoundToMerge(entry: Entry): boolean {
  return entry.unanswered === true ? entry.benchmark === BASE_GAP : entry.commit === undefined;
}

/** Returns undefined for a file that git cannot have, or that is malformed in BASE. */
async function readEntriesOfBase(path: string, { checkout, base }: Trees, clock: Clock): Promise<Entry[] | undefined> {
  const file = realPath(resolve(path));
  if (!isWithin(checkout, file) || (await git(checkout, clock, 'check-ignore', file)) !== undefined) return undefined;
  try {
    return await readAccepted(join(base.folder, relative(checkout, file)));
  } catch (error) {
    if (error instanceof ResultError) return undefined;
    throw error;
  }
}

/** Each of `others` removes at most one entry, so that the same slowdown can be accepted a second time. */
function subtract(entries: readonly Entry[], others: readonly Entry[], isSame: (a: Entry, b: Entry) => boolean): Entry[] {
  const left = [...entries];
  for (const other of others) {
    const at = left.findIndex((entry) => isSame(entry, other));
    if (at >= 0) left.splice(at, 1);
  }
  return left;
}

/** A commit is unknown after a rebase or a squash, and in a shallow clone. */
async function locateCommit(commit: string, { base, head, checkout }: Trees, clock: Clock): Promise<CommitPlace> {
  const isAncestor = async (older: string, newer: string): Promise<boolean> =>
    (await git(checkout, clock, 'merge-base', '--is-ancestor', older, newer)) !== undefined;
  if (await isAncestor(commit, base.commit)) return 'outside';
  if (await isAncestor(commit, head.commit)) return 'between';
  return (await isAncestor(head.commit, commit)) ? 'outside' : 'unknown';
}

/**
 * Locates the commit of an entry that BASE's file has too, and which has usually expired. If a shallow clone cuts off BASE's
 * history before it meets HEAD's, BASE only seems to lack the commit.
 */
async function locateMergedCommit(commit: string, trees: Trees, clock: Clock): Promise<CommitPlace> {
  const place = await locateCommit(commit, trees, clock);
  if (place !== 'between' || !(await isShallow(trees, clock))) return place;
  const mergeBase = await git(trees.checkout, clock, 'merge-base', trees.base.commit, trees.head.commit);
  return mergeBase === undefined ? 'unknown' : 'between';
}

async function isShallow({ checkout }: Trees, clock: Clock): Promise<boolean> {
  return (await git(checkout, clock, 'rev-parse', '--is-shallow-repository')) === 'true';
}
