// The list of all rows of the test at size.

import { BANK_ROWS } from './banks.ts';
import { COLLECTION_ROWS } from './collections.ts';
import { LOCK_ROWS } from './locks.ts';
import { LOG_ROWS } from './logs.ts';
import { NUMBER_ROWS } from './numbers.ts';
import { QUEUE_ROWS } from './queues.ts';
import { REGISTER_ROWS } from './registers.ts';
import type { AtSizeRow } from './row.ts';
import { TRANSACTION_ROWS } from './transactions.ts';

export const ROWS: readonly AtSizeRow[] = [
  ...REGISTER_ROWS,
  ...NUMBER_ROWS,
  ...COLLECTION_ROWS,
  ...QUEUE_ROWS,
  ...LOCK_ROWS,
  ...LOG_ROWS,
  ...BANK_ROWS,
  ...TRANSACTION_ROWS,
];
