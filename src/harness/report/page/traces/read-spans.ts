// Reads the spans of the kept traces from the files beside run.json.

import { join } from 'node:path';
import type { Run } from '../../../result/schema.ts';
import { readTraces } from '../../../observe/traces/trace-file.ts';
import { isBelow } from '../html/file-link.ts';
import type { ScenarioSpans } from './trace-part.ts';

/** Undefined for scenarios whose file is missing or unreadable. The page then says so. */
export async function readSpans(run: Run, resultFolder: string): Promise<(ScenarioSpans | undefined)[]> {
  return Promise.all(
    run.scenarios.map(async ({ traces }) => {
      if (traces?.file === undefined || !isBelow(traces.file)) return undefined;
      return readTraces(join(resultFolder, traces.file)).catch(() => undefined);
    }),
  );
}
