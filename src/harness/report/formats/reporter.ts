// Defines a reporter, which turns the result of a run into one format.

import type { Run } from '../../result/schema.ts';

export interface ReportContext {
  /** Path of run.json, as users see it. The run's other files lie beside it. */
  readonly resultPath: string;
  /** Path of the result's page, if there is one. */
  readonly page?: string | undefined;
  /** Path of the file that receives the report. If absent, the report is printed. */
  readonly file?: string | undefined;
  /** Colour and width of the terminal. Absent if the report goes to a file. */
  readonly terminal?: { readonly colour: boolean; readonly width: number };
}

export interface Reporter {
  /** Name for `--reporter NAME`. */
  readonly name: string;
  /** Describes the output for help and messages, such as 'the page'. */
  readonly makes: string;
  /** Name of the output file beside run.json, used if the user names no file. If absent, the report is printed. */
  readonly defaultFile?: string;
  /**
   * Returns the report, whole or in pieces. Import slow modules inside this function, because every help text loads all
   * reporters.
   */
  render(run: Run, context: ReportContext): string | Promise<string | Iterable<string>>;
}
