// Tells from a file's source whether a filter can select one of its benchmarks, because loading the file would take a process.

import { join } from 'node:path';
import { kindOf, listRelativeImports } from './file-kind.ts';
import { canContain } from './filter.ts';
import { slugOf, suiteNameFor } from './names.ts';

/** Matches a call that names a benchmark or a group, and captures the title if that is a fixed text. */
const TITLED_CALL =
  /\b(?:bench|baseline|describe|suite|group|test|it|add)(?:\.\w+)*\s*(?:\(\s*(?:(['"`])([^'"`$%\\\n]*)\1\s*,)?|[<`])/g;

/** Matches ways in which a name gets a part that is no title: an alias of a function, mitata's arguments, the name of a `Bench`. */
const OTHER_NAMES =
  /\b(?:bench|describe|suite|group|test|it)(?:\s+as\b|\s*[:;]|\.extend\b)|\.(?:args|range|dense_range)\(|\bBench\([^)]|\bSuite\([^)]/;

/** Matches the suffixes that tell benchmarks with the same name apart, and their beginnings. */
const SUFFIX = /^(?:no?|[0-9a-f]{1,6})$/;

/** False only if no benchmark of the file can have an id that contains the filter. */
export function mayMatch(project: string, file: string, filter: string): boolean {
  const path = join(project, file);
  const kind = kindOf(path);
  // A suite chooses its own name.
  if (filter === '' || (kind.is !== 'vitest' && kind.is !== 'script')) return true;
  const suite = suiteNameFor(file);
  if (filter.includes('/')) return canContain(suite, filter);
  if (suite.includes(filter)) return true;
  const titles = [...kind.text.matchAll(TITLED_CALL)].map((call) => call[2]);
  if (titles.length === 0 || titles.includes(undefined) || OTHER_NAMES.test(kind.text)) return true;
  const hasHelper = listRelativeImports(path, kind.text).some((each) => /\bbench|\bmitata\b/i.test(kindOf(each).text));
  if (hasHelper) return true;
  const names = slugOf(titles.join(' '));
  return filter.split('-').every((word, at) => names.includes(word) || (at > 0 && SUFFIX.test(word)));
}
