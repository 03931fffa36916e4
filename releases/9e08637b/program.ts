// Uses what this release added to the building blocks, and asserts what came out there.

import assert from 'node:assert/strict';
import { type OwnStatus, RaftCore, type RaftStatus } from '@windtunnel/harness/raft';
import { Random } from '@windtunnel/harness/random';
import { run, RunError, type RunOptions } from '@windtunnel/harness/run';
import type { HttpWorkload, IterationContext, ProcessMember, Service, WorkloadOf } from '@windtunnel/harness/scenario';

const core = new RaftCore({
  id: 'a',
  peers: ['a', 'b'],
  random: new Random(1),
  hardState: { term: 3, votedFor: undefined },
  entries: [],
  appliedIndex: 0,
});
const status: RaftStatus = core.status;
const own: OwnStatus = status;
const flags: boolean[] = [status.recovers, status.lacksState];
assert.deepEqual([own.term, flags, status.followers.size], [3, [false, false], 0]);

const options: RunOptions = { seed: 1, signal: AbortSignal.abort(new RunError('stopped', 105)) };
await assert.rejects(run('./shop.scenario.ts', options), RunError);

const pages: HttpWorkload = { kind: 'http', url: '/', request: async ({ iteration }) => ({ path: `/${iteration}` }) };
const random = { float: () => 0, integer: (low: number) => low };
assert.equal((await pages.request?.({ iteration: 7, user: 0, random }))?.path, '/7');

export const signedIn: WorkloadOf<'http'> = {
  ...pages,
  request: async (context: IterationContext) => ({ ...(await pages.request?.(context)), headers: { 'x-user': 'ann' } }),
};

const db: Service = { command: ['db'], prepare: async ({ data }) => ['db', 'init', data] };
export async function prepareTwice(member: Parameters<NonNullable<Service['prepare']>>[0] & ProcessMember): Promise<string> {
  const program = await db.prepare?.(member);
  return program ? program.join(' ') : '';
}
