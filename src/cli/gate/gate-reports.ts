// Reads --format and --reporter of `windtunnel gate`, and makes those reports.

import { dirname, join } from 'node:path';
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
import { choice, UsageError } from '../command.ts';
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
  if (other !== undefined) throw new UsageError(`gate has no report in ${other.reporter.name}: use ${REPORTS.join(', ')}`);
  const printed = reports.find(isPrinted)?.reporter.name;
  if (printed !== undefined && invocation.options['format'] !== undefined)
    throw new UsageError(`--format and --reporter ${printed} would both be printed: write --reporter ${printed}=FILE`);
  const format = choice(invocation, 'format', FORMATS, 'text');
  await prepareFiles(reports);
  return { printed: printed ?? format, files: reports.filter((report) => !isPrinted(report)) };
}

/** Resolves with whether all files were written. @param path the path of the result */
export async function writeGateReports({ printed, files }: GateReports, gate: Gate, path: string): Promise<boolean> {
  const render = (format: string, colour = false): string => {
    if (format === 'json') return `${JSON.stringify(gate, null, 2)}\n`;
    if (format === 'markdown') return renderGateMarkdown(gate);
    if (format === 'junit') return renderGateJunit(gate);
    if (format === 'html') return renderGatePage(gate);
    return renderGate(gate, { colour, width: widthOf(process.stdout), path: shortPath(path) });
  };
  const written = await Promise.all(
    files.map(({ reporter, file = join(dirname(path), reporter.defaultFile ?? '') }) =>
      attemptWrite(`${file} was not written`, () => writeWhole(file, (handle) => handle.writeFile(render(reporter.name)))),
    ),
  );
  process.stdout.write(render(printed, wantsColour(process.stdout)));
  return !written.includes(false);
}
