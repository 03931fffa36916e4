// The Docker engine reports neither the waits for a core nor open files. If it runs on this machine, /proc has them.

import type { ContainerProcess, Usage } from '../../systems/members/seen-member.ts';
import { FamilyUsage } from './family-usage.ts';
import { isInContainer } from './proc-files.ts';
import { ProcessOwners } from './process-owners.ts';

/** The processes of one container, from its start to its end. */
export class ContainerProcesses {
  readonly #owners = new ProcessOwners();
  readonly #usage = new FamilyUsage();

  /** Returns no figures if the engine is remote or in a virtual machine, where its process ids mean other processes. */
  read({ id, pid }: ContainerProcess): Usage {
    if (!isInContainer(pid, id)) return {};
    const pids = this.#owners.find(new Map([[id, { root: pid }]])).get(id) ?? [];
    const { threadSeconds, threadWaitSeconds, openFiles } = this.#usage.read(pids) ?? {};
    return { threadSeconds, threadWaitSeconds, openFiles };
  }
}
