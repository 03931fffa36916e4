// Full mailboxes, many actors and many open asks, and every way in which a message, an ask or an actor ends.

import type { SizedBenchmark, SizedState } from '../../src/harness/benchmarks/micro/benchmark.ts';
import {
  type ActorContext,
  type ActorRef,
  ActorSystem,
  type FullPolicy,
  type ReplyTo,
  type SupervisionOptions,
} from '../../src/reference/actor/system.ts';
import { assert, known } from '../../src/runtime/assert.ts';
import { settle } from '../../src/runtime/virtual-clock.ts';
import { DOWN, expectFailure, FOREVER_MS, hang, keepWaiting, repeat, sized, WaitingClock } from './sized-benchmark.ts';

/** The limit is the default capacity of a mailbox. */
const MESSAGES = [100, 10_000] as const;
const ACTORS = [2, 3_000] as const;

/** The actor calls its message. */
type Job = (context: ActorContext<Job>) => void | Promise<void>;

interface Stage {
  readonly system: ActorSystem;
  readonly clock: WaitingClock;
}

const worker = (): { receive: (job: Job, context: ActorContext<Job>) => ReturnType<Job> } => ({
  receive: (job, context) => job(context),
});
const rest: Job = () => {};
const crash: Job = () => {
  throw DOWN;
};

function onStage(
  name: string,
  sizes: SizedBenchmark['sizes'],
  start: (stage: Stage, size: number) => SizedState | Promise<SizedState>,
): SizedBenchmark {
  return sized(name, sizes, async (size) => {
    const clock = new WaitingClock();
    const system = new ActorSystem({ clock, onEvent() {} });
    // The hook keeps the system alive, and with it the actors that the operation does not use.
    return { ...(await start({ system, clock }, size)), close: () => system.statistics() };
  });
}

function ask<T>(
  actor: ActorRef<Job>,
  job: (replyTo: ReplyTo<T>, context: ActorContext<Job>) => void,
  timeoutMs = FOREVER_MS,
): Promise<T> {
  return actor.ask<T>((replyTo) => (context) => job(replyTo, context), { timeoutMs });
}

/** Resolves when the actor has handled all earlier messages. */
function ping(actor: ActorRef<Job>): Promise<boolean> {
  return ask<boolean>(actor, (replyTo) => replyTo.tell(true));
}

function overflowing(whenFull: Exclude<FullPolicy, 'wait'>): SizedBenchmark {
  return onStage(`full-mailbox-${whenFull}`, MESSAGES, async ({ system }, capacity) => {
    const actor = system.spawn<Job>(worker, { mailbox: { capacity, whenFull } });
    actor.tell(hang);
    await settle();
    for (let at = 0; at < capacity; at++) actor.tell(rest);
    const operation = (): unknown => {
      try {
        // Each message is a new object, so that keeping it shows as a leak.
        actor.tell(() => {});
      } catch (error) {
        assert(whenFull === 'reject', 'only this policy throws');
        return error;
      }
      return actor;
    };
    return { operation };
  });
}

/** The actor has received many asks, and answers none of them. */
function amongAsks(name: string, operate: (actor: ActorRef<Job>, clock: WaitingClock) => Promise<unknown>): SizedBenchmark {
  return onStage(name, [2, 5_000], async ({ system, clock }, open) => {
    const actor = system.spawn<Job>(worker);
    keepWaiting(open, () => ask(actor, () => {}));
    await ping(actor);
    return { operation: () => operate(actor, clock) };
  });
}

/** The operation runs beside many children of one parent. */
function amongChildren(
  name: string,
  supervision: SupervisionOptions,
  operate: (child: ActorRef<Job>, stage: Stage) => Promise<unknown>,
): SizedBenchmark {
  return onStage(name, ACTORS, async (stage, children) => {
    const parent = stage.system.spawn<Job>(worker, { supervision: { onFailure: 'resume' } });
    const { spawn } = await ask<ActorContext<Job>>(parent, (replyTo, context) => replyTo.tell(context));
    repeat(children, () => spawn<Job>(worker));
    let id = '';
    const operation = (): Promise<unknown> => {
      const child = stage.system.lookup<Job>(id) ?? spawn<Job>(worker, { supervision });
      id = child.id;
      return operate(child, stage);
    };
    return { operation };
  });
}

