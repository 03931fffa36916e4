// Adds the run's profilers to the members in a compose model.

import { attachToContainer } from '../../docker/container-profiling.ts';
import { escaped, unescaped } from '../../docker/mount-parts.ts';
import type { MemberProfiling } from '../../members/member-profiling.ts';
import { isStorePort } from '../../store-ports.ts';
import type { ComposeModel, ModelService } from './model.ts';
import { longRunning, type ServiceOutline } from './outline.ts';
import type { ComposeProject } from './project.ts';

type LimitedService = ModelService & {
  mem_limit?: string | number;
  deploy?: { resources?: { limits?: { memory?: string | number } } };
};

/** Rewrites `model` in place, after `arrange`. Jobs, databases and brokers stay as they are. */
export async function addProfilers(
  model: ComposeModel,
  outline: readonly ServiceOutline[],
  project: ComposeProject,
  profiling: MemberProfiling,
): Promise<void> {
  const applications = longRunning(outline).filter(({ ports: [main] }) => main === undefined || !isStorePort(main));
  for (const member of applications.flatMap(({ members }) => members)) {
    const service = model.services?.[member];
    if (service?.image === undefined) continue;
    // A variable without a value removes that of the image.
    const given = Object.entries((service.environment ?? {}) as Record<string, string | number | null>);
    const attached = await attachToContainer(profiling, project.engine, {
      member,
      image: service.image,
      variables: Object.fromEntries(given.map(([name, value]) => [name, unescaped(String(value ?? ''))])),
      memoryBytes: readMemoryLimit(service),
      pull: async () => service.pull_policy !== 'never' && project.write(model).then(() => project.run('pull', '--', member)),
    });
    if (attached === undefined) continue;
    const added = Object.entries(attached.variables).map(([name, value]) => [name, escaped(value)] as const);
    service.environment = { ...service.environment, ...Object.fromEntries(added) };
    service.volumes = [...(service.volumes ?? []), escaped(attached.bind)];
  }
}

/** Compose v2 prints bytes, and v1 the user's own text, such as '512m'. */
function readMemoryLimit({ mem_limit: limit, deploy }: LimitedService): number | undefined {
  const [, amount, unit = 'b'] = /^([\d.]+)\s*([kmg])?/i.exec(String(deploy?.resources?.limits?.memory ?? limit)) ?? [];
  return Number(amount) * 1_024 ** 'bkmg'.indexOf(unit.toLowerCase()) || undefined;
}
