// Makes a system of the arguments that name a compose project, so that it can be inspected before a scenario exists.

import { compose, composeFileSchema, type ValidComposeFile } from '../../systems/kinds/compose/options.ts';
import type { ComposeInput } from '../inputs.ts';

export type ProjectInput = Pick<ComposeInput, 'files' | 'profiles' | 'without'> & Partial<ComposeInput>;

/** Paths in the result are relative to the current folder. */
export function toComposeSystem({ files, profiles, without, app, service, port }: ProjectInput): ValidComposeFile {
  const options = {
    ...(profiles.length > 0 && { profiles }),
    ...(without.length > 0 && { without }),
    ...(app?.command !== undefined && { app: { ...app, command: app.command } }),
  };
  return composeFileSchema.parse(compose(files, service === undefined || port === undefined ? {} : { [service]: port }, options));
}
