// The switch: a bridge with a veth pair (a "cable") to each container of a system, which applies faults to their packets. It runs
// in a container of its own, on the Docker engine's kernel.
// It holds a dead member's network namespace open, and moves the cable to the next one, so the port keeps its rules and
// counters. Rules inside each container would vanish with a crash.

import type { Clock } from '../../../runtime/clock.ts';
import { awaitAll } from '../../../runtime/wait.ts';
import { type AppliedRules, CLIENT, type DirectedRule, type Direction } from '../../links/rule.ts';
import type { Mechanism } from '../namespaces/mechanisms.ts';
import { LaunchError } from '../running-system.ts';
import { type PacketControl, packetControl } from './packet-control.ts';
import type { End } from './packet-ends.ts';
import { MAPPED_PORTS, PACKET_DELAY, PACKET_MECHANISMS, ROUTE_LOOKUP } from './packet-mechanisms.ts';
import { bringUp } from './private-network.ts';
import { BorrowedCable } from './borrowed-cable.ts';
import { Cable, HeldNamespace, ip, LOAD } from './switch-cable.ts';
import { openEntrance } from './switch-entrance.ts';
import { addressFor, ENTRANCE_ADDRESS, type RunningContainer, type SwitchPlan, type Wiring } from './switch-protocol.ts';
import { describeMissing, type MissingMechanism } from './switch-protocol.ts';

const BRIDGE = 'switch';

export class Switch {
  readonly control: PacketControl;
  /** The kernel features of `laterMechanisms` that do not work. */
  readonly missing: readonly MissingMechanism[];
  readonly #cables: ReadonlyMap<string, Cable>;
  readonly #applied = new Map<string, AppliedRules>();
  #running: ReadonlyMap<string, RunningContainer> = new Map();
  #isDelayDue = false;
  #isReleased = false;
  #lastChange: Promise<unknown> = Promise.resolve();

  /** Tests the kernel's features, creates the bridge, and listens for the load's connections. @throws LaunchError */
  static async start(plan: SwitchPlan, clock: Clock): Promise<Switch> {
    const { members, entrances, borrows, seed } = plan;
    const needed = borrows ? [...plan.mechanisms, MAPPED_PORTS.name] : plan.mechanisms;
    const tried = [...needed, ...plan.laterMechanisms, ...(borrows ? [ROUTE_LOOKUP.name] : [])];
    const missing = await findMissing(tried);
    const obstacles = missing.filter(({ name }) => needed.includes(name));
    if (obstacles.length > 0) throw new LaunchError(describeMissing(obstacles));
    const works = ({ name }: Mechanism): boolean => tried.includes(name) && !missing.some((each) => each.name === name);
    const cables = members.map((id, at) =>
      borrows ? new BorrowedCable(id, at + 1, works(ROUTE_LOOKUP)) : new Cable(id, at + 1),
    );
    await ip([
      `link add ${BRIDGE} arp off type bridge mcast_snooping 0`,
      `link add ${LOAD.device} master ${BRIDGE} type veth peer name ${LOAD.ownDevice}`,
      `address add ${ENTRANCE_ADDRESS}/32 dev ${LOAD.ownDevice}`,
      ...[BRIDGE, LOAD.device, LOAD.ownDevice].flatMap(bringUp),
      ...cables.flatMap((cable) => cable.making(BRIDGE)),
    ]);
    const control = await packetControl({ members: cables.map(({ end }) => end), load: LOAD, clock, seed });
    const made = new Switch(cables, control, missing);
    made.#isDelayDue = works(PACKET_DELAY);
    await Promise.all(entrances.map((each) => openEntrance(each, () => made.#running.get(each.member)?.addresses[0]?.address)));
    return made;
  }

  private constructor(cables: readonly Cable[], control: PacketControl, missing: readonly MissingMechanism[]) {
    this.missing = missing;
    this.#cables = new Map(cables.map((cable) => [cable.end.id, cable]));
    this.control = control;
  }

  wire(wiring: Wiring): Promise<void> {
    const { running, others, mapped } = wiring;
    return this.#inTurn(async () => {
      const taken = new Set([...others, ...running.flatMap(({ addresses }) => addresses.map(({ address }) => address))]);
      const places = new Map<End, Pick<End, 'addresses' | 'namespace'>>();
      // A member that is down keeps its addresses until other containers get them, so that the faults on that member stay in
      // effect.
      for (const { end } of this.#cables.values())
        places.set(end, { addresses: end.addresses.filter((address) => !taken.has(address)), namespace: end.namespace });
      places.set(this.control.load, { addresses: [ENTRANCE_ADDRESS, ...(mapped?.clients ?? [])] });
      const plugged: (readonly [Cable, RunningContainer])[] = [];
      for (const container of running) {
        const [cable, namespace] = [this.#cables.get(container.member), HeldNamespace.of(container.pid)];
        if (cable === undefined || namespace === undefined) continue;
        const addresses = container.addresses.map(({ address }) => address);
        places.set(cable.end, { addresses, namespace: await cable.plugInto(namespace) });
        plugged.push([cable, container]);
      }
      // Update the fault rules with the new addresses first, so that no packet from a new address escapes a fault.
      await this.control.move(places);
      const addresses = plugged.flatMap(([{ end }]) => end.addresses);
      await ip([
        ...addresses.map((address) => `route replace ${address} dev ${LOAD.ownDevice} src ${ENTRANCE_ADDRESS}`),
        `neighbour flush dev ${LOAD.ownDevice}`,
      ]);
      await awaitAll(plugged.map(([cable, container]) => cable.route(container, wiring)));
      this.#running = new Map(plugged.map(([, container]) => [container.member, container]));
      await this.#closeOtherWays();
      // Start the delay helpers only when the containers are first connected, before the load. Starting the helpers later would
      // delay a member's restart.
      if (this.#isDelayDue) await this.control.prepareDelay();
      this.#isDelayDue = false;
    });
  }

  apply(name: string, rules: readonly DirectedRule[]): Promise<void> {
    return this.#inTurn(async () => {
      this.#applied.set(name, await this.control.apply(rules));
      await this.#closeOtherWays();
    });
  }

  lift(name: string): Promise<void> {
    return this.#inTurn(async () => {
      await this.#applied.get(name)?.lift();
      this.#applied.delete(name);
      await this.#closeOtherWays();
    });
  }

