// Each marked line must be an error. `npm run typecheck` is the test.

import type { ActorRef, ActorSystem, ReplyTo } from './system.ts';

interface Request {
  readonly type: 'double';
  readonly value: number;
  readonly replyTo: ReplyTo<number>;
}

export function misuse(system: ActorSystem, ref: ActorRef<Request>): unknown {
  // @ts-expect-error -- not a message of this actor
  ref.tell('hello');
  // @ts-expect-error -- the reply is a number
  void ref.ask<string>((replyTo) => ({ type: 'double', value: 1, replyTo }), { timeoutMs: 1 });
  // @ts-expect-error -- whoever accepts only strings cannot stand in for whoever accepts more
  const wider: ActorRef<string | number> = system.spawn<string>(() => ({ receive: () => {} }));
  // @ts-expect-error -- a reference that was looked up accepts nothing until its type is claimed
  system.lookup('x')?.tell('hello');
  // @ts-expect-error -- an actor receives one by one or in batches, not both
  system.spawn<string>(() => ({ receive: () => {}, receiveBatch: () => {} }));
  return wider;
}

export function use(system: ActorSystem): unknown {
  const narrower: ActorRef<'a'> = system.spawn<string>(() => ({ receive: () => {} }));
  const plain: ActorRef<string> = system.spawn<string>(() => ({ receive: () => {} }), {
    mailbox: { capacity: 1, whenFull: 'wait' },
  });
  return [narrower, plain];
}
