// Writes the explanations of violations to files next to the histories.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { nameOfCheck } from '../../result/evidence.ts';
import type { CheckResult } from '../../result/schema.ts';

export interface ViolationContext {
  /** Folder of run.json. The scenario has its own folder in it. */
  readonly folder: string;
  readonly scenario: string;
  readonly seed: number;
  /** Paths relative to `folder`. */
  readonly historyFiles: readonly string[];
}

/**
 * Writes `violation-<workload>-<checker>.txt` for each violation. Adds its path to the check, unless
 * the file cannot be written.
 */
export async function writeViolations(checks: readonly CheckResult[], context: ViolationContext): Promise<CheckResult[]> {
  return Promise.all(
    checks.map(async (check) => {
      const { checker, workload = checker, explanation } = check;
      if (explanation === undefined) return check;
      const name = ['violation', ...new Set([workload, checker])].join('-');
      const explanationFile = join(context.scenario, `${name}.txt`);
      try {
        await writeFile(join(context.folder, explanationFile), hideSecrets(renderViolationText(check, explanation, context)));
        return { ...check, explanationFile };
      } catch {
        // Ignore the write error. The check's result contains the explanation too, so a full disk loses nothing.
        return check;
      }
    }),
  );
}

function renderViolationText(check: CheckResult, explanation: string, context: ViolationContext): string {
  const { verdict, operations } = check;
  const { scenario, seed, historyFiles } = context;
  const lines = [
    `${scenario}, seed ${seed}: ${nameOfCheck(check)} ${verdict}, ${operations.toLocaleString('en-US')} operations`,
    '',
    explanation,
    '',
    'Times are from the start of the scenario, as in run.json. The logs of the services are next to this file.',
    ...(historyFiles.length === 0 ? [] : ['To check the histories again, in the folder of run.json:']),
    ...historyFiles.map((file) => `  npx --no-install windtunnel check ${file}`),
  ];
  return `${lines.join('\n')}\n`;
}
