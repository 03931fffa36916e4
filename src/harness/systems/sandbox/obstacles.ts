// Recognises in a program's output that the sandbox was in its way, and names the way out.

import { statSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import type { Policy } from './policy.ts';

export interface Obstacle {
  /** A clause that describes the obstacle, and can follow the program's name. */
  readonly cause: string;
  /** A sentence without a full stop. */
  readonly remedy: string;
  /** Whether a copy of the project may help, in place of its overlay. */
  readonly yieldsToCopy?: boolean;
}

/** The errors of an overlay at the renaming of a folder, and at a write to a file of another user or group. */
const OVERLAY_ERROR = /\bEXDEV\b|cross-device link|\bEOVERFLOW\b|too large for defined data type/i;
const READ_ONLY_ERROR = /\bEROFS\b|read-only file system/i;
/** The errors of programs that need other users than the only one of a user namespace. */
const USER_ERROR = /\bsudo: |snap-confine|newuidmap|Bad owner/;
const DISPLAY_ERROR = /cannot open display|Missing X server|unable to open X display/i;
const CONNECTION_ERROR = /connect|refused|socket|dial unix|daemon/i;
const PATH = /\/[^\s'"`:;,()[\]]+/g;

export interface ObstacleContext {
  readonly policy: Policy;
  readonly isUserNamespace: boolean;
  readonly hidesSocket: (path: string) => boolean;
}

export function findObstacle(line: string, { policy, isUserNamespace, hidesSocket }: ObstacleContext): Obstacle | undefined {
  const socket = findSockets(line).find(hidesSocket);
  if (socket !== undefined) return describeBlocked(socket);
  const [overlayError] = OVERLAY_ERROR.exec(line) ?? [];
  if (overlayError !== undefined)
    return {
      cause: `reports '${overlayError}', which the mounts of the sandbox can cause`,
      remedy: `To let it work on your own files, use ${policy.sharedFiles}`,
      yieldsToCopy: true,
    };
  const [readOnlyError] = READ_ONLY_ERROR.exec(line) ?? [];
  if (readOnlyError !== undefined)
    return {
      cause: `reports '${readOnlyError}', and the sandbox has some files read-only`,
      remedy: 'To let it change a file or folder of yours, give that path to --allow-outside',
    };
  if (isUserNamespace && USER_ERROR.test(line))
    return {
      cause: 'needs the rights or the files of another user, and the sandbox has only your own',
      remedy: `To run it without the sandbox, use ${policy.wayOut}`,
    };
  return undefined;
}

/** Returns a line for each obstacle, or ''. @param subject such as 'The build' */
export function explainObstacles(subject: string, obstacles: readonly Obstacle[]): string {
  return obstacles.map(({ cause, remedy }) => `${subject} ${cause}. ${remedy}.`).join('\n');
}

/** @param address of a TCP server or a Unix socket */
export function describeBlocked(address: string): Obstacle {
  return {
    cause: `tried to reach ${address}, which the sandbox blocks, because the run has not started that server`,
    remedy: `If it may use that server, add --allow-outside ${address}`,
  };
}

/** Returns the Unix sockets of this machine that an error names. */
function findSockets(line: string): string[] {
  const display = /^:(\d+)/.exec(process.env['DISPLAY'] ?? '')?.[1];
  const named = CONNECTION_ERROR.test(line) ? (line.match(PATH) ?? []) : [];
  const paths = display !== undefined && DISPLAY_ERROR.test(line) ? [`/tmp/.X11-unix/X${display}`] : named;
  // A path may be part of a URL, or end a sentence.
  const trimmed = paths.map((path) => path.replace(/^\/+/, '/').replace(/[.?!]+$/, ''));
  return trimmed.filter((path) => attempt(() => statSync(path).isSocket()) === true);
}
