// What SQL may do. SQLite asks its authorizer whenever it compiles a statement
// (sqlite.org/c3ref/set_authorizer.html), also again after a change of the schema. schema-check.ts
// covers what SQLite does not ask about.

import { constants } from 'node:sqlite';
import { DANGEROUS_FUNCTIONS, DETERMINISTIC_FUNCTIONS, reasonAgainst } from './functions.ts';
import { CURRENT_RULES, type Rules } from './rules.ts';
import { wordsInDefaults } from './sql-tokens.ts';

/** `internal`: our own statements. `explain`: shows a statement's plan without running it. */
export type SqlMode = 'internal' | 'write' | 'read' | 'explain';

export interface Denial {
  readonly code: 'forbidden-sql' | 'not-deterministic';
  readonly message: string;
}

/** What SQLite reported about a statement while compiling it. */
export interface StatementFacts {
  /** Tables that get rows, directly, through triggers or through foreign keys. */
  readonly insertsInto: Set<string>;
  /** Columns that are updated, directly or indirectly, by table. */
  readonly updates: Map<string, Set<string>>;
  /** Created or altered tables. */
  readonly touchedTables: Set<string>;
  /** Tables and views that got a trigger. */
  readonly triggeredTables: Set<string>;
  /** Whether it contains a SELECT. `VALUES` with several rows counts as one. */
  selects: boolean;
  /** Whether it reads the column `sql` of sqlite_master. */
  readsDefinitions: boolean;
  firesTriggers: boolean;
}

/** Our own tables share the users' database, and thus their transactions. */
export const INTERNAL_PREFIX = '_windtunnel_';
export const isInternal = (name: string | null) => name !== null && name.toLowerCase().startsWith(INTERNAL_PREFIX);

/**
 * Replicas read the planner's statistics when they open the database, at different times. A
 * different plan would insert rows in a different order, with different ids.
 */
const STATISTICS =
  'statistics are not kept: replicas would plan one statement differently. Give the planner a hint in the statement: INDEXED BY, CROSS JOIN or likelihood()';

/** PRAGMAs that only describe the schema, also as functions (`pragma_table_info`). For reads. */
const SCHEMA_PRAGMAS = new Set([
  'foreign_key_list',
  'index_info',
  'index_list',
  'index_xinfo',
  'table_info',
  'table_list',
  'table_xinfo',
]);

const {
  SQLITE_OK,
  SQLITE_DENY,
  SQLITE_ALTER_TABLE,
  SQLITE_ANALYZE,
  SQLITE_ATTACH,
  SQLITE_CREATE_INDEX,
  SQLITE_CREATE_TABLE,
  SQLITE_CREATE_TEMP_INDEX,
  SQLITE_CREATE_TEMP_TABLE,
  SQLITE_CREATE_TEMP_TRIGGER,
  SQLITE_CREATE_TEMP_VIEW,
  SQLITE_CREATE_TRIGGER,
  SQLITE_CREATE_VIEW,
  SQLITE_CREATE_VTABLE,
  SQLITE_DELETE,
  SQLITE_DETACH,
  SQLITE_DROP_INDEX,
  SQLITE_DROP_TABLE,
  SQLITE_DROP_TRIGGER,
  SQLITE_DROP_VIEW,
  SQLITE_FUNCTION,
  SQLITE_INSERT,
  SQLITE_PRAGMA,
  SQLITE_READ,
  SQLITE_RECURSIVE,
  SQLITE_REINDEX,
  SQLITE_SAVEPOINT,
  SQLITE_SELECT,
  SQLITE_TRANSACTION,
  SQLITE_UPDATE,
} = constants;

const TEMPORARY = new Set([
  SQLITE_CREATE_TEMP_INDEX,
  SQLITE_CREATE_TEMP_TABLE,
  SQLITE_CREATE_TEMP_TRIGGER,
  SQLITE_CREATE_TEMP_VIEW,
]);
/** Actions that change rows or the schema of the main database. */
const CHANGES = new Set([
  SQLITE_ALTER_TABLE,
  SQLITE_ANALYZE,
  SQLITE_CREATE_INDEX,
  SQLITE_CREATE_TABLE,
  SQLITE_CREATE_TRIGGER,
  SQLITE_CREATE_VIEW,
  SQLITE_DELETE,
  SQLITE_DROP_INDEX,
  SQLITE_DROP_TABLE,
  SQLITE_DROP_TRIGGER,
  SQLITE_DROP_VIEW,
  SQLITE_INSERT,
  SQLITE_REINDEX,
  SQLITE_UPDATE,
]);

