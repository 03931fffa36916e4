import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { Project } from '../testing/project.ts';

const urlOf = (name: string) => JSON.stringify(new URL(name, import.meta.url).href);

/** Makes a process as slow to answer as on an overloaded machine. */
const stallFor = (ms: number) =>
  `import { every, systemClock } from ${urlOf('../../../../runtime/clock.ts')};
  every(systemClock, 1, () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${ms}));`;

test('no request is lost while the server, and the process that keeps it, hardly get to run', async () => {
  using project = new Project({
    'a.bench.js': '',
    'vitest.config.js': `export default { test: { benchmark: { include: ['*.bench.js'] } } };
      ${stallFor(11)}`,
    'keeper.js': `import { spawn } from 'node:child_process';
      import { once } from 'node:events';
      import { serveVitest } from ${urlOf('./vitest-servers.ts')};
      await using servers = serveVitest();
      ${stallFor(7)}
      await once(spawn(process.execPath, ['client.js'], { stdio: 'inherit', timeout: 100_000 }), 'exit');`,
    'client.js': `import { findRoot, findVitest } from ${urlOf('./vitest-project.ts')};
      import { askVitest } from ${urlOf('./vitest-servers.ts')};
      const project = process.cwd();
      const wanted = { ...findRoot(project, project), vitest: findVitest(project), project };
      for (let asked = 0; asked < 40; asked++) console.log(...(await askVitest(wanted, { do: 'find-files' })).files);`,
  });
  project.link('vitest');
  const { stdout } = await promisify(execFile)(process.execPath, ['keeper.js'], { cwd: project.folder });
  expect(stdout.trim().split('\n')).toEqual(Array.from({ length: 40 }, () => `${project.folder}/a.bench.js`));
});
