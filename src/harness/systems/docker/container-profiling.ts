// Gives a container the run's profilers by a mount and by environment variables, so its image stays as it is.

import { release } from 'node:os';
import type { ContainerRuntimeClient } from 'testcontainers';
import type { AttachedProfiler, MemberProfiling, ProfiledProgram } from '../members/member-profiling.ts';
import { engineFiles } from './engine-files.ts';

export interface ProfiledContainer extends Omit<ProfiledProgram, 'mountPath'> {
  readonly member: string;
  readonly image: string;
  /** Called if the engine lacks the image, whose variables must be known. */
  readonly pull: () => Promise<unknown>;
}

const MOUNT_PATH = '/.windtunnel-profiler';

/** Returns undefined if the container cannot be profiled. `bind` has the form 'source:target:mode'. */
export async function attachToContainer(
  profiling: MemberProfiling,
  engine: ContainerRuntimeClient,
  { member, image, pull, variables, memoryBytes }: ProfiledContainer,
): Promise<(Pick<AttachedProfiler, 'variables'> & { readonly bind: string }) | undefined> {
  const { dockerode } = engine.container;
  const skip = (reason: string): undefined => {
    profiling.skip(member, reason);
  };
  // Samples are matched with requests by their time, and another kernel has another clock.
  const isHere = (await dockerode.version()).KernelVersion === release() && (await engineFiles(engine, {}).has(profiling.folder));
  if (!isHere) return skip("the Docker engine does not share this machine's files and clock");
  const inspect = () => dockerode.getImage(image).inspect();
  const facts = await inspect()
    .catch(() => pull().then(inspect))
    .catch(() => undefined);
  if (facts === undefined) return skip(`the image ${image} could not be read`);
  const all = { ...parseVariables(facts.Config.Env), ...variables };
  const attached = profiling.attach(member, { variables: all, memoryBytes, mountPath: MOUNT_PATH });
  if (Object.keys(attached.variables).length === 0) return undefined;
  // With SELinux, `z` lets the container use the folder.
  return { variables: attached.variables, bind: `${attached.folder}:${MOUNT_PATH}:z` };
}

/** Reads the engine's list of 'NAME=VALUE'. */
export function parseVariables(list: readonly string[] | null | undefined): Record<string, string> {
  return Object.fromEntries((list ?? []).map((entry) => [entry.replace(/=.*/s, ''), entry.replace(/^[^=]*=?/, '')]));
}
