// Starts a server with the profilers, and samples some requests. This needs no run, so many forms of a server can be tried.

import { createServer } from 'node:net';
import type { MemberRecording } from '../../../../src/harness/observe/profiles/member-agents.ts';
import { listOwnFunctions } from '../../../../src/harness/observe/profiles/own-functions.ts';
import { SystemProfiler } from '../../../../src/harness/observe/profiles/system-profiler.ts';
import type { OwnFunction } from '../../../../src/harness/result/parts/members.ts';
import { known } from '../../../../src/runtime/assert.ts';
import { attempt } from '../../../../src/runtime/attempt.ts';
import { systemClock as clock } from '../../../../src/runtime/clock.ts';
import { listen } from '../../../../src/runtime/listen.ts';
import { startProgram } from '../../../../src/runtime/program.ts';
import { poll } from '../../../../src/runtime/wait.ts';

export interface ProfiledServer extends Pick<MemberRecording, 'problem'> {
  readonly body: string;
  readonly hottest: OwnFunction | undefined;
}

/** @param folder has the files of `OWN_HOOKS` @param command a shell command that serves /hot at $PORT */
export async function profileServer(folder: string, command: string, memoryBytes?: number): Promise<ProfiledServer> {
  await using profiler = new SystemProfiler({ folder, serviceOf: String, clock });
  const own = {
    NODE_OPTIONS: `--require ${folder}/api/hooks/own.cjs`,
    PYTHONPATH: `${folder}/api/hooks`,
    JAVA_TOOL_OPTIONS: '-Down=kept',
  };
  const { variables } = profiler.attach('api', { variables: own, memoryBytes });
  const env = { ...process.env, ...own, ...variables, BIND: '127.0.0.1', PORT: await findPort() };
  const server = startProgram(['sh', '-c', command], { cwd: folder, env, detached: true });
  const get = async (path: string): Promise<string> => (await fetch(`http://127.0.0.1:${env.PORT}${path}`)).text();
  try {
    await poll(clock, { intervalMs: 100, timeoutMs: 100_000 }, () => {
      if (server.child.exitCode !== null) throw new Error(server.stderrTail());
      return get('/hot').then(
        () => true,
        () => false,
      );
    });
    const { signal } = new AbortController();
    await profiler.start('requests', signal);
    let body = '';
    for (let sent = 0; sent < 3; sent++) body = await get('/hot');
    const { processes, problem } = known((await profiler.stop(signal))[0], 'there is one member');
    return { body, problem, hottest: listOwnFunctions(processes.flatMap(({ samples }) => samples))[0] };
  } finally {
    attempt(() => process.kill(-known(server.child.pid, 'the shell has started'), 'SIGKILL'));
    await server.ended;
  }
}

async function findPort(): Promise<string> {
  await using server = createServer();
  return String(await listen(server));
}
