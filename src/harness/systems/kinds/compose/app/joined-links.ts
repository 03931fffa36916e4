// Presents the links of the containers and those of the application on the host as one network.

import type { Clock } from '../../../../../runtime/clock.ts';
import { sum } from '../../../../../runtime/sum.ts';
import type { Direction } from '../../../../links/rule.ts';
import type { ContainerLinks } from '../../../docker/links/container-links.ts';
import { mergeCalls, mergeCounters } from '../../../docker/links/merged-readings.ts';
import type { CallWitness, NetworkControl } from '../../../parts.ts';
import type { AppNetwork } from './app-network.ts';
import { APP } from './options.ts';

export function joinLinks(containers: ContainerLinks | undefined, app: AppNetwork, clock: Clock): NetworkControl & CallWitness {
  const all = [containers, ...app.carriers].filter((carrier) => carrier !== undefined);
  const findCarrier = (direction: Direction): NetworkControl | undefined =>
    direction.from === APP || direction.to === APP ? app.findCarrier(direction) : containers;
  const split = <Some extends Direction>(directions: readonly Some[]): (readonly [NetworkControl, Some[]])[] =>
    [...Map.groupBy(directions, findCarrier)].flatMap(([carrier, own]) => (carrier ? [[carrier, own] as const] : []));
  return {
    async apply(rules) {
      const applied = await Promise.all(split(rules).map(([carrier, own]) => carrier.apply(own)));
      return { lift: async () => void (await Promise.all(applied.map((each) => each.lift()))) };
    },
    reset: async (directions) => sum(await Promise.all(split(directions).map(([carrier, own]) => carrier.reset(own)))),
    counters: async () => mergeCounters(await Promise.all(all.map((carrier) => carrier.counters()))),
    calls: async () => mergeCalls(clock.now(), await Promise.all(all.map((carrier) => carrier.calls()))),
    probe: async (direction, messages, timeoutMs) => findCarrier(direction)?.probe(direction, messages, timeoutMs) ?? [],
    joins(direction) {
      const carrier = findCarrier(direction);
      return carrier !== undefined && (carrier.joins?.(direction) ?? true);
    },
  };
}
