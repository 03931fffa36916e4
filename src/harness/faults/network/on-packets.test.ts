import { expect, test } from 'vitest';
import { PACKET_MECHANISMS } from '../../systems/network/packet-mechanisms.ts';
import { defineFault } from '../fault-kind.ts';
import { faultTemplate } from '../fault-options.ts';
import { isNetworkFault } from './network-fault.ts';
import { packetFaultsOf, packetMechanismsOf } from './on-packets.ts';
import { faultKinds, isBuiltIn } from '../kinds/registry.ts';

test.each([
  [{ kind: 'partition', mode: 'hold' }, ['partitions of packets']],
  [{ kind: 'partition', mode: 'cut' }, ['partitions of packets', 'refused connections', 'resets of connections']],
  [{ kind: 'hold' }, ['partitions of packets']],
  [{ kind: 'reset' }, ['resets of connections']],
  [{ kind: 'slow-close' }, ['resets of connections', 'delay of packets']],
  [{ kind: 'latency' }, ['delay of packets']],
  [{ kind: 'bandwidth' }, ['bandwidth of packets']],
  [{ kind: 'loss' }, ['loss of packets']],
  [{ kind: 'drop-packets' }, []],
  [{ kind: 'delay-packets' }, []],
  [{ kind: 'crash' }, []],
])('%o needs the kernel features %j', (fault, names) => {
  expect(packetMechanismsOf(fault).map(({ name }) => name)).toEqual(names);
});

test('every built-in fault on the network says how it acts on packets, or that it needs links', () => {
  const onNetwork = faultKinds.all().filter(({ kind, needs }) => isBuiltIn(kind) && needs.includes('network'));
  expect(onNetwork.filter((kind) => isNetworkFault(kind) === kind.needs.includes('proxies'))).toEqual([]);
});

test("a scenario's own fault on the network needs all kernel features", () => {
  const begin = async () => ({ proof: () => [] });
  faultKinds.register({ own: defineFault({ kind: 'own', summary: '', provenBy: '', needs: ['network'], begin }) }, 'own.ts');
  expect(packetMechanismsOf({ kind: 'own' })).toEqual(PACKET_MECHANISMS);
});

test('on packets, loss refuses any retransmit time but the default', () => {
  const loss = { kind: 'loss', target: 'n1', probability: 0.1 };
  const problems = packetFaultsOf([faultTemplate.parse(loss)], [faultTemplate.parse({ ...loss, retransmit: '1s' })])?.problems;
  expect(problems).toEqual([expect.stringMatching(/^nemesis\.mix\[0\]\.retransmit cannot be 1/)]);
});

test.each([
  [{ kind: 'drop-packets', target: 'n1' }, { probability: 1 }],
  [
    { kind: 'delay-packets', target: 'n1', delay: '20ms' },
    { delay: 20, jitter: 0 },
  ],
])('the alias %o keeps its name and its defaults', (written, options) => {
  expect(faultTemplate.parse(written)).toEqual({ ...written, ...options, weight: 1 });
});
