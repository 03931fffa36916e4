// Calls the `handleSummary` of a script after its test, and writes what it returns.

import { hash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isatty } from 'node:tty';
import { systemClock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { Random } from '../../../runtime/random.ts';
import { wantsColour } from '../../../runtime/terminal.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import type { ScriptResult } from '../../result/parts/script.ts';
import { ClientUse } from '../../workloads/clients/client-use.ts';
import { SharedHttp } from '../../workloads/clients/shared-http.ts';
import { stackOf } from '../../workloads/function-errors.ts';
import type { ValidScenario } from '../valid-scenario.ts';
import type { SummaryGroup } from '../../k6/libraries/summary-values.ts';
import { toBuffer } from '../../k6/modules/bytes.ts';
import type { LoadedScript } from '../../k6/script.ts';
import { copyOf, scriptDataOf } from '../../k6/setup-data.ts';
import { exportSummary } from '../../k6/summary-export.ts';

type Summary = NonNullable<ScriptResult['summary']>;

export interface SummaryInput {
  readonly summary: Summary;
  /** The result of the scenario's `setup`. */
  readonly setup: unknown;
  readonly scenario: Pick<ValidScenario, 'clients'>;
  readonly print: (text: string, stream: 'stdout' | 'stderr') => void;
}

/** Returns notes on what went wrong. As in k6, an error does not fail the test. */
export async function handleSummary(script: LoadedScript, input: SummaryInput): Promise<string[]> {
  const { summaryExport } = script.settings;
  const notes: string[] = [];
  let outputs: unknown;
  try {
    outputs = await callHandleSummary(script, input);
  } catch (error) {
    const place = error instanceof Error ? stackOf(error)?.split('\n')[0] : undefined;
    notes.push(`handleSummary failed: ${errorMessage(error)}${place === undefined ? '' : `, ${place}`}`);
  }
  const exported =
    summaryExport === undefined ? {} : { [summaryExport]: exportSummary(input.summary.metrics, groupsOf(input.summary.checks)) };
  for (const [path, content] of Object.entries({ ...(outputs as object), ...exported })) {
    const writer = path === summaryExport ? '--summary-export' : 'handleSummary';
    try {
      const bytes = toBuffer(content, 'its content');
      if (path === 'stdout' || path === 'stderr') input.print(bytes.toString().replace(/\n$/, ''), path);
      else {
        await mkdir(dirname(path), { recursive: true });
        await writeFile(path, bytes);
        input.print(`${writer} wrote ${path}`, 'stderr');
      }
    } catch (error) {
      notes.push(
        `${writer} could not write ${path}: ${errorMessage(error)}. Check that the path is writable, and that the content is text or bytes`,
      );
    }
  }
  return notes;
}

async function callHandleSummary(script: LoadedScript, { summary, setup, scenario }: SummaryInput): Promise<unknown> {
  const user = script.createHookUser();
  if (typeof user.exports['handleSummary'] !== 'function') return undefined;
  const { summaryTrendStats, summaryTimeUnit, handleSummaryTimeout: timeoutMs } = script.options;
  const data = copyOf({
    root_group: groupsOf(summary.checks),
    options: { summaryTrendStats, summaryTimeUnit, noColor: !wantsColour(process.stdout) },
    state: {
      isStdOutTTY: isatty(1),
      isStdErrTTY: isatty(2),
      testRunDurationMs: summary.durationMs,
    },
    metrics: summary.metrics,
    setup_data: scriptDataOf(setup),
  });
  // The system has stopped, but the function may send its summary to another server.
  const nowhere = { endpoints: [], httpEndpoints: [], names: [], namespace: '' };
  const shared = new SharedHttp({ ...nowhere, timeoutMs, clock: systemClock, random: new Random(0), clients: scenario.clients });
  const use = new ClientUse({ load: undefined, timeoutMs, isFlow: true });
  const host = {
    shared,
    use,
    pools: shared,
    clock: systemClock,
    measures: undefined,
    load: undefined,
    flow: undefined,
    timeoutMs: undefined,
  };
  try {
    return await withTimeout(systemClock, timeoutMs, user.call('handleSummary', data, host), () => {
      throw new Error(`it took longer than ${formatDuration(timeoutMs)} (handleSummaryTimeout raises the limit)`);
    });
  } finally {
    use.cancel();
    shared.close();
  }
}

function idOf(path: string): string {
  return hash('md5', path);
}

function groupsOf(checks: Summary['checks']): SummaryGroup {
  const root: SummaryGroup = { name: '', path: '', id: idOf(''), groups: [], checks: [] };
  for (const check of checks) {
    const names = check.path.split('::').slice(1);
    const group = names.slice(0, -1).reduce((outer, name) => {
      const inner = outer.groups.find((each) => each.name === name) ?? {
        name,
        path: `${outer.path}::${name}`,
        id: idOf(`${outer.path}::${name}`),
        groups: [],
        checks: [],
      };
      if (!outer.groups.includes(inner)) outer.groups.push(inner);
      return inner;
    }, root);
    group.checks.push({ name: names.at(-1) ?? '', id: idOf(check.path), ...check });
  }
  return root;
}