export const ACTOR_SIZES: readonly SizedBenchmark[] = [
  onStage('deep-mailbox', MESSAGES, ({ system }, messages) => {
    const actor = system.spawn<Job>(worker);
    const operation = (): Promise<boolean> => {
      for (let at = 1; at < messages; at++) actor.tell(() => {});
      return ping(actor);
    };
    return { operationsPerCall: messages, operation };
  }),
  onStage('large-batch', MESSAGES, ({ system }, messages) => {
    const actor = system.spawn<Job>(() => ({ receiveBatch: (jobs, context) => jobs.forEach((job) => void job(context)) }));
    const operation = (): Promise<boolean> => {
      for (let at = 1; at < messages; at++) actor.tell(() => {});
      return ping(actor);
    };
    return { operationsPerCall: messages, operation };
  }),
  onStage('many-waiting-senders', MESSAGES, ({ system }, senders) => {
    const actor = system.spawn<Job>(worker, { mailbox: { capacity: 16, whenFull: 'wait' } });
    return { operationsPerCall: senders, operation: () => Promise.all(repeat(senders, () => actor.tell(rest))) };
  }),
  onStage('many-busy-actors', ACTORS, ({ system }, size) => {
    const actors = repeat(size, () => system.spawn<Job>(worker));
    const operation = (): Promise<boolean> => {
      for (const actor of actors) actor.tell(rest);
      return ping(known(actors.at(-1), 'there are actors'));
    };
    return { operationsPerCall: size, operation };
  }),
  overflowing('reject'),
  overflowing('drop-oldest'),
  overflowing('drop-newest'),
  amongAsks('ask-ends-well', ping),
  amongAsks('ask-ends-failed', (actor) =>
    expectFailure(
      'down',
      ask(actor, (replyTo) => replyTo.fail(DOWN)),
    ),
  ),
  amongAsks('ask-ends-at-timeout', (actor, clock) =>
    expectFailure(
      'AskTimeoutError',
      ask(actor, () => clock.advance(1), 1),
    ),
  ),
  amongChildren('child-resumes', { onFailure: 'resume' }, (child) =>
    expectFailure(
      'AskFailedError',
      ask(child, (_, context) => void crash(context)),
    ),
  ),
  amongChildren(
    'child-restarts',
    { backoffBaseMs: 1, backoffCapMs: 1, windowMs: 100, maxRestarts: 1_000 },
    async (child, { clock }) => {
      child.tell(crash);
      while (clock.pendingTimers === 0) await settle();
      clock.advance(1);
      return ping(child);
    },
  ),
  amongChildren('child-escalates', { onFailure: 'escalate' }, async (child) => {
    child.tell(crash);
    await settle();
    return child.stop().then(() => child);
  }),
  amongChildren('child-stops', {}, (child) => child.stop({ drain: true }).then(() => child)),
  onStage('stop-with-full-mailbox', MESSAGES, ({ system }, messages) => {
    const operation = async (): Promise<unknown> => {
      const actor = system.spawn<Job>(worker);
      for (let at = 0; at < messages; at++) actor.tell(() => {});
      await actor.stop();
      return actor;
    };
    return { operationsPerCall: messages, operation };
  }),
  sized('shutdown-of-many', ACTORS, (actors) => {
    const operation = (): Promise<unknown> => {
      const system = new ActorSystem();
      repeat(actors, () => system.spawn<Job>(worker));
      return system.shutdown({ timeoutMs: FOREVER_MS });
    };
    return { operationsPerCall: actors, operation };
  }),
];
