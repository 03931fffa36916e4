// Logs the statements of node:sqlite and better-sqlite3 by wrapping their methods: see ../../../sqlite/statement-log.ts. Like
// preload.cjs, it must never throw, and keeps to the syntax of Node 10. It runs no statement on a connection of the application.

'use strict';

const { existsSync, fchmodSync, openSync, realpathSync, writeSync } = require('fs');
const { dirname, join } = require('path');
const { performance } = require('perf_hooks');
const { fileURLToPath, pathToFileURL } = require('url');

const MAX_TEXTS = 2000;
const MAX_TEXT_CHARACTERS = 100000;
const MAX_LOG_BYTES = 256 << 20;
const SCHEMA_QUERY = "SELECT sql FROM sqlite_master WHERE sql IS NOT NULL AND type <> 'trigger'";
const CHANGES_SCHEMA = /(^|[\s;])(create|drop|alter)\s/i;
const USES_TABLE = /\b(from|into|update)\b(?!\W+sqlite_master)/i;
const HAS_LIMIT = /\blimit\s+(\S+\s*,\s*)?[?:@$]/i;
/** Strings match too, so that their question marks are passed over. The group is the word before a placeholder that is a limit. */
const PLACEHOLDER = /'[^']*'|(?<=(\blimit\s+(?:\S+\s*,\s*)?)|)(?:\?\d*|[:@$]\w+)/gi;
const OTHER_DRIVER = /node_modules\/((?:@[^/]+\/)?[^/]*(?:sqlite|libsql|sqlcipher)[^/]*|@libsql)\//;

/**
 * @typedef {{ id: number, readSchema: () => string[], isInTransaction: () => boolean }} Connection
 * @typedef {{ connection: Connection, text: string }} Statement
 */

// Tests may replace the global clocks later.
const { timeOrigin } = performance;
const readClock = performance.now.bind(performance);
const now = () => timeOrigin + readClock();

/** @type {<T>(action: () => T) => T | undefined} */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/** @type {{ onStatement?: (fromMs: number, toMs: number, below: Function) => void }} */
const listeners = {};
/** @type {Map<string, number>} */
const texts = new Map();
/** @type {WeakMap<object, Statement>} */
const statements = new WeakMap();
let file;
let loggedBytes = 0;
let lastId = 0;
let lastSchema = { text: undefined, id: 0 };

/** Writes at once, because tests kill their servers. @type {(...fields: unknown[]) => void} */
function log(...fields) {
  if (loggedBytes > MAX_LOG_BYTES) return;
  if (file === undefined) {
    const thread = attempt(() => require('worker_threads').threadId) || 0;
    file = openSync(join(dirname(__dirname), `${process.pid}-${process.ppid}-${Math.round(now())}-${thread}.node.sql`), 'a');
    fchmodSync(file, 0o644);
  }
  const line = JSON.stringify(fields);
  loggedBytes += line.length;
  writeSync(file, `${loggedBytes > MAX_LOG_BYTES ? '["full"]' : line}\n`);
}

/** @type {(connection: Connection) => number} */
function findSchema(connection) {
  const definitions = connection.readSchema();
  if (definitions.join() !== lastSchema.text) {
    lastSchema = { text: definitions.join(), id: ++lastId };
    log('schema', lastSchema.id, definitions);
  }
  return lastSchema.id;
}

/**
 * Reads a file's schema on a connection of our own. With a write-ahead log, a reader blocks nobody. Without one, its lock could
 * fail a writer's commit, so it takes none if the driver accepts a URI.
 * @type {(path: string, query: (location: string) => object[]) => string[]}
 */
function readStoredSchema(path, query) {
  const unlocked = existsSync(`${path}-wal`) ? undefined : attempt(() => query(`${pathToFileURL(path).href}?immutable=1`));
  return (unlocked || query(path)).map(({ sql }) => String(sql));
}

