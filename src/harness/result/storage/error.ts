import { ExpectedError } from '../../../runtime/exit-code.ts';

export type ResultErrorCode =
  | 'missing'
  | 'unreadable'
  | 'ambiguous'
  | 'empty'
  | 'truncated'
  | 'not-json'
  | 'not-a-result'
  | 'newer-schema'
  | 'invalid'
  | 'not-written';

/** A result that cannot be found, read or written. The message says which, why and what to do. */
export class ResultError extends ExpectedError {
  override readonly name = 'ResultError';
  readonly code: ResultErrorCode;

  constructor(code: ResultErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
