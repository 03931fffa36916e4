import { createHash, type Hash, randomBytes } from 'node:crypto';
import type { RecordedCall, RecordedStatement } from './records.ts';

export const MAX_KEPT_CALLS = 50_000;
const DIGEST_LENGTH = 11;

/** The single calls that all links of a process keep, and the salt of their digests. */
export class CallLog {
  readonly calls: RecordedCall[] = [];
  readonly statements: RecordedStatement[] = [];
  /** The salt never leaves the process, so nobody can test a guessed body or key against a stored digest. */
  readonly #salt = randomBytes(16);

  add(call: RecordedCall): void {
    if (this.calls.length < MAX_KEPT_CALLS) this.calls.push(call);
  }

  addStatement(statement: RecordedStatement): void {
    if (this.statements.length < MAX_KEPT_CALLS) this.statements.push(statement);
  }

  startHash(text: string): Hash {
    return createHash('sha256').update(this.#salt).update(text);
  }
}

export function finishHash(hash: Hash): string {
  return hash.digest('base64url').slice(0, DIGEST_LENGTH);
}
