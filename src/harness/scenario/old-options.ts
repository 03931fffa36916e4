// The options `target` and `cluster` of older scenarios, which `system` has replaced.

import { inspect } from 'node:util';

type Options = Readonly<Record<string, unknown>>;

export interface Modern {
  readonly scenario: unknown;
  /** Advice on what to write instead of the old options. Absent if the scenario uses none. */
  readonly advice?: string;
}

/** Replaces `target` and `cluster` with `system`. A mix of old and new fails validation later. */
export function modernised(value: unknown): Modern {
  if (typeof value !== 'object' || value === null || !('target' in value || 'cluster' in value)) return { scenario: value };
  if ('system' in value) return { scenario: value };
  const { target, cluster, ...same } = value as Options;
  const old = ['target', 'cluster'].filter((option) => option in value).join(' and ');
  const system = systemFor(target, (cluster ?? {}) as Options);
  const { kind, ...own } = system;
  const call = `${String(kind)}(${Object.keys(own).length === 0 ? '' : inspect(own, { depth: null, breakLength: Infinity })})`;
  return { scenario: { ...same, system }, advice: `write \`system: ${call}\` instead of ${old}, which is deprecated` };
}

function systemFor(target: unknown, cluster: Options): Options {
  const { kind, ...own } = (target ?? { kind: 'process' }) as Options;
  switch (kind) {
    case 'process':
      return { kind: 'reference', ...cluster };
    case 'docker':
      return { kind: 'reference', ...cluster, containers: own };
    case 'compose':
      return { kind: 'reference', ...cluster, compose: own['project'] ?? true };
    case 'etcd': {
      const { reads: _, ...nodes } = cluster;
      return { kind, ...nodes, ...own };
    }
    default:
      return { ...own, kind };
  }
}

/**
 * Describes a system by `target` and `cluster`, which programs of the first release read in a result's configuration. Returns
 * neither for a kind of system that came later.
 */
export function toOldOptions(system: object): Options {
  const { kind, nodes, reads, links, containers, compose, binary, endpoints, httpEndpoints, protocol } = system as Options;
  const cluster = { nodes, reads, links };
  if (kind === 'external') return { target: { kind, endpoints, httpEndpoints, protocol }, cluster };
  if (kind === 'etcd') return { target: { kind, binary }, cluster };
  if (kind !== 'reference') return {};
  if (containers) return { target: { kind: 'docker', ...(containers as Options) }, cluster };
  if (compose) return { target: { kind: 'compose', project: compose === true ? undefined : compose }, cluster };
  return { target: { kind: 'process' }, cluster };
}