export function noFacts(): StatementFacts {
  return {
    insertsInto: new Set(),
    updates: new Map(),
    touchedTables: new Set(),
    triggeredTables: new Set(),
    selects: false,
    readsDefinitions: false,
    firesTriggers: false,
  };
}

const forbidden = (message: string): Denial => ({ code: 'forbidden-sql', message });
const differs = (message: string): Denial => ({ code: 'not-deterministic', message });

/** The authorizer of one connection. Call `enter` before compiling or running SQL, then `leave`. */
export class SqlPolicy {
  /** The first refusal since `enter`, because SQLite's message says only "not authorized". */
  denial: Denial | undefined;
  /** Statements that were compiled under other rules must not be used again. */
  rules: Rules = CURRENT_RULES;
  /** Whether compiling stops at the first trigger or view. `firesTriggers` then says why. */
  refusesTriggers = false;
  #mode: SqlMode = 'internal';
  #keyword = '';
  #text = '';
  #wordsInDefaults: ReadonlySet<string> | undefined;
  #facts: StatementFacts = noFacts();

  /**
   * @param statement its text, and its main keyword
   * @param facts receives what the statement does
   */
  enter(mode: SqlMode, { keyword, text }: { readonly keyword: string; readonly text: string }, facts: StatementFacts): void {
    this.#mode = mode;
    this.#keyword = keyword;
    this.#text = text;
    this.#wordsInDefaults = undefined;
    this.#facts = facts;
    this.denial = undefined;
  }

  leave(): void {
    this.#mode = 'internal';
  }

