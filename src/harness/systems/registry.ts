// The registry of system kinds. To add one, list it here: lists, messages and documents are derived from this list.

import { assert } from '../../runtime/assert.ts';
import { Kinds, problemsOf, ScenarioError } from '../options/options.ts';
import type { ComposeFiles } from './kinds/compose/options.ts';
import type { Containers } from './kinds/containers/options.ts';
import type { External } from './kinds/external/options.ts';
import type { Kubernetes } from './kinds/kubernetes/options.ts';
import type { MadeContext, MadeKind } from './made-system.ts';
import type { Processes } from './kinds/processes/options.ts';
import type { SystemData, SystemFacts, SystemKind } from './system-kind.ts';
import { composeFileKind } from './kinds/compose/compose.ts';
import { containersKind } from './kinds/containers/containers.ts';
import { type Etcd, etcdKind } from './kinds/etcd/etcd.ts';
import { externalKind } from './kinds/external/external.ts';
import { kubernetesKind } from './kinds/kubernetes/kubernetes.ts';
import { processesKind } from './kinds/processes/processes.ts';
import { procfile } from './kinds/processes/procfile.ts';
import { type Reference, referenceKind, spansOfNodes } from './kinds/reference/reference.ts';

/** A system whose kind builds on another kind, such as one that the scenario file exports. */
interface Made {
  readonly kind: string;
  readonly [option: string]: unknown;
}

export type System = Processes | Containers | ComposeFiles | External | Kubernetes | Reference | Etcd | Made;

export const systemKinds = new Kinds<SystemKind | MadeKind>('system', [
  processesKind,
  containersKind,
  composeFileKind,
  procfile,
  externalKind(spansOfNodes),
  kubernetesKind,
  referenceKind,
  etcdKind,
] as readonly unknown[] as readonly SystemKind[]);

/** Validates a system. If its kind builds on another kind, pass the result to `resolved`. */
export const systemSchema = systemKinds
  .schema('kind', ({ schema }) => schema, 'a system such as reference({ nodes: 3 })')
  .transform((system) => system as unknown as SystemData);

/** Follows kinds that build on others, and reads the system's files. @throws ScenarioError */
export function resolved(system: SystemData, origin: string, context: MadeContext): SystemData {
  const kind = systemKinds.named(system.kind);
  if (!('made' in kind)) return kind.read?.(system, context, origin) ?? system;
  const parsed = systemSchema.safeParse(kind.made(system, context), { reportInput: true });
  if (!parsed.success) throw new ScenarioError(problemsOf(parsed.error, `${origin}: system (${kind.kind})`));
  return resolved(parsed.data, origin, context);
}

/** Returns the descriptor of a system's kind. @param system returned by `resolved` */
export function systemKind(system: SystemData): SystemKind {
  const kind = systemKinds.named(system.kind);
  assert(!('made' in kind), `${system.kind} has been resolved`);
  return kind;
}

export function factsOf(system: SystemData): SystemFacts {
  return systemKind(system).facts(system);
}
