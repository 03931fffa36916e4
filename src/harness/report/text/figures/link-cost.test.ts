import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { windtunnelHere } from '../../../../cli/testing/windtunnel.ts';
import { Project } from '../../../benchmarks/micro/testing/project.ts';

test.each(['text', 'markdown', 'html'])('the %s report says what links added', async (format) => {
  const run = JSON.parse(
    readFileSync(join(import.meta.dirname, '../../../../../releases/f7d9c935/links/counted-calls.json'), 'utf8'),
  );
  run.scenarios[0].linkUse = { used: true, cost: { meanMs: 4, cpuMs: 2, cores: 0.1, lowMs: 2, highMs: 2 } };
  using project = new Project({ 'run.json': JSON.stringify(run) });
  const path = join(project.folder, 'shown');
  expect(await windtunnelHere('report', project.folder, '--reporter', `${format}=${path}`)).toMatchObject({ code: 0 });
  expect(readFileSync(path, 'utf8')).toContain('added about 2.00ms to a request');
});
