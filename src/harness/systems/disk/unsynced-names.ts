// Creates, removes and renames directory entries, and can undo the changes that are not yet durable.

import { constants } from 'node:fs';
import type { FileTree, Inode, NewFile, Place } from './file-tree.ts';
import type { LostFile } from './vocabulary.ts';

interface Change {
  readonly atMs: number;
  readonly inode: Inode;
  readonly path: string;
  readonly undo: () => void;
}

/** Name changes become durable in order, as in a journal. So a power failure always leaves a state that once existed. */
export class UnsyncedNames {
  readonly #tree: FileTree;
  readonly #durableAtOnce: boolean;
  readonly #changes: Change[] = [];

  constructor(tree: FileTree, durableAtOnce: boolean) {
    this.#tree = tree;
    this.#durableAtOnce = durableAtOnce;
  }

  create(place: Place, file: NewFile, atMs: number): Inode {
    const inode = this.#tree.create(place, file);
    this.#record(inode, place, atMs, () => this.#tree.remove(inode, place));
    return inode;
  }

  link(inode: Inode, place: Place, atMs: number): void {
    this.#tree.link(inode, place);
    this.#record(inode, place, atMs, () => this.#tree.remove(inode, place));
  }

  remove(inode: Inode, place: Place, atMs: number): void {
    this.#takeName(inode, place, atMs, () => this.#tree.remove(inode, place));
  }

  move(inode: Inode, from: Place, to: Place, atMs: number): void {
    const replaced = this.#tree.find(to);
    if (replaced === undefined) this.#tree.move(inode, from, to);
    else this.#takeName(replaced, to, atMs, () => this.#tree.move(inode, from, to));
    this.#record(inode, to, atMs, () => this.#tree.move(inode, to, from));
  }

  /** Makes the name changes up to `untilMs` durable. */
  persist(untilMs = Infinity): void {
    let count = 0;
    while (count < this.#changes.length && (this.#changes[count] as Change).atMs <= untilMs) count++;
    if (count === 0) return;
    for (const { inode } of this.#changes.splice(0, count)) {
      inode.holds--;
      this.#tree.tidy(inode);
    }
  }

  /** Undoes all changes. Returns their paths, and the files that have no name any more. */
  lose(): { names: string[]; files: LostFile[] } {
    const named = new Map<Inode, string>();
    for (const { inode } of this.#changes)
      if (inode.type === constants.S_IFREG && inode.places[0] !== undefined)
        named.set(inode, this.#tree.describe(inode.places[0]));
    const names = [...new Set(this.#changes.map(({ path }) => path))];
    for (const { undo } of this.#changes.toReversed()) undo();
    this.persist();
    const gone = [...named].filter(([inode]) => !this.#tree.isNamed(inode));
    return { names, files: gone.map(([inode, path]) => ({ path, bytes: inode.size, torn: false })) };
  }

  #takeName(inode: Inode, place: Place, atMs: number, change: () => void): void {
    if (this.#durableAtOnce) return change();
    const recipe = this.#tree.recipeOf(inode);
    inode.holds++;
    try {
      change();
      this.#record(inode, place, atMs, () => this.#tree.restore(inode, place, recipe));
    } finally {
      inode.holds--;
    }
  }

  #record(inode: Inode, place: Place, atMs: number, undo: () => void): void {
    if (this.#durableAtOnce) return;
    inode.holds++;
    this.#changes.push({ atMs, inode, path: this.#tree.describe(place), undo });
  }
}
