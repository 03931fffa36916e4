// Fixed interleavings of the connections A and B. The table `t` begins with the rows (1, 10) and (2, 20), and `?` gets the value 1.
//
// 'A: SQL' runs a statement. 'A waits: SQL' goes on when the statement waits for a lock, and 'A ends' awaits it. 'A is cancelled'
// cancels it. 'C closes' opens and closes a third connection, on which a link may ask for plans in the middle of the play.

const READ = 'SELECT v FROM t WHERE id = ?';
const LOCK = 'SELECT v FROM t WHERE id = ? FOR UPDATE';
const ADD = 'UPDATE t SET v = v + 1 WHERE id = ?';
const ADD_OTHER = 'UPDATE t SET v = v + 2 WHERE id = 2';
const NOTE = 'INSERT INTO t VALUES (3, 30)';
const SUM = 'SELECT sum(v) AS v FROM t WHERE id > 0';

/** Source of the anomalies: Berenson and others, "A Critique of ANSI SQL Isolation Levels". B is never blocked on these levels. */
const ANOMALIES = {
  'dirty-read': [`B: BEGIN`, `B: ${ADD}`, 'C closes', `A: ${READ}`, 'B: ROLLBACK', `A: ${READ}`, 'A: COMMIT'],
  'fuzzy-read': [`A: ${READ}`, 'C closes', `B: ${ADD}`, `A: ${READ}`, 'A: COMMIT'],
  phantom: [`A: ${SUM}`, `B: ${NOTE}`, 'C closes', `A: ${SUM}`, 'A: COMMIT'],
  'lost-update': [
    `A: ${READ}`,
    `A: ${NOTE}`,
    `B: ${ADD}`,
    `A: ${LOCK}`,
    'C closes',
    'A: UPDATE t SET v = 0 WHERE id = ?',
    'A: COMMIT',
  ],
  'lock-then-read': [`A: ${LOCK}`, `B: ${ADD_OTHER}`, 'C closes', `A: ${SUM}`, 'A: COMMIT'],
};
const WRITE_SKEW = [`A: ${SUM}`, `B: ${SUM}`, `A: ${ADD}`, 'C closes', `B: ${ADD_OTHER}`, 'A: COMMIT', 'B: COMMIT'];
const LEVELS = ['READ UNCOMMITTED', 'READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'];

const HOLD = ['B: BEGIN', `B: ${ADD}`, 'A: BEGIN', `A: ${NOTE}`];
const OF_SERVERS = {
  cancellation: [...HOLD, `A waits: ${LOCK}`, 'C closes', 'A is cancelled', 'A ends', 'B: COMMIT', 'A: COMMIT'],
  'skip-locked': [...HOLD, 'C closes', `A: ${LOCK} NOWAIT`, 'A: ROLLBACK', `A: ${LOCK} SKIP LOCKED`, 'B: COMMIT'],
  savepoint: [
    'A: BEGIN',
    `A: ${ADD}`,
    'A: SAVEPOINT s',
    `A: ${ADD_OTHER}`,
    'A: SELECT nil FROM t',
    'C closes',
    'A: ROLLBACK TO s',
    'A: COMMIT',
  ],
};

function listOnLevels(levels, begin, anomalies) {
  return levels.flatMap((level) =>
    Object.entries(anomalies).map(([name, steps]) => [
      `${name}-${level.toLowerCase().replace(' ', '-')}`,
      [...begin(level), ...steps],
    ]),
  );
}

