// Users of this machine, for programs that refuse to run as root.

import { readFileSync } from 'node:fs';
import { LaunchError } from '../running-system.ts';

export interface SystemUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/**
 * The user to run a program as. Undefined unless this process is root: only root can switch users.
 * @throws LaunchError if there is no such user
 */
export function userFor(name: string | undefined): SystemUser | undefined {
  if (name === undefined || process.getuid?.() !== 0) return undefined;
  for (const line of readFileSync('/etc/passwd', 'utf8').split('\n')) {
    const [found, , uid, gid, , home = '/'] = line.split(':');
    if (found === name) return { name, uid: Number(uid), gid: Number(gid), home };
  }
  throw new LaunchError(`there is no user '${name}' in /etc/passwd: create one (useradd --system ${name}), or name another`);
}
