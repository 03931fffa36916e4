// Mistakes in a scenario that the compiler must find. `npm run typecheck` compiles this file, and nothing runs it.

import type {
  ClientContext,
  FaultContext,
  FlowContext,
  GrpcWorkload,
  HttpWorkload,
  IterationContext,
  Member,
  WorkloadOf,
} from './scenario.ts';

export async function flow({ http, acknowledge }: FlowContext): Promise<unknown[]> {
  const reply = await http.get('/');
  const stream = await http.stream('/events');
  acknowledge('orders', 1);
  // @ts-expect-error The first argument is a name.
  acknowledge(1, 1);
  return [
    reply.timings.waiting satisfies number,
    // @ts-expect-error The field is misspelt.
    reply.timings.wiating,
    // @ts-expect-error The field is misspelt.
    stream.timings.wiating,
    // @ts-expect-error `await` is missing.
    http.get('/').status,
  ];
}

export async function checks({ http, check }: FlowContext, anything: unknown): Promise<void> {
  const reply = await http.get('/');
  check('any value', anything);
  check('a field', reply.json().id);
  check('a match', /a/.exec(reply.text()));
  // @ts-expect-error `await` is missing.
  check('a promise', http.get('/'));
}

export async function checkedClient({ http }: ClientContext): Promise<unknown[]> {
  const reply = await http.request('HEAD', '/', { expect: 404 });
  // @ts-expect-error The arguments are a method, a URL and options.
  await http.request(1, 2, 3);
  return [
    reply.url satisfies string,
    // @ts-expect-error The body is bytes.
    reply.body.trim(),
    // @ts-expect-error The field is misspelt.
    reply.timings.wiating,
  ];
}

export async function wrapRequests(http: HttpWorkload, grpc: GrpcWorkload, context: IterationContext): Promise<unknown[]> {
  if (http.request === undefined || typeof grpc.request !== 'function') return [];
  const message = grpc.request(context);
  return [
    (await http.request(context)).path,
    // @ts-expect-error `await` is missing, and the function may be async.
    http.request(context).path,
    // @ts-expect-error `await` is missing, and the function may be async.
    'length' in message ? undefined : message['id'],
  ];
}

export const asyncRequests: readonly [HttpWorkload, GrpcWorkload] = [
  { kind: 'http', url: '/', request: async ({ user }) => ({ path: `/users/${user}` }) },
  { kind: 'grpc', method: 'shop.Users/Get', request: async ({ user }) => ({ id: user }) },
];

export const chat: WorkloadOf<'websocket'> = {
  kind: 'websocket',
  url: '/chat',
  opened({ send, random }) {
    send(random.float());
    // @ts-expect-error The method is misspelt.
    send(random.flaot());
  },
};

export function otherContexts(member: Member, { system }: FaultContext): unknown[] {
  return [
    // @ts-expect-error The argument is a function.
    member.onStop('later'),
    // @ts-expect-error The fault does not list this part in `needs`, so the system may lack it.
    system.processes.crash('n1'),
  ];
}
