import { readlinkSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { PrivateNetwork } from '../network/private-network.ts';
import { withHosts } from './hosts.ts';
import { INSIDE, inNamespaces, isInside } from './namespaces.ts';
import { onLinux } from '../../../runtime/testing/loud-skips.ts';

afterEach(() => void vi.unstubAllEnvs());

test('a variable that names other namespaces does not make a process believe that it is inside', () => {
  vi.stubEnv(INSIDE, 'mnt:[1] net:[2]');
  expect([isInside('mounts'), isInside('network')]).toEqual([false, false]);
});

test.runIf(onLinux('a namespace of mounts'))('mounts of its own give a process no right to change the network', () => {
  vi.stubEnv(INSIDE, readlinkSync('/proc/self/ns/mnt'));
  expect([isInside('mounts'), isInside('network')]).toEqual([true, false]);
});

test('outside the namespaces, no network is made', async () => {
  await expect(PrivateNetwork.open(['a'])).rejects.toThrow(/requires Linux namespaces/);
});

test('results in /dev/shm are not hidden by a new one', () => {
  vi.stubEnv('TMPDIR', '/tmp');
  const script = (...args: string[]) => inNamespaces(['mounts'], args).join(' ');
  expect(script('windtunnel', '--results=results')).toContain('tmpfs');
  expect(script('windtunnel', '--results=/dev/shm/results')).not.toContain('tmpfs');
});

test("a member's name has only its own address, even if the machine knows the name", () => {
  const machine = '# Hosts\n127.0.0.1\tlocalhost DB # mine\n\n192.0.2.7 db\n::1 localhost';
  expect(withHosts(machine, [{ name: 'db', address: '10.77.0.11' }])).toBe('10.77.0.11 db\n127.0.0.1 localhost\n::1 localhost\n');
});
