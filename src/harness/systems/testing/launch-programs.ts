import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { launch, type LaunchedSystem } from '../launch.ts';
import { processes, processesSchema, type Service } from '../kinds/processes/options.ts';

/** Starts programs in a folder of their own, for the length of one test. */
export async function launchPrograms(services: Readonly<Record<string, Service>>): Promise<LaunchedSystem & { folder: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-programs-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const context = { systemId: 'programs', seed: 1, clock: systemClock, faultControl: false };
  const folders = { folder, dataFolder: folder, logFolder: join(folder, 'logs') };
  const launched = await launch(processesSchema.parse(processes(services)), { ...context, ...folders });
  onTestFinished(() => launched.system.stop());
  return { ...launched, folder };
}
