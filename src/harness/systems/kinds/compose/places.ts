// Describes the containers of a compose file, and an application on the host, as the members of a system of services.

import type { CommonDefinition, Member } from '../../services/options.ts';
import { MAIN_PORT, type Place } from '../../services/service-system.ts';
import type { AppPlan } from './app/plan.ts';
import type { ServiceContainer } from './container.ts';
import { healthBudgetMs } from './health.ts';
import type { ServiceOutline } from './outline.ts';
import type { Needs } from './startup.ts';

/** A member or a job whose container has been created. */
export interface Created extends Pick<Place<Member>, 'name' | 'index' | 'host' | 'ports'> {
  readonly outline: ServiceOutline;
  readonly container: ServiceContainer;
  /** `isByCompose`: whether Compose must start the container. */
  readonly start: { readonly needs: Needs; readonly isByCompose: boolean };
}

type ContainerPlace = Place<Member, CommonDefinition> & Created;
export type AppPlace = Place<Member, CommonDefinition> & { readonly outline: ServiceOutline; readonly plan: AppPlan };
export type ComposePlace = ContainerPlace | AppPlace;

/** Default time for a member to become ready, beyond the time that its health check may take. */
const READY_WITHIN_MS = 60_000;
/** The command of an application on the host may compile it first. */
const APP_READY_WITHIN_MS = 120_000;

/** Returns the ports inside a service's containers that the harness must reach, by name. */
export function insidePorts({ ports: [main], settings, isJob }: ServiceOutline): Readonly<Record<string, number>> {
  return isJob ? {} : { ...(main !== undefined && { [MAIN_PORT]: main }), ...settings.ports };
}

export function placeOf(created: Created): ContainerPlace {
  const { name: service, members, settings } = created.outline;
  const facts = created.container.created;
  const { StopSignal: signal, StopTimeout: graceS = 10 } = facts.Config as { StopSignal?: string; StopTimeout?: number };
  const definition: CommonDefinition = {
    count: members.length,
    after: [],
    ready: 'started',
    readyWithin: settings.readyWithin ?? READY_WITHIN_MS + healthBudgetMs(facts),
    stop: { signal: signal === 'SIGINT' || signal === 'SIGQUIT' ? signal : 'SIGTERM', grace: graceS * 1_000 },
    role: settings.role,
  };
  return { ...created, service, definition };
}

export function placeApp(plan: AppPlan): AppPlace {
  const { outline, entrance } = plan;
  const { env, role, ready = 'tcp', readyWithin = APP_READY_WITHIN_MS } = outline.settings;
  const definition: CommonDefinition = {
    count: 1,
    after: [],
    env,
    role,
    ready,
    readyWithin,
    stop: { signal: 'SIGTERM', grace: 10_000 },
  };
  return { name: outline.name, service: outline.name, index: 0, ports: { [MAIN_PORT]: entrance }, definition, outline, plan };
}
