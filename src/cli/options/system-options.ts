// Flags that replace the scenario's system.

import { etcd, external, reference, type System } from '../../harness/scenario/scenario.ts';
import { choice, firstGiven, flag, grouped, type Invocation, list, type OptionName, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

const KINDS = ['process', 'docker', 'compose', 'etcd', 'external'] as const;
/** For each value of --target, the flags that are valid only with that value. */
const BELONGS: Readonly<Record<string, readonly OptionName<typeof SYSTEM_OPTIONS>[]>> = {
  external: ['endpoint', 'http-endpoint', 'protocol', 'ca', 'token-file'],
  docker: ['image', 'cpus', 'memory', 'net-admin'],
};

export const SYSTEM_OPTIONS = {
  ...grouped('System', {
    target: {
      short: 't',
      placeholder: 'KIND',
      description:
        "the system under test: 'process' (our nodes), 'docker' (our nodes in containers), 'compose' or 'compose=PROJECT' (our nodes, as docker compose up has started them), 'etcd' or 'etcd=PATH', 'external'",
      defaultText: "the scenario's",
    },
  }),
  ...grouped('With --target docker', {
    image: {
      placeholder: 'NAME',
      description: 'container image of the nodes',
      defaultText: 'built from this checkout',
    },
    cpus: {
      placeholder: 'N',
      description: 'CPU limit for each node container, in cores: 0.5',
      defaultText: 'no limit',
    },
    memory: {
      placeholder: 'SIZE',
      description: "memory limit for each node container: '512MiB'",
      defaultText: 'no limit',
    },
    'net-admin': { description: 'allow the fault drop-packets, whose helper container gets NET_ADMIN' },
  }),
  ...grouped('With --target external', {
    endpoint: {
      multiple: true,
      placeholder: 'HOST:PORT',
      description: 'where an external system serves gRPC; once for each server',
    },
    'http-endpoint': {
      multiple: true,
      placeholder: 'HOST:PORT',
      description: 'where an external system serves HTTP',
    },
    protocol: {
      placeholder: 'windtunnel|etcd',
      description: 'protocol of an external system',
      defaultText: 'windtunnel',
    },
    ca: {
      placeholder: 'FILE',
      description: 'authority (PEM) that signed the certificates of an external system that speaks windtunnel; turns TLS on',
    },
    'token-file': { placeholder: 'FILE', description: 'file with the token for an external system' },
  }),
};

/** Returns undefined if the scenario's own system is to be used. @throws UsageError */
export function systemOf(invocation: Invocation<typeof SYSTEM_OPTIONS>): System | undefined {
  const word = text(invocation, 'target');
  const [kind, detail] = word?.split(/=(.*)/s) ?? [];
  if (kind !== undefined && !KINDS.some((known) => known === kind))
    throw new UsageError(`--target takes one of ${KINDS.join(', ')}, not '${kind}'`);
  for (const [owner, names] of Object.entries(BELONGS)) {
    const stray = owner === kind ? undefined : firstGiven(invocation, names);
    if (stray !== undefined)
      throw new UsageError(`--${stray} requires --target ${owner}${kind === undefined ? '' : `, not ${kind}`}`);
  }
  if (detail !== undefined && kind !== 'etcd' && kind !== 'compose')
    throw new UsageError(`--target ${kind} takes no '=${detail}'; only etcd=PATH and compose=PROJECT take a value`);
  switch (kind) {
    case 'process':
      return reference();
    case 'docker': {
      const [image, cpus, memory] = (['image', 'cpus', 'memory'] as const).map((name) => text(invocation, name));
      const containers = {
        ...(image !== undefined && { image }),
        // A malformed --cpus is not checked here. The scenario's validation reports it.
        ...(cpus !== undefined && { cpus: Number(cpus) }),
        ...(memory !== undefined && { memory }),
        netAdmin: flag(invocation, 'net-admin'),
      };
      return reference({ containers });
    }
    case 'etcd':
      return etcd(detail === undefined ? {} : { binary: detail });
    case 'compose':
      return reference({ compose: detail ?? true });
    case 'external': {
      const [ca, tokenFile] = (['ca', 'token-file'] as const).map((name) => text(invocation, name));
      return external({
        ...(ca !== undefined && { ca }),
        ...(tokenFile !== undefined && { tokenFile }),
        endpoints: list(invocation, 'endpoint'),
        httpEndpoints: list(invocation, 'http-endpoint'),
        ...(invocation.options['protocol'] !== undefined && {
          protocol: choice(invocation, 'protocol', ['windtunnel', 'etcd'], 'windtunnel'),
        }),
      });
    }
    default:
      return undefined;
  }
}
