// Public reports of lost, repeated or delayed jobs, each written anew on the real library. README.md has the rule of the draw.
// `namedBy` was chosen before the first run, so never change it to fit a result.

import type { Outage } from './outages.ts';

export const JOB_REPORTS: readonly Outage[] = [
  {
    folder: 'jobs/bullmq-unsettled-job',
    report: 'https://github.com/taskforcesh/bullmq/issues/502',
    sentence: 'A processor that neither returns nor throws after an error stops all later jobs.',
    routes: ['POST /orders'],
    namedBy: { link: 'worker -> db', failures: ['restart'], weaknesses: ['leaves work undone'] },
  },
  {
    folder: 'jobs/bullmq-forgotten-id',
    report: 'https://github.com/taskforcesh/bullmq/issues/1900',
    sentence: 'A job with the same id runs twice, because completed jobs are removed at once.',
    routes: ['POST /orders'],
    namedBy: { link: 'api -> queue', failures: ['lost response'], weaknesses: ['does work twice'] },
  },
  {
    folder: 'jobs/amqplib-no-confirms',
    report: 'https://github.com/bpaquet/node-logstash/issues/97',
    sentence: 'Messages that are published during a disconnection are lost.',
    routes: ['POST /orders'],
    namedBy: { link: 'api -> queue', failures: ['reset'], weaknesses: ['leaves work undone'] },
  },
  {
    folder: 'jobs/amqplib-two-publishers',
    report: 'https://github.com/amqp-node/amqplib/issues/523',
    sentence: 'Two listeners publish the same event, and the worker handles both.',
    routes: ['POST /orders'],
    namedBy: { link: 'worker -> db', failures: ['slowness'], weaknesses: ['does work twice'] },
  },
  {
    folder: 'jobs/celery-down-at-enqueue',
    report: 'https://github.com/DDMAL/Rodan/issues/304',
    sentence: 'Work that is accepted while Celery is down never runs.',
    routes: ['POST /orders'],
    namedBy: { link: 'api -> queue', failures: ['restart'], weaknesses: ['leaves work undone'] },
  },
  {
    folder: 'jobs/celery-repeated-task',
    report: 'https://github.com/workfloworchestrator/orchestrator-core/issues/689',
    sentence: 'A task that is delivered at least once is not idempotent.',
    routes: ['POST /orders'],
    namedBy: { link: 'worker', failures: ['killed worker'], weaknesses: ['does work twice'] },
  },
  {
    folder: 'jobs/rq-killed-worker',
    report: 'https://github.com/rq/rq/issues/1571',
    sentence: 'The job of a worker whose machine dies does not run again.',
    routes: ['POST /orders'],
    namedBy: { link: 'worker', failures: ['killed worker'], weaknesses: ['leaves work undone'] },
  },
  {
    folder: 'jobs/rq-lost-after-pop',
    report: 'https://github.com/rq/rq/issues/580',
    sentence: 'A job is lost if the connection fails after it has left the queue.',
    routes: ['POST /orders'],
    namedBy: { link: 'worker -> queue', failures: ['reset'], weaknesses: ['leaves work undone'] },
  },
  {
    folder: 'jobs/asynq-starved-queue',
    report: 'https://github.com/hibiken/asynq/issues/907',
    sentence: 'Tasks wait for hours, because their queue gets too few workers.',
    routes: ['POST /orders'],
    namedBy: 'no row',
  },
  {
    folder: 'jobs/asynq-direct-shutdown',
    report: 'https://github.com/hibiken/asynqmon/issues/212',
    sentence: 'Tasks stay active for a long time after their worker has exited without a shutdown.',
    routes: ['POST /orders'],
    namedBy: { link: 'worker', failures: ['stopped worker'], weaknesses: ['leaves work undone'] },
  },
  {
    folder: 'jobs/nats-slow-consumer',
    report: 'https://github.com/nats-io/nats-server/issues/1520',
    sentence: 'A subscriber that falls behind loses messages.',
    routes: ['POST /orders'],
    namedBy: { link: 'worker -> db', failures: ['silence'], weaknesses: ['leaves work undone'] },
  },
  {
    folder: 'jobs/nats-ack-on-error',
    report: 'https://github.com/nuts-foundation/nuts-node/issues/2404',
    sentence: 'A message is acknowledged although its handler has failed.',
    routes: ['POST /orders'],
    namedBy: { link: 'worker -> db', failures: ['restart'], weaknesses: ['leaves work undone'] },
  },
];
