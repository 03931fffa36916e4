// Writes a drawn cluster as a git project. BASE is its commit, and HEAD its working tree.

import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterSettings } from './draw-cluster.ts';

export function writeCluster(folder: string, base: ClusterSettings, head = base, more = ''): void {
  const { members, entry, fault } = base;
  const faults = fault === undefined ? '' : `{ kind: '${fault}', target: 'follower', at: '1s', duration: '1500ms' }`;
  const choose = {
    leader: 'async () => (leader ??= (await Promise.all(addresses.db.map(roleOf))).indexOf("leader"))',
    any: 'async () => turn++ % addresses.db.length',
    first: 'async () => 0',
  }[entry];
  mkdirSync(folder, { recursive: true });
  copyFileSync(join(import.meta.dirname, 'member.js'), join(folder, 'member.mjs'));
  writeFileSync(
    join(folder, 'store.scenario.ts'),
    `import { defineScenario, processes } from '@windtunnel/harness/scenario';
const roleOf = async (address) => (await fetch(\`http://\${address}/role\`)).text();
let turn = 0;
export default defineScenario({
  name: 'store', description: 'A drawn cluster.', warmup: 0, recovery: '2500ms', operationTimeout: '${fault ? '3s' : '30s'}', ${more}
  system: processes({ db: { count: ${members}, ports: ['peer'], metrics: '/metrics', readyWithin: '60s', role: ({ endpoint }) => roleOf(endpoint),
    command: ({ index, ports, data, addresses }) => [process.execPath, 'member.mjs', String(index), String(ports.peer), data, ...addresses('db', 'peer')] } }),
  faults: [${faults}],
  loads: { clients: { executor: 'constant-vus', vus: 2, duration: '${fault ? 5 : 1}s', workload: { kind: 'registers', keys: 5, mix: { read: 1, write: 1 }, compareMembers: false,
    client: ({ http, addresses }) => {
      let leader;
      const choose = ${choose};
      const send = async (method, query) => (await http[method](\`http://\${addresses.db[await choose()]}/kv?\${query}\`, { name: 'kv' })).json();
      return { read: (key) => send('get', \`key=\${key}\`), write: (key, value) => send('post', \`key=\${key}&value=\${value}\`) };
    } } } },
});
`,
  );
  writeFileSync(join(folder, '.gitignore'), 'results/2*\n');
  writeFileSync(join(folder, 'settings.json'), JSON.stringify(base));
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder });
  git('init', '--quiet');
  git('add', '--all');
  git('-c', 'user.name=t', '-c', 'user.email=t@example.test', 'commit', '--quiet', '--no-gpg-sign', '-m', 'base');
  writeFileSync(join(folder, 'settings.json'), JSON.stringify(head));
}
