// The job of the Node workers, and the switches that they share.

import { setTimeout as sleep } from 'node:timers/promises';
import { pool } from '../shared/database.js';
import { isBroken } from '../shared/service.js';

export const isWorker = process.env.ROLE === 'worker';
export const hasBug = (report) => isBroken && process.env.REPORT === report;

export async function storeReceipt(id, isUnique = true) {
  await sleep(150);
  await pool.query(
    isUnique ? 'insert into unique_receipts values ($1) on conflict do nothing' : 'insert into receipts values ($1)',
    [id],
  );
}
