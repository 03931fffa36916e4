// The job and the result of the process that counts instructions (program.ts).

export interface CountedBenchmark {
  readonly project: string;
  /** Path of the benchmark file, relative to the project. */
  readonly file: string;
  /** Name by which the file knows the benchmark. */
  readonly name: string;
  /** Path of the user's checkout. Modules from there are refused, because they may not match the measured commit. */
  readonly checkout?: string | undefined;
  /** Share of extra calls to make, which inflate the count per operation. Used to test the gate: 0.01 is 1 % more work. */
  readonly extraShare?: number | undefined;
}

export interface CountJob extends CountedBenchmark {
  /** Folder for callgrind's dumps and the result file. */
  readonly folder: string;
}

export interface InstructionCount {
  /** Instructions of the main thread for one operation. */
  readonly perOperation: number;
  /** Whether consecutive batches of calls had nearly equal counts. If not, `perOperation` is the median of the later half. */
  readonly isSteady: boolean;
}

export type CountAnswer =
  | ({ readonly is: 'counted' } & InstructionCount)
  | { readonly is: 'asynchronous' }
  | { readonly is: 'failed'; readonly error: string };

export const ANSWER_FILE = 'answer.json';
export const DUMP_FILE = 'dump';
export const VGDB_PREFIX = 'vgdb';

/** callgrind writes its count when this function of libuv is entered. `os.getPriority` calls it. */
export const MARKER = 'uv_os_getpriority';
