// Reads --format and --reporter of `windtunnel gate`, and makes those reports.

import { dirname, join } from 'node:path';
import { writeGate } from '../../harness/gate/gate-files.ts';
import { withSaveFailure } from '../../harness/gate/gate-verdict.ts';
import type { GateOutcome } from '../../harness/gate/prepared-gate.ts';
import { renderAnnotations } from '../../harness/report/formats/gate-annotations.ts';
import { renderGateJunit } from '../../harness/report/formats/gate-junit.ts';
import { renderGatePage } from '../../harness/report/page/gate-page.ts';
import { renderGateMarkdown } from '../../harness/report/formats/gate-markdown.ts';
import { renderGate } from '../../harness/report/text/gate/gate-text.ts';
import type { Gate } from '../../harness/result/documents/gate.ts';
import { writeWhole } from '../../harness/result/storage/whole-file.ts';
import { attemptWrite } from '../../harness/run/display/attempt-write.ts';
import { isPrinted, prepareFiles, type Report } from '../../harness/run/display/make-report.ts';
import { shortPath } from '../../runtime/folders.ts';
import { wantsColour, widthOf } from '../../runtime/terminal.ts';
import { choice } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { reportsOf } from '../reports.ts';
import { FORMATS, type GateInvocation, REPORTS } from './gate-options.ts';

export interface GateReports {
  /** The format for standard output. */
  readonly printed: string;
  readonly files: readonly Report[];
}

/** @throws ExpectedError, also if a report's file cannot be written */
export async function readGateReports(invocation: GateInvocation): Promise<GateReports> {
  const reports = reportsOf(invocation);
  const other = reports.find(({ reporter }) => !REPORTS.some((format) => format === reporter.name));
  if (other !== undefined) throw new UsageError(`gate cannot write the format ${other.reporter.name}: use ${REPORTS.join(', ')}`);
  const printed = reports.find(isPrinted)?.reporter.name;
  if (printed !== undefined && invocation.options['format'] !== undefined)
    throw new UsageError(`--format and --reporter ${printed} would both be printed: write --reporter ${printed}=FILE`);
  const format = choice(invocation, 'format', FORMATS, 'text');
  await prepareFiles(reports);
  return { printed: printed ?? format, files: reports.filter((report) => !isPrinted(report)) };
}

interface SavedGate {
  readonly gate: Gate;
  /** The path of gate.json. Absent if the result could not be saved. */
  readonly path?: string;
}

/** Saves the result and makes the reports. The verdict is printed even if the disk is full. Resolves with the exit code. */
export async function saveAndReport(outcome: GateOutcome, results: string, { printed, files }: GateReports): Promise<number> {
  let saved: SavedGate = { gate: outcome.gate };
  const save = async () => (saved = await writeGate(results, outcome));
  const written = [await attemptWrite(`the result was not saved in ${results}`, save)];
  for (const { reporter, file = saved.path && join(dirname(saved.path), reporter.defaultFile ?? '') } of files) {
    if (file === undefined) continue;
    const write = () => writeWhole(file, (handle) => handle.writeFile(render(reporter.name, saved)));
    written.push(await attemptWrite(`${file} was not written`, write));
  }
  const gate = written.includes(false) ? withSaveFailure(saved.gate) : saved.gate;
  // The runner reads commands from both streams, and standard output may be JSON.
  if (process.env['GITHUB_ACTIONS'] === 'true') process.stderr.write(renderAnnotations(gate));
  process.stdout.write(render(printed, { ...saved, gate }, wantsColour(process.stdout)));
  return gate.exit.code;
}

function render(format: string, { gate, path }: SavedGate, colour = false): string {
  if (format === 'json') return `${JSON.stringify(gate, null, 2)}\n`;
  if (format === 'markdown') return renderGateMarkdown(gate);
  if (format === 'junit') return renderGateJunit(gate);
  if (format === 'html') return renderGatePage(gate);
  return renderGate(gate, { colour, width: widthOf(process.stdout), ...(path !== undefined && { path: shortPath(path) }) });
}
