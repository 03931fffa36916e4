// Leads a member's names for the engine's machine, such as host.docker.internal, to a relay container. Each member has its own
// relay, so that links can tell whose connections they carry.

import { known } from '../../../../../runtime/assert.ts';
import type { RelayedPort } from '../../../docker/links/host-relay.ts';
import type { LinkContainerPlan } from '../../../docker/links/link-container.ts';
import { linkAlias, redirections } from '../../../docker/links/link-names.ts';
import { networksOf, spareAddresses } from '../linking.ts';
import type { ComposeModel } from '../model.ts';
import type { ServiceOutline } from '../outline.ts';
import { networkOwner } from '../publishing.ts';
import { listExtraHosts } from './host-uses.ts';
import type { PortPlan } from './port-plan.ts';

export interface RelayPlan {
  readonly member: string;
  readonly container: LinkContainerPlan;
  readonly ports: readonly RelayedPort[];
}

export interface RelayOptions extends PortPlan {
  readonly project: string;
  readonly outline: readonly ServiceOutline[];
  /** The members that have link containers. */
  readonly linked: readonly string[];
  /** See `leadToLinks`. */
  readonly targets?: ReadonlyMap<string, readonly string[]> | undefined;
  /** The ports that lead to the real machine, unless they have moved. */
  readonly machinePorts: readonly number[];
}

/** Changes `model`, in which each member has a service of its own. Returns the relays to start. */
export function leadToRelays(model: ComposeModel, options: RelayOptions): RelayPlan[] {
  const { project, outline, linked, targets, moved, relayed, machinePorts } = options;
  const callers = outline.flatMap(({ name, members }) => (relayed.has(name) ? members.map((member) => ({ name, member })) : []));
  const firstMember = (service: string): string => outline.find(({ name }) => name === service)?.members[0] ?? service;
  return callers.map(({ name, member }, at) => {
    const service = known(model.services?.[member], `the model has ${member}`);
    const names = relayed.get(name) ?? [];
    const { replaced = [], kept = [] } = Object.groupBy(listExtraHosts(service), ([host]) =>
      names.includes(host) ? 'replaced' : 'kept',
    );
    const relay = `${member}.host`;
    service.extra_hosts = kept.map((entry) => entry.join(':'));
    // An entry of extra_hosts wins over a service of the same name, so the relay must win over that service's links.
    const links = (service.external_links ?? []).filter((link) => !names.includes(link.replace(/.*:/, '')));
    service.external_links = [...links, ...names.flatMap((host) => redirections(host, relay))];

    const toMembers = moved.map(({ service: owner, published, protocol, target }) => {
      const to = firstMember(owner);
      const reachable = targets === undefined ? linked : (targets.get(member) ?? []);
      const host = to !== member && reachable.includes(to) && linked.includes(member) ? linkAlias(to) : to;
      return { port: Number(published), protocol, upstream: { host, port: target } };
    });
    const machine = replaced.length > 0 ? 'machine.windtunnel' : known(names[0], 'the machine has a name');
    const toMachine = machinePorts
      .flatMap((port) => ['tcp', 'udp'].map((protocol) => ({ port, protocol, upstream: { host: machine, port } })))
      .filter(({ port, protocol }) => !toMembers.some((each) => each.port === port && each.protocol === protocol));
    const reached = [service, ...moved.map((port) => networkOwner(model, firstMember(port.service)))];
    const networks = [...new Set(reached.filter(({ network_mode: mode }) => mode === undefined).flatMap(networksOf))].map(
      (key) => ({
        name: `${project}_${key}`,
        aliases: [linkAlias(relay)],
        address: spareAddresses(model, key, linked.length + callers.length)[linked.length + at],
      }),
    );
    const hostConfig = { ExtraHosts: replaced.slice(0, 1).map(([, address]) => `${machine}:${address}`) };
    return {
      member,
      container: { name: `${project}-${relay}`, networks, ports: [], hostConfig },
      ports: [...toMembers, ...toMachine],
    };
  });
}
