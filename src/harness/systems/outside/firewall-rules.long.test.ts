// Holds the rules against `isOutside`, with the real nft in a network namespace that leads nowhere.

import { expect, test } from 'vitest';
import { attempt } from '../../../runtime/attempt.ts';
import { runProgram, runProgramSync } from '../../../runtime/program.ts';
import { inNamespaces, tool } from '../namespaces/namespaces.ts';
import { formatEnd } from '../sockets/socket-tables.ts';
import { readAllowedServers } from './allowed-servers.ts';
import { isOutside } from './boundary.ts';
import { LIST_TABLE, parseFirewall, writeFirewall } from './firewall-rules.ts';

const skip = attempt(() => runProgramSync(inNamespaces(['network'], [tool('nft'), 'list', 'ruleset']))) === undefined;
const HOSTS = ['172.30.0.1', '172.30.0.5', '198.51.100.1', '198.51.100.2', '2001:db8:1::5', '2001:db8:2::5'];
const ENDS = HOSTS.flatMap((host) => [53, 443, 4318, 5432].map((port) => ({ host, port })));
const SEND = {
  TCP: 'for (const end of ends) net.connect(end).on("error", () => {}); setImmediate(process.exit)',
  UDP: 'for (const { host, port } of ends) dgram.createSocket("udp" + net.isIP(host)).unref().send("x", port, host, () => {})',
};
const SCRIPT = `"$1" link add wt-a type veth peer name wt-b; "$1" link set wt-a up; "$1" link set wt-b up
"$1" address add 172.30.0.2/16 dev wt-a; "$1" address add 2001:db8:1::2/64 dev wt-a nodad
"$1" route add default dev wt-a; "$1" -6 route add default dev wt-a
"$2" "$3"; "$4" -e "$5"; "$2" -j ${LIST_TABLE}`;

test.skipIf(skip).for([
  ['TCP', ''],
  ['UDP', ''],
  ['TCP', '*:443,198.51.100.2,localhost:5432,[2001:db8:2::5]:4318,/run/a.sock,name.invalid'],
] as const)("the kernel refuses just the %s traffic that is outside, with '%s' allowed", async ([protocol, allowed]) => {
  const subnets = ['172.30.0.0/16', '172.30.0.5', '2001:db8:1::/64'];
  const boundary = { machine: ['172.30.0.1'], ports: [4318], paths: [], subnets, allowed: readAllowedServers(allowed) };
  const program = `const ends = ${JSON.stringify(ENDS)}; ${SEND[protocol]}`;
  const args = [tool('ip'), tool('nft'), writeFirewall(boundary).join('; '), process.execPath, program];
  const listing = await runProgram(inNamespaces(['network'], ['sh', '-ec', SCRIPT, 'sh', ...args]));
  const outside = ENDS.filter((end) => isOutside(boundary, end));
  expect(outside).not.toEqual([]);
  expect(parseFirewall(listing).map(formatEnd).toSorted()).toEqual(outside.map(formatEnd).toSorted());
});
