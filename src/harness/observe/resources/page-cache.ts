// Drops a process's files from the page cache. The next write to such a file gets a folio of its own size, so that the kernel's
// count of written bytes is that of the device again.

import { closeSync, constants, openSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { listWrittenFiles } from './proc-files.ts';

const POSIX_FADV_DONTNEED = 4;

type Advise = (file: number, offset: bigint, length: bigint, advice: number) => unknown;

let advise: Advise | undefined;

/** Affects only the files that are open for writing. Dirty and mapped pages stay, and the kernel begins to write the dirty ones. */
export function dropCachedFiles(pid: number): void {
  for (const { path } of listWrittenFiles(pid)) {
    const file = attempt(() => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
    if (file === undefined) continue;
    advise ??= attempt(loadAdvise) ?? (() => {});
    advise(file, 0n, 0n, POSIX_FADV_DONTNEED);
    closeSync(file);
  }
}

/** `node:fs` has no posix_fadvise. Node warns that its FFI is experimental, which users can do nothing about. */
function loadAdvise(): Advise {
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = () => {};
  try {
    const definitions = { posix_fadvise: { arguments: ['i32', 'i64', 'i64', 'i32'], return: 'i32' } } as const;
    return process.getBuiltinModule('node:ffi').dlopen(null, definitions).functions.posix_fadvise;
  } finally {
    process.emitWarning = emitWarning;
  }
}
