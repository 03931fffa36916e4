// Reads `--reporter`.

import { basename, resolve } from 'node:path';
import { REPORTERS } from '../harness/report/formats/registry.ts';
import { didYouMean } from '../runtime/did-you-mean.ts';
import { type Invocation, list, type OptionSpec } from './command.ts';
import { UsageError } from '../runtime/exit-code.ts';
import { isPrinted, type Report } from '../harness/run/display/make-report.ts';

const FORMATS = REPORTERS.map(({ name, makes, defaultFile = 'printed' }) => `${name} (${makes}, ${defaultFile})`);

export const REPORTER_OPTION = {
  multiple: true,
  placeholder: 'NAME[=FILE]',
  description: `make a report: ${FORMATS.join(', ')}; without FILE, files lie beside the result; use - as FILE to print it; may be repeated`,
} satisfies OptionSpec;

/** @throws UsageError */
export function reportsOf(invocation: Invocation<{ reporter: typeof REPORTER_OPTION }>): Report[] {
  const names = REPORTERS.map(({ name }) => name);
  const places = new Set<string>();
  return list(invocation, 'reporter').map((word) => {
    const [name = '', file] = word.split(/=(.*)/s);
    const reporter = REPORTERS.find((each) => each.name === name);
    if (reporter === undefined)
      throw new UsageError(`--reporter takes one of ${names.join(', ')}, not '${name}'${didYouMean(name, names)}`);
    if (file === '') throw new UsageError(`--reporter ${word} names no file: write --reporter ${name}=FILE`);
    if (basename(file ?? '') === 'run.json')
      throw new UsageError(`--reporter ${word}: the name run.json is reserved for results; choose another`);
    const place = isPrinted({ reporter, file }) ? 'standard output' : file === undefined ? `the file of ${name}` : resolve(file);
    if (places.has(place)) throw new UsageError(`two reports would be written to ${place}: write --reporter ${name}=OTHER-FILE`);
    places.add(place);
    return { reporter, file };
  });
}
