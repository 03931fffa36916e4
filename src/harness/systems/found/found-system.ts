// A system whose members are processes and containers that something else has started.

import { join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../runtime/clock.ts';
import { pausingOf } from '../members/launched-system.ts';
import { memberAt, type RunningSystem } from '../running-system.ts';
import { AttachedSystem } from './attached-system.ts';
import { FoundMember } from './found-member.ts';
import type { FoundPlace } from './found-place.ts';

export interface FoundSystemOptions extends Pick<RunningSystem, 'spans'> {
  /** Working directory of the commands that start members again. */
  readonly folder: string;
  readonly logFolder: string;
  readonly clock: Clock;
}

export class FoundSystem extends AttachedSystem<FoundMember> {
  readonly pausing = pausingOf((member) => this.server(member));
  readonly spans: RunningSystem['spans'];

  /** @param engine the Docker engine; set only if some members are containers */
  constructor(places: readonly FoundPlace[], engine: ContainerRuntimeClient | undefined, options: FoundSystemOptions) {
    const { folder, logFolder, clock, spans } = options;
    super(clock);
    this.spans = spans;
    this.members = places.map(({ name, address }) => memberAt(name, address));
    this.servers = new Map(
      places.flatMap((member) => {
        const { name, control } = member;
        if (control === undefined) return [];
        const logFile = join(logFolder, `${name}.log`);
        return [[name, new FoundMember({ member, control, folder, engine, logFile, clock, onEvent: this.report })] as const];
      }),
    );
  }

  find(): Promise<void> {
    return this.startServers();
  }
}
