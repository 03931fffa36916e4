// Says what an application on the host can reach because this machine cannot isolate it.

import { findMountProblem } from '../../../files/mounts.ts';
import { findNamespaceProblem, hasPrivateNetwork } from './namespace.ts';
import { APP, type ValidHostApp } from './options.ts';
import { CONNECT_TESTS } from './app-seal.ts';

/** Environment variable with the note that was given. The runs of `hunt` and `resilience` inherit it. */
const NOTED = 'WINDTUNNEL_EXPOSURE_NOTED';

/** Gives the note once for a command. It leaves out what the user has chosen to share. */
export function noteExposure(app: ValidHostApp | undefined, onNote: (note: string) => void): void {
  if (app === undefined) return;
  if (app.tests !== undefined && app.command !== undefined && !hasPrivateNetwork(app))
    onNote(`there is no private network, so requests to the port of ${APP} itself are not seen. ${CONNECT_TESTS}`);
  const ofFiles = app.files === 'shared' ? undefined : findMountProblem();
  const ofNetwork = app.network === undefined ? findNamespaceProblem() : undefined;
  if (ofFiles === undefined && ofNetwork === undefined) return;
  const note = [
    `${APP} cannot be fully isolated here: ${ofFiles ?? ofNetwork}`,
    ofFiles && 'It works on a copy of the project, but an absolute path that it computes can still reach your files',
    ofNetwork && "It shares this machine's network and Unix sockets, so it can reach your own servers",
  ]
    .filter(Boolean)
    .join('. ');
  if (process.env[NOTED] !== note) onNote(note);
  process.env[NOTED] = note;
}
