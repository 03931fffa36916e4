import { defineScenario, openWebSocket, processes } from '@windtunnel/harness/scenario';

export default defineScenario({
  name: 'chat',
  description: 'Flows and a WebSocket load answer the heartbeats of a chat.',
  system: processes({ chat: { command: ['node', 'server.js'] } }),
  clients: { http: { hosts: { 'chat.example': '127.0.0.1' } }, grpc: { connections: 2 } },
  loads: {
    writers: {
      executor: 'constant-vus',
      vus: 2,
      duration: '10s',
      workload: {
        kind: 'function',
        async run({ http }) {
          const socket = await openWebSocket(http, '/chat', { name: 'join', heartbeat: ({ text }) => text === '2' && '3' });
          socket.send('hello');
          await socket.receive(({ text }) => text === 'ok', { name: 'greet' });
          socket.close();
        },
      },
    },
    readers: {
      executor: 'constant-vus',
      vus: 2,
      duration: '10s',
      workload: {
        kind: 'websocket',
        url: '/chat',
        pause: '1s',
        request: ({ user }) => ({ path: `/chat?user=${user}`, protocols: ['chat'] }),
        heartbeat: ({ text }) => text === '2' && '3',
      },
    },
  },
});
