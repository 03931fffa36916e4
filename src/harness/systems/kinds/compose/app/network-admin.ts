// Runs programs that change the private network of an application. An ordinary user loses the right to that on entering the
// network, so the process that has created it runs them.

import type { Duplex } from 'node:stream';
import { ProgramError, runProgram } from '../../../../../runtime/program.ts';
import { RemoteNetwork } from '../../../../links/remote-links.ts';
import { serveRequests } from '../../../../links/serve-links.ts';

interface AdminCommands {
  readonly run: { readonly ask: { readonly args: readonly string[] }; readonly answer: string };
}

export function serveAdmin(channel: Duplex): Promise<void> {
  const shorten = (error: unknown): never => {
    throw error instanceof ProgramError ? new Error(error.reason) : error;
  };
  return serveRequests<AdminCommands>(({ args }) => runProgram(args).catch(shorten), channel, channel);
}

export class NetworkAdmin extends RemoteNetwork<AdminCommands> {
  /** @throws LinkError if the program fails */
  run(args: readonly string[]): Promise<string> {
    return this.ask('run', { args });
  }
}
