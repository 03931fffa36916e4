import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../runtime/random.ts';
import { freePorts, releasePorts, reservePort } from './free-ports.ts';
import { launchOnFreePorts, LocalSystem } from './launched-system.ts';

class EmptySystem extends LocalSystem {}

/** Asks another process to reserve the ports, and returns those that it got. */
async function reservedByAnotherRun(ports) {
  const program = `
    import { reservePort } from ${JSON.stringify(new URL('free-ports.ts', import.meta.url))};
    const got = [];
    for (const port of ${JSON.stringify(ports)}) if (await reservePort(port)) got.push(port);
    console.log(JSON.stringify(got));`;
  return JSON.parse((await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program])).stdout);
}

// A test that runs at the same time may choose a released port, so these tests expect only that some are available.
describe.runIf(process.platform === 'linux')('the ports of a system', () => {
  test('are reserved from before its start until it stops, although nothing listens on them', async () => {
    let ports;
    const system = await launchOnFreePorts(5, new Random(freshSeed()), async (chosen) => {
      ports = chosen;
      expect(await reservedByAnotherRun(ports)).toEqual([]);
      return new EmptySystem(systemClock);
    });
    expect(await reservedByAnotherRun(ports)).toEqual([]);
    await system.stop();
    expect(await reservedByAnotherRun(ports)).not.toEqual([]);
    // The other process has ended without releasing them.
    expect(await reservedByAnotherRun(ports)).not.toEqual([]);
  });

  test('are released if it does not start', async () => {
    let ports;
    const launch = launchOnFreePorts(5, new Random(freshSeed()), (chosen) => {
      ports = chosen;
      return Promise.reject(new Error('no such program'));
    });
    await expect(launch).rejects.toThrow('no such program');
    expect(await reservedByAnotherRun(ports)).not.toEqual([]);
  });

  test('differ from those of another system with the same seed', async () => {
    const ports = [...(await freePorts(5, new Random(1))), ...(await freePorts(5, new Random(1)))];
    releasePorts(ports);
    expect(new Set(ports).size).toBe(10);
  });
});

test('a port on which another program listens cannot be reserved', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  expect(await reservePort(server.address().port)).toBe(false);
});
