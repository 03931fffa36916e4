/** The remedies for which drivers have settings. Other remedies stand in their detectors. */
export const REMEDIES = {
  timeouts: 'Set a timeout on connecting, on waiting for the pool, and on every call.',
  idleErrors:
    "Handle the errors of idle connections and background tasks too, and reconnect without a limit. In Node, listen to a client's 'error' event.",
  poolTest:
    'Let the pool test a connection before it lends it, or drop one that its peer has closed. Repeat a read once on a new connection.',
  singleWrite:
    'Do not repeat a write whose outcome is unknown, or give it a unique key that makes the repeat do nothing. If the repeat is harmless, accept it.',
  readOnly:
    'Close a connection when a write on it fails as read-only. If you rely on a maximum lifetime of connections, raise --recovery to it.',
  lockTimeout:
    'Let the database end the wait before it takes the whole pool: set lock_timeout or statement_timeout in PostgreSQL, or lock_wait_timeout in MySQL. Keep it below the size of the pool divided by the rate of requests to that table.',
} as const;
