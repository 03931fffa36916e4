// Types of the scenario options for data files and tokens.

import type { Duration } from '../../../runtime/duration.ts';

/** A file whose rows a load uses. Functions get the row of each iteration in `data`. */
export interface DataFile {
  /** Path of a CSV, JSON or JSON Lines file, relative to the folder of the scenario. */
  readonly file: string;
  /**
   * Order of the records. 'in-turn' begins again after the last record. 'once' uses no record twice, across all generators and
   * agents, and ends the load after the last. Default 'in-turn'.
   */
  readonly order?: 'in-turn' | 'random' | 'once';
  /** Whether each iteration gets a new record, or each virtual user keeps one record. Default 'iteration'. */
  readonly per?: 'iteration' | 'user';
  /** Format of the file. Default: by its extension, and otherwise 'csv'. */
  readonly format?: 'csv' | 'json' | 'jsonl';
  /**
   * Encoding of the file, such as 'windows-1252'. Default: UTF-8.
   * @remarks A byte order mark overrides it.
   */
  readonly encoding?: string;
  /** Columns of CSV whose values become numbers. All others stay text. */
  readonly numbers?: readonly string[];
  /**
   * Decimal mark of the columns in `numbers`.
   * @remarks It is needed only for values such as 1,234.
   */
  readonly decimal?: '.' | ',';
  /** Delimiter of CSV values. Default: comma, semicolon, tab or |, whichever fits. */
  readonly delimiter?: string;
  /** Names of the columns, for CSV without a header. */
  readonly columns?: readonly string[];
  /** Line of the CSV's header, from 1. Default: the first line that is not a title or a comment. */
  readonly headerLine?: number;
  /**
   * Whether the row below the CSV's header has units, such as kg, and is skipped. Default: the file is refused if that row
   * looks like units.
   */
  readonly unitsRow?: boolean;
}

export interface Token {
  readonly value: string;
  /** Lifetime of the token, such as '5m'. A number is milliseconds. Default: no expiry. */
  readonly expiresIn?: Duration;
}

export interface TokenOptions {
  /** Name that distinguishes several tokens. Default 'token'. */
  readonly name?: string;
  /** Whether each virtual user has a token, or all users of a load in a generator share one. Default 'user'. */
  readonly per?: 'user' | 'generator';
  /**
   * A token value that the server has refused. The token is then renewed.
   * @remarks It is not renewed again if that has happened since this value was handed out.
   */
  readonly refused?: string;
}
