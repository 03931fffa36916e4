// What a reporter is: it turns the result of a run into one format.

import type { Run } from '../../result/schema.ts';

export interface ReportContext {
  /** Path of run.json, as users see it. The run's other files lie beside it. */
  readonly resultPath: string;
  /** Path of the result's page, if there is one. */
  readonly page?: string | undefined;
  /** The file that receives the report. Absent: it is printed. */
  readonly file?: string | undefined;
  /** Absent: the report goes to a file. */
  readonly terminal?: { readonly colour: boolean; readonly width: number };
}

export interface Reporter {
  /** As in `--reporter NAME`. */
  readonly name: string;
  /** What it makes, for help and messages: 'the page'. */
  readonly makes: string;
  /** Its file beside run.json, unless users name one. Absent: it is printed. */
  readonly defaultFile?: string;
  /**
   * Returns the report, whole or in pieces. Every help text loads the reporters, so this function
   * imports what is slow to load.
   */
  render(run: Run, context: ReportContext): string | Promise<string | Iterable<string>>;
}
