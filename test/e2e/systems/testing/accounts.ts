// The users as whom a test that runs as root starts the command line.

import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, realpathSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

export type Account = 'root' | 'an ordinary user' | 'a user without namespaces';

export const NOBODY = 65_534;
/** The limit belongs to the new user namespace, so the machine keeps its own. */
const DENY = `echo 1 > /proc/sys/user/max_user_namespaces && exec unshare -U --map-user=${NOBODY} --map-group=${NOBODY} "$@"`;

/** Gives `nobody` the folder as a home, Node, Compose and the group of the engine's socket. Returns options of `start`. */
export function prepareUser(top: string, account: Account) {
  const node = join(top, 'bin/node');
  cpSync(process.execPath, node);
  for (const plugin of globSync(join(process.env['DOCKER_CONFIG'] ?? join(homedir(), '.docker'), 'cli-plugins/docker-compose')))
    cpSync(realpathSync(plugin), join(top, '.docker/cli-plugins/docker-compose'));
  mkdirSync(join(top, 'tmp'), { recursive: true });
  execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, top]);
  const engine = statSync(process.env['DOCKER_HOST']?.replace('unix://', '') ?? '/var/run/docker.sock', {
    throwIfNoEntry: false,
  });
  const user = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, `--groups=${engine?.gid ?? NOBODY}`];
  return {
    node,
    before: account === 'an ordinary user' ? user : [...user, 'unshare', '-Ur', 'sh', '-c', DENY, 'sh'],
    env: {
      HOME: top,
      TMPDIR: join(top, 'tmp'),
      NODE_COMPILE_CACHE: join(top, 'cache'),
      DOCKER_CONFIG: join(top, '.docker'),
      PATH: `${dirname(node)}:/usr/local/bin:/usr/bin:/bin`,
    },
  };
}