/** Source: "Uniform Resource Identifiers" in SQLite's manual. @type {(location: unknown) => { path?: string, memoryName: string | null }} */
function locate(location) {
  const text = String(location);
  const [, name = text, options = ''] = /^file:([^?#]*)\??([^#]*)/.exec(text) || [];
  if (name === '' || name === ':memory:' || /\b(mode=memory|vfs=memdb)\b/.test(options))
    return { memoryName: /\b(cache=shared|vfs=memdb)\b/.test(options) ? name : '' };
  const path = name === text ? text : name.startsWith('/') ? fileURLToPath(`file:${name}`) : decodeURIComponent(name);
  return { path: attempt(() => realpathSync(path)), memoryName: null };
}

/** @type {(statement: Statement, hasFailed: boolean) => number} */
function findText({ connection, text }, hasFailed) {
  if (texts.has(text)) return texts.get(text);
  const start = text.slice(0, MAX_TEXT_CHARACTERS);
  const changesSchema = CHANGES_SCHEMA.test(start);
  if (changesSchema || texts.size >= MAX_TEXTS) texts.clear();
  const isUsual = !hasFailed && !changesSchema;
  const schema = isUsual && USES_TABLE.test(start) ? attempt(() => findSchema(connection)) : undefined;
  const id = ++lastId;
  log('text', id, start, schema);
  if (isUsual && start === text) texts.set(text, id);
  return id;
}

/**
 * Returns the id of the run.
 * @type {(statement: Statement, startMs: number, outcome: { error?: string, rows?: number, changed?: number, isOpen?: boolean }, below: Function) => number}
 */
function record(statement, startMs, { error, rows, changed, isOpen }, below) {
  const endMs = now();
  const { connection } = statement;
  const text = findText(statement, error !== undefined);
  const isInTransaction = attempt(connection.isInTransaction) === true;
  const id = ++lastId;
  log('run', id, text, connection.id, startMs, endMs - startMs, Number(isInTransaction), error, rows, changed, isOpen ? 1 : 0);
  if (listeners.onStatement) listeners.onStatement(startMs, endMs, below);
  return id;
}

/** Writes the number of each LIMIT in the place of its placeholder. @type {(statement: Statement, args: any[]) => Statement} */
function withLimits(statement, args) {
  if (!HAS_LIMIT.test(statement.text)) return statement;
  const isNamed = (arg) => Object.prototype.toString.call(arg) === '[object Object]';
  const named = args.find(isNamed) || {};
  const listed = [].concat(...args.filter((arg) => !isNamed(arg)));
  let next = 0;
  const text = statement.text.replace(PLACEHOLDER, (mark, limit, at) => {
    let value = mark in named ? named[mark] : named[mark.slice(1)];
    if (mark[0] === '?') value = listed[mark === '?' ? next++ : Number(mark.slice(1)) - 1];
    const isOffset = /^\s*,/.test(statement.text.slice(at + mark.length));
    return limit !== undefined && !isOffset && /^-?\d+$/.test(String(value)) ? String(value) : mark;
  });
  return { connection: statement.connection, text };
}

/** @type {(iterator: Iterator<unknown>, id: number) => void} */
function watchRows(iterator, id) {
  let rows = 0;
  let loggedRows = 0;
  let ms = 0;
  for (const method of ['next', 'return']) {
    const original = iterator[method];
    const watched = function watched(...args) {
      const startMs = now();
      const result = original.apply(this, args);
      ms += now() - startMs;
      if (!result.done) rows++;
      // A line for each row would cost more than the row.
      if (!result.done && rows < 2 * loggedRows) return result;
      loggedRows = rows;
      attempt(() => log('rows', id, ms, rows, result.done ? 0 : 1));
      return result;
    };
    Object.defineProperty(iterator, method, { value: watched, configurable: true, writable: true });
  }
}

/** Describes the result of each method that runs a statement. */
const OUTCOMES = {
  all: (rows) => ({ rows: rows.length }),
  get: (row) => ({ rows: row === undefined ? 0 : 1 }),
  run: ({ changes }) => ({ changed: Number(changes) }),
  iterate: () => ({ rows: 0, isOpen: true }),
  exec: () => ({}),
};
const STATEMENT_METHODS = ['all', 'get', 'run', 'iterate'];

/** @type {(prototype: object, method: string, describe: (self: object, args: unknown[]) => Statement | undefined) => void} */
function watchMethod(prototype, method, describe) {
  const original = prototype[method];
  if (typeof original !== 'function') return;
  prototype[method] = function watched(...args) {
    const statement = attempt(() => describe(this, args));
    if (statement === undefined || statement.connection === undefined || typeof statement.text !== 'string')
      return original.apply(this, args);
    const startMs = now();
    let result;
    try {
      result = original.apply(this, args);
    } catch (error) {
      attempt(() => record(statement, startMs, { error: String(error.errcode || error.code || error.name) }, watched));
      throw error;
    }
    attempt(() => {
      // Preparing counts only if it fails.
      if (method === 'prepare') return void statements.set(result, statement);
      const id = record(statement, startMs, OUTCOMES[method](result), watched);
      if (method === 'iterate') watchRows(result, id);
    });
    return result;
  };
}

/**
 * Replaces the class of a driver's connections. Returns a function that gives the connection of a database.
 * @param {Record<string, any>} driver
 * @param {{ database: string, statement: string }} classes the names of its exports
 * @param {(args: any[]) => boolean} hasForeignKeys gets the arguments of the constructor
 * @param {(Database: any, location: string) => object} openForReading
 */
function watchDriver(driver, classes, hasForeignKeys, openForReading) {
  const Database = driver[classes.database];
  const { prototype } = driver[classes.statement];
  const connections = new WeakMap();
  const query = (location) => {
    const own = openForReading(Database, location);
    try {
      // The further arguments are those of better-sqlite3: its wrapper of the database, and the modes for PRAGMA and EXPLAIN.
      return own.prepare(SCHEMA_QUERY, ...('inTransaction' in own ? [{}, false, false] : [])).all();
    } finally {
      own.close();
    }
  };
  const addConnection = (database, args) => {
    const { path, memoryName } = locate(args[0]);
    const connection = {
      id: ++lastId,
      readSchema: () => (memoryName === null ? readStoredSchema(path || locate(args[0]).path, query) : []),
      isInTransaction: () => database.isTransaction === true || database.inTransaction === true,
    };
    connections.set(database, connection);
    log('connection', connection.id, memoryName, Number(hasForeignKeys(args)));
  };
  driver[classes.database] = new Proxy(Database, {
    construct(target, args, newTarget) {
      const database = Reflect.construct(target, args, newTarget);
      attempt(() => addConnection(database, args));
      return database;
    },
  });
  const findConnection = (database) => connections.get(database);
  for (const method of ['prepare', 'exec'])
    watchMethod(Database.prototype, method, (database, [text]) => ({ connection: findConnection(database), text }));
  for (const method of STATEMENT_METHODS)
    watchMethod(prototype, method, (statement, args) => withLimits(statements.get(statement), args));
  return findConnection;
}

/** An import of a built-in module cannot be noticed, so the module is loaded now. */
function watchBuiltIn() {
  // oxlint-disable-next-line typescript/unbound-method -- it is only put back
  const { emitWarning } = process;
  // Node 22 would call the module experimental, also in a process that never uses it.
  process.emitWarning = () => {};
  const sqlite = attempt(() => require('node:sqlite'));
  process.emitWarning = emitWarning;
  if (sqlite === undefined) return;
  const findConnection = watchDriver(
    sqlite,
    { database: 'DatabaseSync', statement: 'StatementSync' },
    ([, options]) => !options || options.enableForeignKeyConstraints !== false,
    (Database, location) => new Database(location, { readOnly: true }),
  );
  require('module').syncBuiltinESMExports();
  const { prototype } = sqlite.DatabaseSync;
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object
  const { createTagStore } = prototype;
  if (createTagStore === undefined) return;
  // Tag stores share no prototype.
  prototype.createTagStore = function watched(...args) {
    const store = createTagStore.apply(this, args);
    for (const method of STATEMENT_METHODS)
      attempt(() =>
        watchMethod(store, method, (_, [parts, ...values]) =>
          withLimits({ connection: findConnection(this), text: parts.join('?') }, values),
        ),
      );
    return store;
  };
}

/** @type {(addon: Record<string, any>) => void} */
function watchBetterSqlite(addon) {
  watchDriver(
    addon,
    { database: 'Database', statement: 'Statement' },
    () => true,
    // The arguments after the names: not in memory, read-only, must exist, no timeout, and four options that are left out.
    (Database, location) => new Database(location, location, false, true, true, 0, null, null, null, null),
  );
}

function watchAddons() {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object
  const { dlopen } = process;
  process.dlopen = function watched(...args) {
    const result = dlopen.apply(this, args);
    attempt(() => {
      const [{ exports: addon }, path] = args;
      const [, driver] = OTHER_DRIVER.exec(path) || [];
      if (addon.StatementIterator && addon.Backup) watchBetterSqlite(addon);
      else if (driver !== undefined) log('driver', driver);
    });
    return result;
  };
}

attempt(watchBuiltIn);
attempt(watchAddons);

module.exports = listeners;
