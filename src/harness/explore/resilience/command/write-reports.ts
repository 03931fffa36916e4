// Writes and prints the reports of `windtunnel resilience`.

import { join } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import { html } from '../../../report/formats/html.ts';
import { RESILIENCE_FORMATS } from '../../../report/formats/resilience.ts';
import type { ReportContext } from '../../../report/formats/reporter.ts';
import { type Resilience, RESILIENCE_FILE } from '../../../result/documents/resilience.ts';
import { writeWhole } from '../../../result/storage/whole-file.ts';
import { EXIT } from '../../../../runtime/exit-code.ts';
import { shortPath } from '../../../../runtime/folders.ts';
import { appendToJobSummary } from '../../../run/display/job-summary.ts';
import { isPrinted, type Report } from '../../../run/display/make-report.ts';
import { attemptWrite } from '../../../run/display/attempt-write.ts';
import { wantsColour, widthOf } from '../../../../runtime/terminal.ts';
import { documentWithoutSecrets } from '../../../result/storage/secrets.ts';

/** Writes resilience.json and the page. Resolves with whether each was written. */
export async function saveResult(result: Resilience, folder: string): Promise<boolean[]> {
  const context = contextIn(folder);
  return [
    await writeReport('json', result, { ...context, file: context.resultPath }),
    await writeReport('html', result, { ...context, file: join(folder, html.defaultFile) }),
  ];
}

/** Makes all reports, and resolves with the command's exit code. */
export async function finishReports(result: Resilience, folder: string, reports: readonly Report[]): Promise<number> {
  const context = contextIn(folder);
  const written = await saveResult(result, folder);
  for (const { reporter, file } of reports.filter((report) => !isPrinted(report)))
    written.push(
      await writeReport(reporter.name, result, { ...context, file: file ?? join(folder, reporter.defaultFile ?? '') }),
    );
  await appendToJobSummary(() => render('markdown', result, context));
  const printed = reports.find(isPrinted)?.reporter.name ?? 'screen';
  const terminal = { colour: wantsColour(process.stdout), width: widthOf(process.stdout) };
  process.stdout.write(await render(printed, result, { ...context, terminal }));
  return result.exitCode === EXIT.passed && written.includes(false) ? EXIT.error : result.exitCode;
}

function contextIn(folder: string): ReportContext {
  return { resultPath: join(folder, RESILIENCE_FILE), page: shortPath(join(folder, html.defaultFile)) };
}

async function render(format: string, result: Resilience, context: ReportContext): Promise<string> {
  return known(RESILIENCE_FORMATS[format], `there is a format ${format}`)(documentWithoutSecrets(result), context);
}

function writeReport(format: string, result: Resilience, context: ReportContext & { readonly file: string }): Promise<boolean> {
  return attemptWrite(`${shortPath(context.file)} was not written`, async () => {
    const text = await render(format, result, context);
    await writeWhole(context.file, (file) => file.writeFile(text));
  });
}
