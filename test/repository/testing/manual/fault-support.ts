// Which system can have which fault. Each cell is what validation answers for an example.

import { faultKinds } from '../../../../src/harness/faults/kinds/registry.ts';
import {
  compose,
  containers,
  etcd,
  external,
  kubernetes,
  processes,
  reference,
} from '../../../../src/harness/scenario/scenario.ts';
import { impossibleOn } from '../../../../src/harness/scenario/system-consistency.ts';
import { systemKinds, systemSchema } from '../../../../src/harness/systems/registry.ts';
import { blocks, code, groupedTable, linkTo } from './markdown.ts';

interface Column {
  /** As a scenario writes it. */
  readonly call: string;
  readonly system: { readonly kind: string };
  /** The same system with an option that allows more faults, by that option. */
  readonly more?: Readonly<Record<string, object>>;
}

const running = { services: { api: ['127.0.0.1:80'] } };
const pods = { services: { api: { labels: { app: 'api' } } } };

const USERS: readonly Column[] = [
  {
    call: 'processes()',
    system: processes({ api: { command: ['api'] } }),
    more: { network: processes({ api: { command: ['api'] } }, { network: 'private' }) },
  },
  { call: 'containers()', system: containers({ api: { image: 'api', port: 80 } }) },
  { call: 'compose()', system: compose('compose.yml', { api: 80 }) },
  {
    call: 'external()',
    system: external(running),
    more: {
      processes: external({ ...running, processes: { api: 4711 } }),
      containers: external({ ...running, containers: { api: 'shop-api-1' } }),
    },
  },
  { call: 'kubernetes()', system: kubernetes(pods), more: { chaosMesh: kubernetes({ ...pods, chaosMesh: true }) } },
];

const OURS: readonly Column[] = [
  { call: 'reference()', system: reference() },
  {
    call: 'reference({ containers: {} })',
    system: reference({ containers: {} }),
    more: { netAdmin: reference({ containers: { netAdmin: true } }) },
  },
  { call: 'reference({ compose: true })', system: reference({ compose: true }) },
  { call: 'etcd()', system: etcd() },
];

export function faultSupport(): string {
  const shown = new Set([...USERS, ...OURS].map(({ system }) => system.kind));
  // A kind that builds on another one has the faults of that one.
  const others = systemKinds.all().filter((kind) => !shown.has(kind.kind) && !('made' in kind));
  const added = others.map(({ kind }): Column => {
    if (systemSchema.safeParse({ kind }).success) return { call: `${kind}()`, system: { kind } };
    throw new Error(`the system ${kind} has required options: give it an example in ${import.meta.filename}`);
  });
  return blocks('Your system:', tableOf([...USERS, ...added]), "Windtunnel's reference cluster, and etcd:", tableOf(OURS));
}

function tableOf(columns: readonly Column[]): string {
  // Each system is parsed once, because parsing an external one reads the machine's sockets.
  const cells = columns.map(({ system, more = {} }) => {
    const plain = systemSchema.parse(system);
    const variants = Object.entries(more).map(([option, input]) => [option, systemSchema.parse(input)] as const);
    return (kind: string): string => {
      if (impossibleOn(plain, kind) === undefined) return 'yes';
      const options = variants.flatMap(([option, variant]) => (impossibleOn(variant, kind) === undefined ? [code(option)] : []));
      return options.length === 0 ? 'no' : `with ${options.join(' or ')}`;
    };
  });
  return groupedTable(
    ['fault', ...columns.map(({ call }) => code(call))],
    faultKinds.all().map(({ kind }) => [linkTo(kind), ...cells.map((cell) => cell(kind))]),
  );
}