const beginBoth = (level) => ['A', 'B'].map((name) => `${name}: BEGIN ISOLATION LEVEL ${level}`);
const postgresql = {
  ...Object.fromEntries(listOnLevels(LEVELS.slice(1), (level) => beginBoth(level).slice(0, 1), ANOMALIES)),
  ...Object.fromEntries(listOnLevels(LEVELS.slice(2), beginBoth, { 'write-skew': WRITE_SKEW })),
  ...OF_SERVERS,
  'closed-in-transaction': ['A: BEGIN', `A: ${ADD}`, 'A closes', `B: ${LOCK} NOWAIT`],
  'lock-timeout': ['A: SET lock_timeout = 20', ...HOLD, `A: ${LOCK}`, 'B: COMMIT', 'A: COMMIT'],
  'table-lock': ['B: BEGIN', 'B: LOCK TABLE t', `A waits: ${READ}`, 'C closes', 'A is cancelled', 'A ends', 'B: COMMIT'],
  // The session whose timeout ends first is the victim.
  deadlock: [
    "B: SET deadlock_timeout = '1h'",
    'A: SET deadlock_timeout = 1',
    ...HOLD,
    `A: ${ADD_OTHER}`,
    'B waits: SELECT v FROM t WHERE id = 2 FOR UPDATE',
    'C closes',
    `A: ${LOCK}`,
    'B ends',
    'A: COMMIT',
    'B: COMMIT',
  ],
  // The planner runs a stable function, which keeps the plan of its query. For two rows, that plan has no index.
  'cached-plan': [
    'A: ANALYZE t',
    "A: CREATE OR REPLACE FUNCTION find() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT v FROM t WHERE id = 1); END'",
    'A: BEGIN',
    'A: SELECT id FROM t WHERE v = find()',
    'C closes',
    'A: SELECT find()',
    "A: SELECT idx_scan FROM pg_stat_xact_user_tables WHERE relname = 't'",
    'A: COMMIT',
  ],
};

// On the strictest level, MySQL's reads lock their rows.
const beginOnce = (level) => [`A: SET TRANSACTION ISOLATION LEVEL ${level}`, 'A: BEGIN'];
const mysql = {
  ...Object.fromEntries(listOnLevels(LEVELS.slice(0, 3), beginOnce, ANOMALIES)),
  ...OF_SERVERS,
  'closed-in-transaction': ['A: BEGIN', `A: ${ADD}`, 'A closes', `B: ${LOCK}`],
  'write-skew': ['A: BEGIN', 'B: BEGIN', ...WRITE_SKEW],
  'shared-lock': [...beginOnce(LEVELS[3]), `A: ${READ}`, `B waits: ${ADD}`, 'C closes', `A: ${READ}`, 'A: COMMIT', 'B ends'],
  'snapshot-conflict': ['A: SET innodb_snapshot_isolation = ON', 'A: BEGIN', ...ANOMALIES['lost-update']],
  'level-of-one-statement': [
    'B: BEGIN',
    `B: ${ADD}`,
    `A: SET TRANSACTION ISOLATION LEVEL ${LEVELS[0]}`,
    `A: ${SUM}`,
    'B: ROLLBACK',
  ],
  'lock-timeout': ['A: SET innodb_lock_wait_timeout = 1', ...HOLD, `A: ${LOCK}`, 'B: COMMIT', 'A: COMMIT'],
  // The transaction that has written less is the victim.
  deadlock: [
    ...HOLD,
    'B: INSERT INTO t VALUES (4, 0), (5, 0), (6, 0), (7, 0), (8, 0)',
    `A: ${ADD_OTHER}`,
    'B waits: SELECT v FROM t WHERE id = 2 FOR UPDATE',
    'C closes',
    `A: ${LOCK}`,
    'B ends',
    'A: COMMIT',
    'B: COMMIT',
  ],
};

const TEMPORARY = ['A: CREATE TEMP TABLE own (n)', 'A: BEGIN', 'A: SELECT n FROM temp.own'];
const OF_SQLITE = {
  'dirty-read': ['A: BEGIN', ...ANOMALIES['dirty-read']],
  'fuzzy-read': ['A: BEGIN', ...ANOMALIES['fuzzy-read']],
  'lost-update': ['A: BEGIN', `A: ${READ}`, `B: ${ADD}`, `A: ${ADD_OTHER}`, 'A: COMMIT'],
  deadlock: ['A: BEGIN', 'B: BEGIN', ...WRITE_SKEW],
  savepoint: OF_SERVERS.savepoint,
  'read-after-temporary': [...TEMPORARY, `B: ${ADD}`, `A: ${READ}`, 'A: COMMIT'],
  'write-after-temporary': [...TEMPORARY, `B: ${ADD}`, `A: ${ADD_OTHER}`, 'A: COMMIT'],
};
const sqlite = Object.fromEntries(listOnLevels(['WAL', 'DELETE'], (mode) => [`A: PRAGMA journal_mode = ${mode}`], OF_SQLITE));

export const PLAYS = { postgresql, mysql, sqlite };
