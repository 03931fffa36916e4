import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';

/** Like `realpath`, but the end of the path may be missing. */
export function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));
}

/**
 * Returns the relative path by which the module `file` reaches `target`. Neither has to exist. Node resolves such a path from the
 * module's real folder, which differs from the named one behind a symbolic link, such as /tmp on macOS.
 */
export function pathFromModule(file: string, target: string): string {
  return relative(realPath(dirname(file)), join(realPath(dirname(target)), basename(target)));
}
