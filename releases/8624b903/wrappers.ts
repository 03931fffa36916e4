// Calls and wraps the functions that this release added, and writes values of its new types by hand.

import assert from 'node:assert/strict';
import {
  type CallOptions,
  type defineExecutor,
  type defineWorkload,
  type FlowContext,
  type Member,
  openWebSocket,
  processes,
  type RecordedOperation,
  type Service,
  submitForm,
  type TlsOptions,
  type WorkloadOf,
} from '@windtunnel/harness/scenario';

const closed: string[] = [];
const db: Service = {
  command: ['db'],
  ready({ name, onStop }) {
    onStop(() => closed.push(name));
    return true;
  },
};
const member = {
  name: 'a',
  index: 0,
  port: 1,
  ports: {},
  endpoint: 'a:1',
  endpoints: {},
  address: (to: string) => to,
  addresses: () => [],
  onStop: (cleanUp: () => unknown) => void cleanUp(),
} satisfies Member;
const ready = processes({ db }).services['db']?.ready;
assert.equal(typeof ready === 'function' && (await ready({ ...member, host: 'a', data: '/data' })), true);
assert.deepEqual(closed, ['a']);

export async function signIn({ http }: FlowContext, user: string): Promise<number> {
  const { status } = await submitForm(http, await http.get('/login'), { user }, { expectRedirect: true });
  const socket = await openWebSocket(http, '/chat', { keepOpen: true, query: { user } });
  return status + (await socket.receive(({ text }) => text === 'ok')).text.length;
}

export const withToken = (chat: WorkloadOf<'websocket'>): WorkloadOf<'websocket'> => ({
  ...chat,
  request: async (context) => ({ ...(await chat.request?.(context)), headers: { 'x-user': String(context.user) } }),
  heartbeat: (message) => (message.text === '2' ? '3' : chat.heartbeat?.(message)),
});

export const resizing: Pick<Parameters<typeof defineExecutor>[0], 'withRate' | 'withUsers'> = {
  withUsers: (load, users) => ({ ...load, size: users }),
  withRate: (load, ratePerSecond) => ({ ...load, size: Math.ceil(ratePerSecond) }),
};
export const refusing: Pick<Parameters<typeof defineWorkload>[0], 'refusesForMs'> = { refusesForMs: () => 1_000 };

export const tls: TlsOptions = { pfx: 'client.pfx', passphrase: 'example' };
export const call: CallOptions = { maxAnswerBytes: 1_024 };
export const stillOpen = (history: RecordedOperation[]): RecordedOperation[] => history.filter(({ isClosed }) => !isClosed);
