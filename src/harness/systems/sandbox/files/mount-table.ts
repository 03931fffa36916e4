// Reads the mounts of a process. See proc_pid_mountinfo(5).

import { readFileSync } from 'node:fs';

export interface MountEntry {
  readonly point: string;
  readonly type: string;
  readonly isReadOnly: boolean;
}

/** Returns the topmost mount of each mount point. */
export function readMounts(pid: number | 'self' = 'self'): Map<string, MountEntry> {
  const mounts = new Map<string, MountEntry>();
  const decode = (_: string, octal: string): string => String.fromCodePoint(Number.parseInt(octal, 8));
  for (const line of readFileSync(`/proc/${pid}/mountinfo`, 'utf8').trim().split('\n')) {
    const fields = line.split(' ');
    const point = (fields[4] ?? '').replaceAll(/\\(\d{3})/g, decode);
    mounts.set(point, { point, type: fields[fields.indexOf('-', 6) + 1] ?? '', isReadOnly: /^ro\b/.test(fields[5] ?? '') });
  }
  return mounts;
}

/** Escapes a path as fstab(5) wants it. */
export function encodeMountPath(path: string): string {
  return path.replaceAll(/[ \t\n\\]/g, (character) => `\\${(character.codePointAt(0) ?? 0).toString(8).padStart(3, '0')}`);
}
