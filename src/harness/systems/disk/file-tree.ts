// Mirrors the directory tree of the real folder that backs a simulated disk. Names are latin1 strings, so that they can hold any
// bytes.

import * as fs from 'node:fs';
import { known } from '../../../runtime/assert.ts';
import { Refusal } from './refusal.ts';

const { S_IFMT, S_IFDIR, S_IFREG, S_IFLNK, S_IFSOCK, S_IFIFO, O_RDWR, O_RDONLY, O_NOFOLLOW } = fs.constants;
export const LONGEST_NAME_BYTES = 255;
const SET_GROUP_ID = 0o2000;
const SET_IDS = 0o6000;

export interface Place {
  readonly folder: Inode;
  readonly name: string;
}

export interface NewFile {
  /** Type and permissions. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** Where a symbolic link points. */
  readonly target?: Buffer | undefined;
}

/** A file, folder or link. It exists while it has a name, is open, or is referenced (see `holds`). */
export class Inode {
  readonly id: number;
  /** The `S_IFMT` bits of the mode. */
  readonly type: number;
  /** The inode number in the real folder. */
  realNumber = 0n;
  size = 0;
  readonly places: Place[] = [];
  /** Entries of a folder. */
  children: Map<string, Inode> | undefined;
  fd: number | undefined;
  opens = 0;
  /** Number of references held by the kernel, and by changes that may be undone. */
  holds = 0;

  constructor(id: number, type: number) {
    this.id = id;
    this.type = type;
  }
}

export class FileTree {
  readonly root: Inode;
  readonly #rootPath: string;
  readonly #onGone: (inode: Inode) => void;
  readonly #byId = new Map<number, Inode>();
  /** Node cannot create sockets and pipes, so empty placeholder files represent them. The kernel implements their behaviour. */
  readonly #standIns = new Set<Inode>();
  #lastId = 0;

  constructor(rootPath: string, onGone: (inode: Inode) => void) {
    this.#rootPath = Buffer.from(rootPath).toString('latin1');
    this.#onGone = onGone;
    this.root = this.#newInode(S_IFDIR);
    this.root.realNumber = fs.statSync(rootPath, { bigint: true }).ino;
    this.#findAll(this.root);
  }

