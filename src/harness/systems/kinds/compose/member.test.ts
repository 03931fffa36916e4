// The life cycle of a member, with a fake container in place of the Docker engine.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import type { ProcessEnd } from '../../members/process-handle.ts';
import type { SystemEvent } from '../../running-system.ts';
import { type ComposeMemberOptions, ComposeServiceMember } from './member.ts';

function fakeMember({ isReady = true, restart = 'no', readyWithin = 60_000, portsFrom = isReady ? undefined : 'ports' }) {
  const folder = makeTemporaryFolder('test');
  const [events, notes]: [SystemEvent[], string[]] = [[], []];
  let exit = (_end: ProcessEnd): void => {};
  let isKilled = false;
  const run = async () => {
    const [stdout, stderr, ended] = [new PassThrough(), new PassThrough(), Promise.withResolvers<ProcessEnd>()];
    isKilled = false;
    exit = (end) => {
      stdout.end();
      stderr.end();
      ended.resolve(end);
    };
    const kill = (signal: string): void => {
      isKilled = true;
      exit({ code: null, signal });
    };
    return { stdout, stderr, ended: ended.promise, kill };
  };
  const member = new ComposeServiceMember({
    member: { name: 'db', endpoint: '' },
    service: { readyWithin, stop: { signal: 'SIGTERM', grace: 1_000 } },
    outline: { ports: [], portsFrom, settings: { ready: () => isReady } },
    isFront: false,
    container: {
      created: { Config: {}, HostConfig: { RestartPolicy: { Name: restart } } },
      hasRestartPolicy: restart !== 'no',
      run,
      endOf: async (end: ProcessEnd) => end,
      restarted: async (signal: AbortSignal) => (restart === 'no' || isKilled || signal.aborted ? undefined : run()),
    },
    stopping: new AbortController().signal,
    logFile: join(folder, 'db.log'),
    clock: systemClock,
    onEvent: (event: SystemEvent) => events.push(event),
    onNote: (note: string) => notes.push(note),
  } as unknown as ComposeMemberOptions);
  onTestFinished(async () => {
    await member.kill();
    await member.closeLog();
    rmSync(folder, { recursive: true });
  });
  return { member, events, notes, exit: (code: number) => exit({ code, signal: null }) };
}

test('a service that exits with 0 before it is ready counts as started, and no fault may act on it', async () => {
  const { member, events, notes, exit } = fakeMember({ isReady: false });
  const started = member.start();
  exit(0);
  await started;
  expect(events).toMatchObject([{ type: 'exited', expected: true, mayBeDone: true }]);
  expect(notes).toEqual([expect.stringContaining('give it `job: true`')]);
  expect(() => member.assertWasSound()).toThrow('db had already ended by itself');
});

test.for([
  ['ports', false],
  ['expose', false],
  ['image', false],
  ['image of another program', true],
  [undefined, true],
])('a ready service with a port from %s exits with 0, and is taken for a job: %s', async ([portsFrom, expected]) => {
  const { member, events, exit } = fakeMember({ portsFrom });
  await member.start();
  exit(0);
  await vi.waitFor(() => expect(events).toMatchObject([{ type: 'started' }, { type: 'exited', expected }]));
});

test('a service that fails before it is ready fails the start', async () => {
  const { member, exit } = fakeMember({ isReady: false });
  const started = member.start();
  exit(1);
  await expect(started).rejects.toThrow('db ended before it was ready (exit code 1)');
});

test('a service fails the start if it is not ready', async () => {
  const { member } = fakeMember({ isReady: false, readyWithin: 1 });
  await expect(member.start()).rejects.toThrow('db was not ready');
});

test('a member that a fault has killed stays down in spite of its restart policy, and starts again', async () => {
  const { member, events } = fakeMember({ restart: 'always' });
  await member.start();
  await member.kill();
  expect(member.isRunning).toBe(false);
  member.assertWasSound();
  await member.start();
  expect(events.map(({ type }) => type)).toEqual(['started', 'exited', 'started']);
});

test('each exit of a service is unexpected', async () => {
  const { member, events, notes, exit } = fakeMember({ restart: 'always' });
  await member.start();
  for (const length of [3, 5]) {
    exit(1);
    await vi.waitFor(() => expect(events).toHaveLength(length));
  }
  const died = { type: 'exited', expected: false };
  expect(events).toMatchObject([{ type: 'started' }, died, { type: 'started' }, died, { type: 'started' }]);
  expect(notes).toEqual([]);
});

test.for([
  ['a database under another command', 3_306, 0],
  ['a worker with the image of a server', 8_080, 1],
] as const)('the early health checks of %s whose port is closed', async ([, port, checks]) => {
  const folder = makeTemporaryFolder('test');
  const exec = vi.fn<() => Promise<{ exitCode: number }>>(async () => ({ exitCode: 0 }));
  const facts = {
    Config: { Healthcheck: { Test: ['CMD', 'true'] } },
    State: { Running: true, StartedAt: '2020-01-01T00:00:00Z' },
  };
  const member = new ComposeServiceMember({
    member: { name: 'db', endpoint: '127.0.0.1:1', directEndpoint: '127.0.0.1:1' },
    service: { readyWithin: 60_000, stop: { signal: 'SIGTERM', grace: 1_000 } },
    outline: { ports: [port], portsFrom: 'image of another program', settings: {} },
    project: {},
    container: { created: facts, inspect: async () => facts, exec },
    logFile: join(folder, 'db.log'),
    clock: systemClock,
  } as unknown as ComposeMemberOptions);
  onTestFinished(async () => {
    await member.closeLog();
    rmSync(folder, { recursive: true });
  });
  await member.health.read();
  // A check that needs no port begins in the same turn of the event loop.
  await new Promise(setImmediate);
  expect(exec).toHaveBeenCalledTimes(checks);
});
