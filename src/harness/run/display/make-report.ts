// Prints a report, or writes its file.

import { lstat, mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { wantsColour, widthOf } from '../../../runtime/terminal.ts';
import type { ReportContext, Reporter } from '../../report/formats/reporter.ts';
import type { Run } from '../../result/schema.ts';
import { ResultError } from '../../result/storage/error.ts';
import { writeWhole } from '../../result/storage/whole-file.ts';

export interface Report {
  readonly reporter: Reporter;
  /** Path of the report, or '-' for standard output. If absent, the reporter's default applies. */
  readonly file?: string | undefined;
}

/** Paths of run.json and of the HTML page, as reports show them. */
export type ResultPaths = Pick<ReportContext, 'resultPath' | 'page'>;

export function isPrinted({ reporter, file = reporter.defaultFile }: Report): boolean {
  return file === undefined || file === '-';
}

/**
 * Checks that the named report files can be written, and creates their folders. Removes old reports, because this run may be
 * killed before it writes its own. CI would then mistake the old reports for new ones.
 * @throws ExpectedError
 */
export async function prepareFiles(reports: readonly Report[]): Promise<void> {
  for (const { reporter, file } of reports) {
    if (file === undefined || file === '-') continue;
    try {
      // Refuse anything but a regular file, because writing the report would replace the link or device.
      if ((await lstat(file).catch(() => undefined))?.isFile() === false)
        throw new Error('the path is a folder, a link or a device: name a regular file');
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, '');
      await rm(file);
    } catch (error) {
      throw new ExpectedError(`--reporter ${reporter.name} cannot write ${file}: ${errorMessage(error)}`);
    }
  }
}

/**
 * Prints a report, or writes its file atomically and returns the path.
 * @throws ResultError if the file cannot be written, or the run lacks data that the report needs
 */
export async function makeReport(
  report: Report,
  run: Run,
  context: ResultPaths,
  out: NodeJS.WriteStream = process.stdout,
): Promise<string | undefined> {
  const { reporter } = report;
  if (isPrinted(report)) {
    const content = await reporter.render(run, { ...context, terminal: { colour: wantsColour(out), width: widthOf(out) } });
    for (const piece of typeof content === 'string' ? [content] : content) out.write(piece);
    return undefined;
  }
  const file = report.file ?? join(dirname(context.resultPath), reporter.defaultFile ?? '');
  const content = await reporter.render(run, { ...context, file });
  await writeWhole(file, (handle) => writeFile(handle, content)).catch((error: unknown) => {
    throw new ResultError('not-written', `${reporter.makes} was not written: ${errorMessage(error)}`, { cause: error });
  });
  return file;
}