  /** For DatabaseSync.setAuthorizer. `via` is the trigger or view that causes the access. */
  readonly authorize = (
    action: number,
    first: string | null,
    second: string | null,
    database: string | null,
    via: string | null,
  ) => {
    if (this.#mode === 'internal') return SQLITE_OK;
    if (this.refusesTriggers && via !== null) {
      this.#facts.firesTriggers = true;
      return SQLITE_DENY;
    }
    const denial = this.#judge(action, first, second, database);
    if (denial === undefined) {
      if (this.#mode === 'write') this.#note(action, first, second, via);
      return SQLITE_OK;
    }
    this.denial ??= via === null ? denial : { ...denial, message: `in '${via}': ${denial.message}` };
    return SQLITE_DENY;
  };

  #judge(action: number, first: string | null, second: string | null, database: string | null): Denial | undefined {
    switch (action) {
      case SQLITE_SELECT:
        return undefined;
      case SQLITE_READ:
        return this.#judgeRead(first, second);
      case SQLITE_FUNCTION: {
        const denial = this.#judgeFunction((second ?? '').toLowerCase());
        // Only newer versions of SQLite ask about a DEFAULT. schema-check.ts refuses it, in the same words for all of them.
        if (denial === undefined || (this.#keyword !== 'CREATE' && this.#keyword !== 'ALTER')) return denial;
        this.#wordsInDefaults ??= wordsInDefaults(this.#text);
        return this.#wordsInDefaults.has((second ?? '').toUpperCase()) ? undefined : denial;
      }
      case SQLITE_RECURSIVE:
        // A committed write must end on every replica, and again after every restart.
        if (this.#mode !== 'write') return undefined;
        return forbidden(
          'WITH RECURSIVE may never end, and a write cannot be stopped: run it as a read and write its rows as parameters',
        );
      case SQLITE_PRAGMA:
        return this.#judgePragma((first ?? '').toLowerCase());
      case SQLITE_ATTACH:
      case SQLITE_DETACH:
        return forbidden('other databases are out of reach: a replica has one');
      case SQLITE_TRANSACTION:
      case SQLITE_SAVEPOINT:
        return forbidden('the statements of one request already are one transaction');
      case SQLITE_CREATE_VTABLE:
        return forbidden('virtual tables are not replicated: use an ordinary table');
      default:
        return this.#judgeChange(action, first, second, database);
    }
  }

  #judgeChange(action: number, first: string | null, second: string | null, database: string | null): Denial | undefined {
    if (TEMPORARY.has(action))
      return forbidden('temporary tables, views and triggers do not survive a restart: create ordinary ones');
    if (!CHANGES.has(action)) return forbidden(`this kind of statement is not allowed (SQLite action ${action})`);
    if (this.#mode === 'read') return forbidden('a read cannot change anything: send this as a write');
    // ALTER TABLE also looks for its table in the temporary schema, which is empty.
    if (database === 'temp' && action === SQLITE_CREATE_TABLE)
      return forbidden('temporary tables do not survive a restart: create ordinary ones');
    const { keepsStatistics, guardsEveryRow } = this.rules;
    if (action === SQLITE_ANALYZE && !keepsStatistics) return forbidden(STATISTICS);
    if (action === SQLITE_ANALYZE && isInternal(first))
      return forbidden('ANALYZE without a table also counts rows of windtunnel itself: name your table');
    if (isInternal(first) || isInternal(second)) return reserved(isInternal(first) ? first : second);
    // DROP also deletes statistics. The leader may weigh one before the last statistics are gone.
    if (!keepsStatistics && first?.startsWith('sqlite_stat') === true && this.#keyword !== 'DROP') return forbidden(STATISTICS);
    if (guardsEveryRow && action === SQLITE_UPDATE && second === 'ROWID')
      return forbidden(`the row ids of '${first}' cannot be updated: declare an INTEGER PRIMARY KEY to have ids of your own`);
    if (first === 'sqlite_sequence' && (action === SQLITE_INSERT || (action === SQLITE_UPDATE && second === 'seq')))
      return forbidden('sqlite_sequence belongs to AUTOINCREMENT: insert a row with the id to continue from');
    return undefined;
  }

  #judgeRead(table: string | null, column: string | null): Denial | undefined {
    if (isInternal(table)) return reserved(table);
    if (table?.startsWith('pragma_') === true) return this.#judgePragma(table.slice('pragma_'.length));
    if (this.#mode !== 'write') return undefined;
    if (table === 'dbstat')
      return differs('dbstat describes the file of one replica: the files differ, although their content is the same');
    // The root page depends on how commands were batched. SQLite reads it for DROP and ALTER.
    const layout = table === 'sqlite_master' && column === 'rootpage' && this.#keyword !== 'DROP' && this.#keyword !== 'ALTER';
    return layout ? differs('rootpage describes the file of one replica: leave it out') : undefined;
  }

  #judgeFunction(name: string): Denial | undefined {
    if (DANGEROUS_FUNCTIONS.has(name)) return forbidden(`${name}() is not allowed`);
    if (this.#mode !== 'write' || DETERMINISTIC_FUNCTIONS.has(name)) return undefined;
    // ALTER TABLE calls internal functions, which SQLite lets nobody else call.
    if (this.#keyword === 'ALTER' && name.startsWith('sqlite_')) return undefined;
    return differs(`${name.startsWith('current_') ? name : `${name}()`} ${reasonAgainst(name)}`);
  }

  #judgePragma(name: string): Denial | undefined {
    if (this.#mode !== 'write') {
      if (SCHEMA_PRAGMAS.has(name)) return undefined;
      return forbidden(`PRAGMA ${name} is not allowed: a read may ask ${[...SCHEMA_PRAGMAS].join(', ')}`);
    }
    // ALTER TABLE ... ADD COLUMN checks the existing rows with it.
    if (this.#keyword === 'ALTER' && name === 'quick_check') return undefined;
    return forbidden(`PRAGMA ${name} is not allowed: it sets or describes one replica only`);
  }

  #note(action: number, first: string | null, second: string | null, via: string | null): void {
    const facts = this.#facts;
    if (via !== null && !via.startsWith(INTERNAL_PREFIX)) facts.firesTriggers = true;
    if (action === SQLITE_READ && first === 'sqlite_master' && second === 'sql') facts.readsDefinitions = true;
    if (action === SQLITE_SELECT) facts.selects = true;
    else if (action === SQLITE_INSERT && first !== null && !first.startsWith('sqlite_')) facts.insertsInto.add(first);
    else if (action === SQLITE_UPDATE && first !== null && !first.startsWith('sqlite_'))
      facts.updates.set(first, (facts.updates.get(first) ?? new Set<string>()).add(second ?? ''));
    else if (action === SQLITE_CREATE_TABLE && first !== null) facts.touchedTables.add(first);
    else if (action === SQLITE_ALTER_TABLE && second !== null) facts.touchedTables.add(second);
    else if (action === SQLITE_CREATE_TRIGGER && second !== null) facts.triggeredTables.add(second);
  }
}

function reserved(name: string | null): Denial {
  return forbidden(`'${name}' is reserved: names that begin with ${INTERNAL_PREFIX} belong to windtunnel`);
}
