// Reads `--reporter`, and prints or writes the reports that it asks for.

import { lstat, mkdir, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { REPORTERS } from '../harness/report/formats/registry.ts';
import type { ReportContext, Reporter } from '../harness/report/formats/reporter.ts';
import { ResultError } from '../harness/result/storage/error.ts';
import type { Run } from '../harness/result/schema.ts';
import { writeWhole } from '../harness/result/storage/whole-file.ts';
import { didYouMean } from '../runtime/did-you-mean.ts';
import { errorMessage } from '../runtime/error-message.ts';
import { type Invocation, type OptionSpec, UsageError } from './command.ts';
import { wantsColour, widthOf } from './terminal.ts';

export interface Report {
  readonly reporter: Reporter;
  /** Path of the report, or '-' for standard output. If absent, the reporter's default applies. */
  readonly file?: string | undefined;
}

const FORMATS = REPORTERS.map(({ name, makes, defaultFile = 'printed' }) => `${name} (${makes}, ${defaultFile})`);

export const REPORTER_OPTION: OptionSpec = {
  multiple: true,
  placeholder: 'NAME[=FILE]',
  description: `make a report: ${FORMATS.join(', ')}; without FILE, files lie beside the result; FILE - prints; may be repeated`,
};

/** @throws UsageError */
export function reportsOf(invocation: Invocation): Report[] {
  const names = REPORTERS.map(({ name }) => name);
  const places = new Set<string>();
  return ((invocation.options['reporter'] ?? []) as readonly string[]).map((word) => {
    const [name = '', file] = word.split(/=(.*)/s);
    const reporter = REPORTERS.find((each) => each.name === name);
    if (reporter === undefined)
      throw new UsageError(`--reporter takes one of ${names.join(', ')}, not '${name}'${didYouMean(name, names)}`);
    if (file === '') throw new UsageError(`--reporter ${word} names no file`);
    if (basename(file ?? '') === 'run.json')
      throw new UsageError(`--reporter ${word}: the name run.json is reserved for results; choose another`);
    const place = isPrinted({ reporter, file }) ? 'standard output' : file === undefined ? `the file of ${name}` : resolve(file);
    if (places.has(place)) throw new UsageError(`two reports would be written to ${place}: write --reporter ${name}=OTHER-FILE`);
    places.add(place);
    return { reporter, file };
  });
}

export function isPrinted({ reporter, file = reporter.defaultFile }: Report): boolean {
  return file === undefined || file === '-';
}

/**
 * Checks that the named report files can be written, and creates their folders. Removes old reports, because this run may be
 * killed before it writes its own. CI would then mistake the old reports for new ones.
 * @throws UsageError
 */
export async function prepareFiles(reports: readonly Report[]): Promise<void> {
  for (const { reporter, file } of reports) {
    if (file === undefined || file === '-') continue;
    try {
      // Refuse anything but a regular file, because writing the report would replace the link or device.
      if ((await lstat(file).catch(() => undefined))?.isFile() === false)
        throw new Error('the path is a folder, a link or a device');
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, '');
      await rm(file);
    } catch (error) {
      throw new UsageError(`--reporter ${reporter.name} cannot write ${file}: ${errorMessage(error)}`);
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
  context: Pick<ReportContext, 'resultPath' | 'page'>,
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
