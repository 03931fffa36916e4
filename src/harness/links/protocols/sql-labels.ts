// Names the statements of SQL databases.

import { nameMaskedSql } from '../../../telemetry/literals.ts';
import { maskSqlValues } from '../../../telemetry/sql-values.ts';
import { MAX_STATEMENT_CHARACTERS } from '../../../telemetry/statement-names.ts';
import { cacheByText } from './text-cache.ts';
import { type CallLabel, parseTrace } from './wire-protocol.ts';

/** Limit for the prepared statements of one connection. Beyond it, the oldest one loses its name. */
const MAX_PREPARED = 10_000;

/** Statements that manage a session or a transaction, and those with which pools test a connection. */
const CONTROL =
  /^(?:(?:begin(?! not atomic)|start transaction|commit|end|rollback|abort|savepoint|release|set(?! statement\b)|reset|discard|deallocate|prepare|close|use|show|listen|unlisten)\b|select (?:\?$|@@|pg_advisory_unlock_all)|$)/i;

export class SqlLabels {
  /** The label of a statement whose preparation was not seen. */
  readonly unknown: CallLabel;
  readonly #protocol: string;
  readonly #byMaskedText = cacheByText((masked): CallLabel => {
    const isControl = masked.split(';').every((statement) => CONTROL.test(statement.trim().replace(/\s+/, ' ')));
    const name = nameMaskedSql(masked) || '(empty)';
    return this.#create(name, isControl ? 'control' : undefined, masked.length > MAX_STATEMENT_CHARACTERS ? name : masked);
  });

  constructor(protocol: 'postgresql' | 'mysql') {
    this.#protocol = protocol;
    this.unknown = this.#create('(other)', undefined);
  }

  statement(text: string, hasBackslashEscapes: boolean): CallLabel {
    const label = this.#byMaskedText(maskSqlValues(text, { isMysql: this.#protocol === 'mysql', hasBackslashEscapes }));
    // This is the format of sqlcommenter.
    const trace = parseTrace(/[*,] ?traceparent='([\da-f-]{55})'/.exec(text)?.[1]);
    return trace === undefined ? label : { ...label, trace };
  }

  control(name: string): CallLabel {
    return this.#create(name, 'control');
  }

  /** Returns the label of a round trip that only prepares a statement. */
  preparation({ name }: CallLabel): CallLabel {
    return this.control(`PREPARE ${name}`);
  }

  #create(name: string, role: CallLabel['role'], sql?: string): CallLabel {
    return { protocol: this.#protocol, kind: 'statement', name, role, trace: undefined, sql };
  }
}

export function rememberPrepared<Key>(prepared: Map<Key, CallLabel>, key: Key, label: CallLabel): void {
  prepared.set(key, label);
  if (prepared.size > MAX_PREPARED) prepared.delete(prepared.keys().next().value as Key);
}
