// What a real cluster does not show in a short time: five minutes of waiting, and a server that is
// away for a moment.

import type { V1Pod } from '@kubernetes/client-node';
import { expect, test } from 'vitest';
import { systemClock } from '../../../../../runtime/clock.ts';
import { readyAgents } from './ready-agents.ts';

const pod = (status: NonNullable<V1Pod['status']>): V1Pod => ({
  metadata: { name: 'agents-0' },
  spec: { containers: [{ name: 'agent', image: 'agent:1' }] },
  status,
});
const waiting = (reason: string, message: string) =>
  pod({ containerStatuses: [{ name: 'agent', state: { waiting: { reason, message } } } as never] });

const READY = pod({ conditions: [{ type: 'Ready', status: 'True' }] });
const REFUSED = waiting('ErrImagePull', '429 Too Many Requests');
const BACKING_OFF = waiting('ImagePullBackOff', 'Back-off pulling image');

/** @param at the pod at a time. Each wait passes at once. */
function wait(at: (seconds: number) => V1Pod | Error, steps: string[] = []) {
  let nowMs = 0;
  const schedule = (delayMs: number, callback: () => void) => {
    nowMs += delayMs;
    queueMicrotask(callback);
    return () => {};
  };
  const job = { name: 'agents', agents: 1, startLimitMs: 300_000 };
  const { signal } = new AbortController();
  const warning = { reason: 'Failed', message: 'Failed to pull image "agent:1": 429 Too Many Requests' };
  return readyAgents(
    { job, clock: { ...systemClock, now: () => nowMs, schedule }, signal, onStep: (step) => steps.push(step) },
    {
      pods() {
        const seen = at(nowMs / 1_000);
        return seen instanceof Error ? Promise.reject(seen) : Promise.resolve([seen]);
      },
      warnings: () => Promise.resolve([warning, { reason: 'Failed', message: 'Error: ImagePullBackOff' }] as never),
    },
  );
}

test('errors of the registry and of the API server pass, and each is said once', async () => {
  const steps: string[] = [];
  const states = [REFUSED, BACKING_OFF, new Error('no answer')];
  expect(await wait((seconds) => (seconds < 200 ? (states[seconds % 3] as V1Pod) : READY), steps)).toEqual([READY]);
  expect(steps).toEqual([
    '0 of 1 agents are ready: the image agent:1 cannot be pulled (ErrImagePull: 429 Too Many Requests)',
    expect.stringContaining('ImagePullBackOff'),
    '0 of 1 agents are ready: no answer',
  ]);
});

test('at the limit, the reason of the last pull is given', async () => {
  await expect(wait(() => BACKING_OFF)).rejects.toThrow(
    /^after 5m00s \(--agent-start-limit\) only 0 of 1 agents are ready: .*ImagePullBackOff.*429 Too Many Requests\nIf the agents only need more time, raise --agent-start-limit$/,
  );
});

test.each([
  ['StartError', 'exec: "agent": executable file not found in $PATH', true],
  ['Error', "Cannot find module '/agent'", true],
  ['OOMKilled', 'out of memory', false],
])('an agent that ends at once with %s: is the image in doubt?', async (reason, message, isInDoubt) => {
  const ended = pod({ containerStatuses: [{ name: 'agent', state: { terminated: { reason, message, exitCode: 1 } } } as never] });
  const said = await wait(() => ended).catch((error: Error) => error.message);
  expect(said).toContain(message);
  expect((said as string).includes('Is agent:1 an image of this Windtunnel? `npx --no-install windtunnel image`')).toBe(
    isInDoubt,
  );
});
