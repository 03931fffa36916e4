// Shows where and how the run was made, and how to repeat it.

import { commandLine, nextSteps } from '../../text/verdict/next-steps.ts';
import { formatBytes } from '../../../../runtime/numbers.ts';
import type { Run } from '../../../result/schema.ts';
import type { FileLink } from '../html/file-link.ts';
import { type Markup, markup } from '../html/markup.ts';
import { figures } from '../html/tables.ts';
import { commitText } from '../../text/blocks/run.ts';

/** Shows the run's details, environment and commands. While `isRunning`, it suggests no next steps. */
export function runPart(run: Run, link: FileLink, isRunning: boolean): Markup {
  const { environment: on, command, scenarios } = run;
  const seeds = [...new Set(scenarios.map(({ seed }) => seed))];
  return markup`<section id="run" aria-labelledby="run-title"><h2 id="run-title">Run</h2>
${figures([
  ['started', run.startedAt],
  ['finished', isRunning ? undefined : run.finishedAt],
  isRunning ? ['status', 'running', 'while-running'] : ['status', run.unfinished === true ? 'unfinished' : run.status],
  ['profile', run.profile],
  ['seed', seeds.length === 0 ? undefined : seeds.join(', ')],
  ['commit', on.git === undefined ? 'no repository' : commitText(on.git)],
  ['windtunnel', on.harnessVersion],
])}
<h3>Environment</h3>
${figures([
  ['CPU', on.cpuModel],
  ['cores', String(on.cores)],
  ['memory', formatBytes(on.memoryBytes)],
  ['system', `${on.platform} ${on.kernel} ${on.architecture}`],
  ['Node', on.nodeVersion],
  ['host', on.hostname],
  ['governor', on.governor],
  ['load average at the start', on.loadAverage.map((load) => load.toFixed(2)).join(' ')],
  ['container', on.containerised ? 'yes' : 'no'],
  ['CI', on.ci ? 'yes' : 'no'],
])}
<h3>Repeat</h3>
<p><code>${commandLine(command)}</code> <span class="note">the command of this run</span></p>
${!isRunning && nextSteps(run).map(({ command: next, why }) => markup`<p><code>${next}</code> <span class="note">${why}</span></p>`)}
${!isRunning && markup`<p class="note">Everything that was measured: ${link('run.json')}.</p>`}</section>`;
}
