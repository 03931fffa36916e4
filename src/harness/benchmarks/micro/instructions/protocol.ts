// What a counting process (program.ts) is asked, and what it answers.

export interface CountedBenchmark {
  readonly project: string;
  /** Relative to the project. */
  readonly file: string;
  /** Name by which the file knows the benchmark. */
  readonly name: string;
  /** Checkout whose modules are refused, because they belong to no commit. */
  readonly checkout?: string | undefined;
  /** Share of calls that are made and not credited, to test the gate. 0.01 is 1 % more work. */
  readonly extraShare?: number | undefined;
}

export interface CountJob extends CountedBenchmark {
  /** Receives callgrind's dumps, and the answer. */
  readonly folder: string;
}

export interface InstructionCount {
  /** Instructions of the main thread for one operation. */
  readonly perOperation: number;
  /** Whether stretches in a row agreed. If not, `perOperation` is the median of the last ones. */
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
