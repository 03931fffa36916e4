// Says what an application on the host can reach because this machine cannot isolate it.

import { noteGaps, predictGaps } from '../../../sandbox/machine-support.ts';
import { APP_POLICY } from '../../../sandbox/policy.ts';
import { CONNECT_TESTS, hasPrivateNetwork } from './app-seal.ts';
import { APP, type ValidHostApp } from './options.ts';

/** Gives the note once for a command. It leaves out what the user has chosen to share. */
export function noteExposure(app: ValidHostApp | undefined, onNote: (note: string) => void): void {
  if (app === undefined) return;
  if (app.tests !== undefined && app.command !== undefined && !hasPrivateNetwork(app))
    onNote(`there is no private network, so requests to the port of ${APP} itself are not seen. ${CONNECT_TESTS}`);
  noteGaps(predictGaps({ policy: APP_POLICY, files: app.files, sharesNetwork: app.network === 'shared' }), onNote);
}
