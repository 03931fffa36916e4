import { join } from 'node:path';
import type { ProcessMember, ServiceDefinition } from './options.ts';
import type { Member } from '../services/options.ts';
import { MemberProcess } from './member.ts';
import { type Place, ServiceSystem, type ServiceSystemOptions } from '../services/service-system.ts';

export interface ProcessSystemOptions extends ServiceSystemOptions {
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

  protected server({ name, service, definition }: ProcessPlace, member: ProcessMember): MemberProcess {
    const { clusterId, folder, logFolder, environment } = this.#options;
    return new MemberProcess({
      member,
      service: definition,
      folder,
      run: `${process.pid}-${clusterId}`,
      guard: this.guard,
      environment: environment(service),
      logFile: join(logFolder, `${name}.log`),
      clock: this.clock,
      onEvent: (event) => this.handle(event),
    });
  }
}
