// The addresses of a private network. They are the same in every run.
//
// The load and the harness share one namespace, but a fault that cuts off the load must not cut off the harness. So each member
// has a second, direct address, which only the harness uses. Packets to it come from `HARNESS_ADDRESS`, and are rewritten in
// transit, so the member sees only its normal address.

export const LOAD_ADDRESS = '10.77.0.1';
/** Source address of `ready`, `role` and scrapes. Members also send their spans to it. */
export const HARNESS_ADDRESS = '10.77.1.1';
const FIRST_MEMBER = 11;
export const MAX_MEMBERS = 200;

/** Returns a member's IP address. @param index position of the member among all members of the system */
export function addressAt(index: number): string {
  return `10.77.0.${FIRST_MEMBER + index}`;
}

export function directAddressAt(index: number): string {
  return `10.77.1.${FIRST_MEMBER + index}`;
}

/** Returns a locally administered MAC address. A member's direct address has the same MAC address as its normal address. */
export function macOf(address: string): string {
  return `02:00:0a:4d:00:${Number(address.split('.')[3]).toString(16).padStart(2, '0')}`;
}

/**
 * nftables rules that translate a member's direct address (the one that only the harness uses) into its normal address, and back.
 * The rules use NAT, because newer kernels let only the machine's root edit packets. The load's connections are not tracked.
 */
export const DIRECT_RULES = `table ip direct {
  chain out {
    type filter hook output priority -300
    ip saddr != ${HARNESS_ADDRESS} notrack
  }
  chain in {
    type filter hook prerouting priority -300
    ip daddr != ${HARNESS_ADDRESS} notrack
  }
  chain translate {
    type nat hook output priority -100
    ip daddr 10.77.1.${FIRST_MEMBER}-10.77.1.254 dnat to ip daddr & 255.255.254.255
  }
}`;
