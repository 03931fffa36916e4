// The Docker engine reports neither the waits for a core nor open files. On cgroup v1 it may lack the disks too. If it runs on this
// machine, /proc has them.

import type { ContainerProcess, Usage } from '../../systems/members/seen-member.ts';
import { FamilyUsage } from './family-usage.ts';
import { isInContainer } from './proc-files.ts';
import { ProcessOwners } from './process-owners.ts';

/** The processes of one container, from its start to its end. */
export class ContainerProcesses {
  readonly #owners = new ProcessOwners();
  readonly #usage = new FamilyUsage();
  #hasOwnDisks: boolean | undefined;

  /** Returns no figures if the engine is remote or in a virtual machine, where its process ids mean other processes. */
  read({ id, pid }: ContainerProcess, ofEngine: Usage): Usage {
    if (!isInContainer(pid, id)) return {};
    const pids = this.#owners.find(new Map([[id, { root: pid }]])).get(id) ?? [];
    const { threadSeconds, threadWaitSeconds, openFiles, diskReadBytes, diskWrittenBytes } = this.#usage.read(pids) ?? {};
    // The two sources count from different instants, so a container keeps the one that it has begun with.
    this.#hasOwnDisks ??= ofEngine.diskWrittenBytes === undefined;
    return { threadSeconds, threadWaitSeconds, openFiles, ...(this.#hasOwnDisks && { diskReadBytes, diskWrittenBytes }) };
  }
}
