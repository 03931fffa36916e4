import { expect, onTestFinished, test, vi } from 'vitest';
import { discardFolder } from '../../../../runtime/clean-up.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { RESULT_FOLDER_VARIABLE } from '../../../run/run-file.ts';
import { openStageFile } from '../../../run/stage-file.ts';
import { describeRunning } from './play.ts';

test('progress says what the run is doing now', () => {
  const folder = makeTemporaryFolder('stage');
  onTestFinished(() => discardFolder(folder));
  vi.stubEnv(RESULT_FOLDER_VARIABLE, folder);
  const run = { folder, startMs: 0, durationMs: 20_500 };
  using stages = openStageFile(folder);
  expect(describeRunning([run], 9_000)).toBe('  still running after 9.0s: starting the system');
  stages?.write('loading');
  expect(describeRunning([run], 18_000)).toContain(': sending the load, which is planned for 20.5s');
  stages?.write('stopping');
  expect(describeRunning([run, run], 36_000)).toContain(': 2 runs, of which the oldest is stopping the system');
});
