// The rules under which commands are applied. A committed command must keep its meaning for ever. So its first byte names the
// rules under which it was committed, and released rules never change. To refuse, allow or reword anything in a write, add rules
// here and make them CURRENT_RULES. rules.test.ts checks that each set of rules still gives the results of the release that
// introduced it.

import { BytesError } from './bytes.ts';

export interface Rules {
  /** The first byte of a command. */
  readonly version: number;
  /** Whether ANALYZE works, and the planner uses what it found. */
  readonly keepsStatistics: boolean;
  /**
   * Whether each row is checked as it is written, to see whether it has the largest possible row id. If false, tables are checked
   * after the statement, and row ids can be updated.
   */
  readonly guardsEveryRow: boolean;
  /** Whether the size limit for a value in a returned row is lower if the row has many columns. */
  readonly limitsWideRows: boolean;
  /** Whether new tables and views must not be named `pragma_...`. */
  readonly reservesPragmaNames: boolean;
  /** Whether a client's first write is refused after its session was evicted. */
  readonly remembersEvictions: boolean;
  /**
   * The database format that writes see: a write that reads sqlite_master finds Windtunnel's own table as this format defined it.
   */
  readonly visibleFormat: 1 | 3;
}

/**
 * The rules of the first release, b721629. That release also wrote 1 as the first byte, which now means `CURRENT_RULES`. So its
 * commands are marked with their true version when its log is read; see node/upgrade.ts.
 */
export const FIRST_RULES: Rules = {
  version: 0,
  keepsStatistics: true,
  guardsEveryRow: false,
  limitsWideRows: false,
  reservesPragmaNames: false,
  remembersEvictions: false,
  visibleFormat: 1,
};

/** The rules of new commands, since the release 36c25bba. */
export const CURRENT_RULES: Rules = {
  version: 1,
  keepsStatistics: false,
  guardsEveryRow: true,
  limitsWideRows: true,
  reservesPragmaNames: true,
  remembersEvictions: true,
  visibleFormat: 3,
};

/** All rules, indexed by their version. */
export const ALL_RULES: readonly Rules[] = [FIRST_RULES, CURRENT_RULES];

/** Returns the rules that a command's first byte names. Throws BytesError if they are unknown. */
export function rulesOf(version: number | undefined): Rules {
  const rules = ALL_RULES[version ?? -1];
  if (rules !== undefined) return rules;
  throw new BytesError(
    `a command has version ${version}; this program reads versions up to ${CURRENT_RULES.version}: start the newer windtunnel that wrote it`,
  );
}
