import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Project } from '../../benchmarks/micro/testing/project.ts';
import { stamped } from '../../systems/members/log-time.ts';
import { noteHiddenCrash } from './hidden-crashes.ts';

test.for([
  ['ZeroDivisionError: division by zero', 1_500, [expect.stringContaining('api logged "ZeroDivisionError: division by zero"')]],
  ['Error: connect ECONNREFUSED 10.0.0.5:443', 1_500, []],
  ['TypeError: at the start', 500, []],
  ['TypeError: at the stop', 2_500, []],
] as const)('the notes for %j at %i ms', async ([line, wallMs, notes]) => {
  using project = new Project({ 'api.log': stamped(line, wallMs) });
  expect(await noteHiddenCrash({ id: 'api', logFile: join(project.folder, 'api.log') }, 1_000, 2_000)).toEqual(notes);
});
