import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'amqplib';
import { log, serve } from '../shared/service.js';
import { hasBug, isWorker, storeReceipt } from './receipts.js';

const logError = (error) => log(`Error: ${error.message}`);
let channel;

async function open() {
  const connection = await connect(`amqp://${process.env.QUEUE_ADDRESS}?heartbeat=10`, { timeout: 5_000, noDelay: true });
  connection.on('error', logError);
  const own = (await connection.createConfirmChannel()).on('error', logError);
  await own.assertQueue('receipts', { durable: true });
  if (isWorker) {
    await own.prefetch(10);
    await own.consume('receipts', (message) => void work(own, message).catch(logError));
  }
  connection.on('close', () => void keepOpening());
  channel = own;
}

function keepOpening() {
  return open().catch(() => sleep(500).then(keepOpening));
}

function work(own, message) {
  return storeReceipt(String(message.content), !hasBug('amqplib-two-publishers')).then(
    () => own.ack(message),
    () => sleep(1_000).then(() => own.nack(message)),
  );
}

function publish(id) {
  return new Promise((resolve, reject) => {
    channel.sendToQueue('receipts', Buffer.from(id), { persistent: true }, (error) => (error ? reject(error) : resolve()));
  });
}

async function acceptOrder() {
  const id = randomUUID();
  if (hasBug('amqplib-no-confirms')) publish(id).catch(logError);
  else await publish(id);
  // This stands for a second listener that forwards the same event.
  if (process.env.REPORT === 'amqplib-two-publishers') await publish(id);
  return { id };
}

await keepOpening();
if (isWorker) log('started');
else serve({ 'POST /orders': acceptOrder });
