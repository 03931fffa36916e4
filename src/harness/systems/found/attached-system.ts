// A system that ran before the harness attached, and is left running.

import { LocalSystem } from '../members/launched-system.ts';
import type { ServerProcess } from '../members/server-process.ts';

export interface AttachedServer extends ServerProcess {
  /** Resumes or restarts the server, and stops watching it. Resolves with an error message if that failed. */
  leave(): Promise<string | undefined>;
}

export abstract class AttachedSystem<Server extends AttachedServer> extends LocalSystem<Server> {
  override async stop(): Promise<void> {
    const problems = await Promise.all([...this.servers.values()].map((member) => member.leave()));
    for (const problem of problems.filter((each) => each !== undefined)) process.stderr.write(`windtunnel: ${problem}\n`);
  }
}
