// Filters benchmarks by a text that their ids must contain.

import { suiteNameFor } from './names.ts';

/** Whether the filter excludes a file whose benchmarks are unknown. Only the file's name can decide then. */
export function isExcludedBy(filter: string, file: string): boolean {
  const suite = suiteNameFor(file);
  return filter.includes('/') ? !canContain(suite, filter) : !suite.includes(filter);
}

/** Whether any benchmark of this suite could have an id that contains the filter text. */
export function canContain(suite: string, filter: string): boolean {
  const slash = filter.indexOf('/');
  return slash < 0 || suite.endsWith(filter.slice(0, slash));
}