  /** Gives borrowed containers their own routes back. Later changes are refused. */
  async release(): Promise<void> {
    if (this.#isReleased) return void (await this.#lastChange);
    const borrowed = [...this.#cables.values()].filter((cable) => cable instanceof BorrowedCable);
    const released = this.#inTurn(async () => void (await awaitAll(borrowed.map((cable) => cable.unplug()))));
    this.#isReleased = true;
    await released;
  }

  probe(direction: Direction, messages: number, timeoutMs: number): Promise<readonly number[]> {
    const [sender, receiver] = [this.#running.get(direction.from), this.#running.get(direction.to)];
    const isOfLoad = direction.from === CLIENT || direction.to === CLIENT;
    const address = sender && receiver && addressFor(sender, receiver);
    return isOfLoad || address !== undefined ? this.control.probe(direction, messages, timeoutMs, address) : Promise.resolve([]);
  }

  async #closeOtherWays(): Promise<void> {
    const cables = [...this.#cables.values()];
    const [members, blocked] = [cables.flatMap(({ end }) => end.addresses), this.control.blocked()];
    const towards = (end: End): string[] => blocked.flatMap(({ sender, receiver }) => (receiver === end ? sender.addresses : []));
    await Promise.all(cables.map((cable) => cable.closeOtherWays(members, towards(cable.end))));
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    if (this.#isReleased) return Promise.reject(new LaunchError('the switch has been stopped'));
    const done = this.#lastChange.then(change);
    this.#lastChange = done.catch(() => {});
    return done;
  }
}

/** Tests the named kernel features. */
async function findMissing(names: readonly string[]): Promise<MissingMechanism[]> {
  const tried = [...PACKET_MECHANISMS, MAPPED_PORTS, ROUTE_LOOKUP].filter(({ name }) => names.includes(name));
  const problems = await Promise.all(tried.map((mechanism) => mechanism.probe()));
  return tried.flatMap(({ name, remedy }, at) => {
    const problem = problems[at];
    return problem === undefined ? [] : [{ name, problem, remedy }];
  });
}