  byId(id: number): Inode {
    return known(this.#byId.get(id), 'the kernel names an inode that it does not hold');
  }

  find({ folder, name }: Place): Inode | undefined {
    if (name.length > LONGEST_NAME_BYTES) throw new Refusal('ENAMETOOLONG');
    return folder.children?.get(name);
  }

  stat(inode: Inode): fs.BigIntStats {
    return inode.fd === undefined
      ? fs.lstatSync(this.realPath(inode), { bigint: true })
      : fs.fstatSync(inode.fd, { bigint: true });
  }

  isNamed(inode: Inode): boolean {
    return inode.places.length > 0 || inode === this.root;
  }

  /** The path for users, relative to the root. */
  describe({ folder, name }: Place): string {
    return Buffer.from(`${this.#relativePath(folder)}/${name}`.slice(1), 'latin1').toString();
  }

  realPath(inode: Inode): Buffer {
    return this.#real(this.#relativePath(inode));
  }

  create(place: Place, file: NewFile): Inode {
    const type = file.mode & S_IFMT;
    if (![S_IFREG, S_IFDIR, S_IFLNK, S_IFSOCK, S_IFIFO].includes(type)) throw new Refusal('EPERM');
    const inheritsGroup = (Number(this.stat(place.folder).mode) & SET_GROUP_ID) !== 0;
    const stats = this.#make(place, { ...file, gid: inheritsGroup ? -1 : file.gid });
    const inode = this.#identify(this.#newInode(type), stats);
    if (type === S_IFSOCK || type === S_IFIFO) this.#standIns.add(inode);
    this.#attach(inode, place);
    return inode;
  }

  link(inode: Inode, place: Place): void {
    fs.linkSync(this.realPath(inode), this.#realPathAt(place));
    this.#attach(inode, place);
  }

  remove(inode: Inode, place: Place): void {
    this.#takeName(inode, place, () => (inode.type === S_IFDIR ? fs.rmdirSync : fs.unlinkSync)(this.#realPathAt(place)));
  }

  /** Renames an inode. An existing entry at `to` is replaced. */
  move(inode: Inode, from: Place, to: Place): void {
    const replaced = this.find(to);
    const rename = () => fs.renameSync(this.#realPathAt(from), this.#realPathAt(to));
    if (replaced === undefined) rename();
    else this.#takeName(replaced, to, rename);
    this.#detach(inode, from);
    this.#attach(inode, to);
  }

  /** Returns the attributes that `restore` needs to recreate the inode. */
  recipeOf(inode: Inode): NewFile {
    const { mode, uid, gid } = this.stat(inode);
    const target = inode.type === S_IFLNK ? fs.readlinkSync(this.realPath(inode), 'buffer') : undefined;
    return { mode: Number(mode), uid: Number(uid), gid: Number(gid), target };
  }

  /** Undoes the removal of a name. The inode must have been kept alive with `holds` since the removal. */
  restore(inode: Inode, place: Place, recipe: NewFile): void {
    if (this.isNamed(inode)) return this.link(inode, place);
    this.#make(place, recipe);
    const path = this.#realPathAt(place);
    if (inode.type === S_IFREG) fs.copyFileSync(`/proc/self/fd/${this.descriptor(inode)}`, path);
    this.#identify(inode, fs.lstatSync(path, { bigint: true }));
    this.#attach(inode, place);
    this.#close(inode);
  }

  /** Returns a descriptor of the real file, and opens the file if necessary. `tidy` closes it. */
  descriptor(inode: Inode): number {
    inode.fd ??= fs.openSync(this.realPath(inode), (inode.type === S_IFDIR ? O_RDONLY : O_RDWR) | O_NOFOLLOW);
    return inode.fd;
  }

  /**
   * Closes the inode's descriptor and forgets the inode, once nothing uses the inode. An inode without a name keeps its
   * descriptor while it has `holds`, because the file could not be opened again.
   */
  tidy(inode: Inode): void {
    if (inode.opens > 0) return;
    if (this.isNamed(inode)) return this.#close(inode);
    if (inode.holds > 0) return;
    this.#close(inode);
    this.#byId.delete(inode.id);
    this.#standIns.delete(inode);
    this.#onGone(inode);
  }

  /** Resets all open and hold counts. Call this after an unmount. */
  releaseAll(): void {
    for (const inode of this.#byId.values()) {
      inode.opens = inode.holds = 0;
      this.tidy(inode);
    }
  }

  /** Removes the placeholders of sockets and pipes. Without the simulated disk, they would look like empty files. */
  removeStandIns(): void {
    for (const inode of this.#standIns) while (inode.places[0] !== undefined) this.remove(inode, inode.places[0]);
  }

  /** Reads the whole tree at once, because all hard links to a file must be known from the start. */
  #findAll(folder: Inode, byRealNumber = new Map<bigint, Inode>()): void {
    for (const name of fs.readdirSync(this.realPath(folder), 'latin1')) {
      const stats = fs.lstatSync(this.#realPathAt({ folder, name }), { bigint: true });
      const inode = byRealNumber.get(stats.ino) ?? this.#identify(this.#newInode(Number(stats.mode) & S_IFMT), stats);
      if (inode.type !== S_IFDIR) byRealNumber.set(stats.ino, inode);
      this.#attach(inode, { folder, name });
      if (inode.type === S_IFDIR) this.#findAll(inode, byRealNumber);
    }
  }

  #make(place: Place, { mode, uid, gid, target }: NewFile): fs.BigIntStats {
    const path = this.#realPathAt(place);
    const isFolder = (mode & S_IFMT) === S_IFDIR;
    if (target !== undefined) fs.symlinkSync(target, path);
    else if (isFolder) fs.mkdirSync(path, mode & ~S_IFMT);
    else fs.closeSync(fs.openSync(path, 'wx', mode & ~S_IFMT));
    fs.lchownSync(path, uid, gid);
    // Sets the mode again, because changing the owner clears a file's setuid and setgid bits.
    if (!isFolder && (mode & SET_IDS) !== 0) fs.chmodSync(path, mode & ~S_IFMT);
    return fs.lstatSync(path, { bigint: true });
  }

  #takeName(inode: Inode, place: Place, change: () => void): void {
    if (inode.type === S_IFREG || inode.type === S_IFDIR) this.descriptor(inode);
    try {
      change();
      this.#detach(inode, place);
    } finally {
      this.tidy(inode);
    }
  }

  #newInode(type: number): Inode {
    const inode = new Inode(++this.#lastId, type);
    this.#byId.set(inode.id, inode);
    return inode;
  }

  #identify(inode: Inode, stats: fs.BigIntStats): Inode {
    inode.realNumber = stats.ino;
    inode.size = Number(stats.size);
    return inode;
  }

  #attach(inode: Inode, place: Place): void {
    inode.places.push(place);
    (place.folder.children ??= new Map()).set(place.name, inode);
  }

  #detach(inode: Inode, { folder, name }: Place): void {
    const at = inode.places.findIndex((place) => place.folder === folder && place.name === name);
    inode.places.splice(at, 1);
    folder.children?.delete(name);
  }

  #close(inode: Inode): void {
    if (inode.fd !== undefined) fs.closeSync(inode.fd);
    inode.fd = undefined;
  }

  #relativePath(inode: Inode): string {
    if (inode === this.root) return '';
    const [place] = inode.places;
    if (place === undefined) throw new Refusal('ENOENT');
    return `${this.#relativePath(place.folder)}/${place.name}`;
  }

  #realPathAt({ folder, name }: Place): Buffer {
    return this.#real(`${this.#relativePath(folder)}/${name}`);
  }

  /** Returns the real path without a leading "./", so that the longest path that a program may use still fits. */
  #real(relativePath: string): Buffer {
    return Buffer.from((this.#rootPath + relativePath).replace(/^\.\//, ''), 'latin1');
  }
}
