import { join } from 'node:path';
import type { ProcessMember, ServiceDefinition } from './options.ts';
import type { Member } from '../services/options.ts';
import type { LocalSystemOptions } from '../members/launched-system.ts';
import { MemberProcess } from './member.ts';
import { type Place, ServiceSystem } from '../services/service-system.ts';

export interface ProcessSystemOptions extends LocalSystemOptions {
  /** Base folder for the scenario's relative paths. */
  readonly folder: string;
  /** By service. */
  readonly environment: (service: string) => Readonly<Record<string, string>>;
}

export interface ProcessPlace extends Place<ProcessMember, ServiceDefinition> {
  readonly data: string;
}

export class ProcessSystem extends ServiceSystem<ProcessMember, ProcessPlace, MemberProcess> {
  readonly #options: ProcessSystemOptions;

  constructor(options: ProcessSystemOptions, places: readonly ProcessPlace[]) {
    super(options, places);
    this.#options = options;
  }

  protected memberOf({ data }: ProcessPlace, common: Member): ProcessMember {
    return { ...common, data };
  }

  protected portOf({ ports }: ProcessPlace, port: string): number {
    return ports[port] as number;
  }

  protected peerAddress({ ports }: ProcessPlace, port: string): string {
    return `127.0.0.1:${ports[port]}`;
  }

  protected makeServer({ name, service, definition }: ProcessPlace, member: ProcessMember): MemberProcess {
    const { systemId, folder, logFolder, environment } = this.#options;
    return new MemberProcess({
      member,
      service: definition,
      folder,
      run: `${process.pid}-${systemId}`,
      guard: this.guard,
      environment: environment(service),
      logFile: join(logFolder, `${name}.log`),
      clock: this.clock,
      onEvent: this.report,
    });
  }
}
