// A cluster that ran before the harness attached. Faults can kill and pause its members.

import { LaunchError } from '../running-system.ts';
import { LocalCluster } from '../members/launched-system.ts';
import type { ServerProcess } from '../members/server-process.ts';

export interface AttachedServer extends ServerProcess {
  /** Resumes or restarts the server and stops watching it. Resolves with the problem, if any. */
  leave(): Promise<string | undefined>;
}

export abstract class AttachedCluster<Server extends AttachedServer> extends LocalCluster<Server> {
  wipe(node: string): Promise<string> {
    return refuse(node);
  }

  waitForRejoin(node: string): Promise<void> {
    return refuse(node);
  }

  inject(node: string): Promise<never> {
    return refuse(node);
  }

  override async stop(): Promise<void> {
    const problems = await Promise.all([...this.processes.values()].map((member) => member.leave()));
    for (const problem of problems.filter((each) => each !== undefined)) process.stderr.write(`windtunnel: ${problem}\n`);
  }
}

function refuse(node: string): Promise<never> {
  return Promise.reject(new LaunchError(`${node} was not started by this run, so it can only be killed and paused`));
}
