// Filters benchmarks by a text. The text may occur in the current id, or in the id that Windtunnel 0.1 gave the benchmark.

import { type BenchmarkIds, formerSuiteNameFor } from './former-ids.ts';
import { suiteNameFor } from './names.ts';

export interface SuiteNames {
  readonly name: string;
  /** The name in version 0.1. Default: `name`. */
  readonly formerName?: string | undefined;
}

/**
 * Returns a suite's current name and its name in version 0.1.
 * @param own the name that the suite gives itself
 */
export function nameSuite(file: string, own?: string): { readonly name: string; readonly formerName: string } {
  return { name: suiteNameFor(file, own), formerName: formerSuiteNameFor(file, own) };
}

export function matchesFilter({ id, formerId }: BenchmarkIds, filter: string): boolean {
  return id.includes(filter) || formerId?.includes(filter) === true;
}

/** Whether the filter excludes a file whose benchmarks are unknown. Only the file's name can decide then. */
export function isExcludedBy(filter: string, file: string): boolean {
  const suite = nameSuite(file);
  return filter.includes('/') ? !canContain(suite, filter) : !suite.name.includes(filter) && !suite.formerName.includes(filter);
}

/** Whether any benchmark of this suite could have an id that contains the filter text. */
export function canContain({ name, formerName = name }: SuiteNames, filter: string): boolean {
  const slash = filter.indexOf('/');
  return slash < 0 || [name, formerName].some((each) => each.endsWith(filter.slice(0, slash)));
}
