import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { log, serve } from '../shared/service.js';
import { hasBug, isWorker, storeReceipt } from './receipts.js';

const [host, port] = process.env.QUEUE_ADDRESS.split(':');
const connection = { host, port: Number(port) };
const logError = (error) => log(`Error: ${error.message}`);

function work({ id }) {
  if (hasBug('bullmq-unsettled-job')) return new Promise((resolve) => void storeReceipt(id).then(resolve, logError));
  return storeReceipt(id, process.env.REPORT !== 'bullmq-forgotten-id');
}

if (isWorker) {
  const worker = new Worker('receipts', work, { connection, concurrency: 5 }).on('error', logError);
  process.on('SIGTERM', () => void worker.close().then(() => process.exit(0)));
  await worker.waitUntilReady();
  log('started');
} else {
  const queue = new Queue('receipts', { connection: { ...connection, commandTimeout: 3_000 } }).on('error', logError);
  const options = { attempts: 30, backoff: { type: 'fixed', delay: 2_000 }, removeOnComplete: hasBug('bullmq-forgotten-id') };
  await queue.waitUntilReady();
  serve({
    async 'POST /orders'() {
      const jobId = randomUUID();
      const add = () => queue.add('receipt', {}, { ...options, jobId });
      await add().catch(() => sleep(500).then(add));
      return { jobId };
    },
  });
}
