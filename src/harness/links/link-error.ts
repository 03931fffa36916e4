import { ExpectedError } from '../../runtime/exit-code.ts';

/** A command to the links (the user-space proxies between members) failed. The message says why. */
export class LinkError extends ExpectedError {
  override readonly name = 'LinkError';
}
