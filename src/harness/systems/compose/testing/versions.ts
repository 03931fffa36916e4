// The versions of Docker Compose that tests can use: the plugin of docker, and the program alone.

import { execFileSync, spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findProgram } from '../../members/find-program.ts';

export interface ComposeVersion {
  readonly name: string;
  /** Variables with which a run chooses it. */
  readonly env: Readonly<Record<string, string>>;
}

/** Says loudly which of the two is missing. The newer one comes first. */
export function composeVersions(): ComposeVersion[] {
  const withoutPlugins = { DOCKER_CONFIG: join(tmpdir(), 'windtunnel-no-docker-config') };
  const versionOf = (env: object) =>
    spawnSync('docker', ['compose', 'version', '--short'], { env: { ...process.env, ...env }, encoding: 'utf8' });
  const plugin = versionOf({});
  const isAlone =
    findProgram('docker-compose', process.env['PATH'] ?? '', '.') !== undefined && versionOf(withoutPlugins).status !== 0;
  const skipped = (what: string): [] => (
    process.stderr.write(`\n!!! SKIPPED: compose files were NOT tested with ${what}\n\n`),
    []
  );
  return [
    ...(plugin.status === 0
      ? [{ name: `docker compose ${plugin.stdout.trim()}`, env: {} }]
      : skipped('the plugin `docker compose`')),
    ...(isAlone ? [{ name: 'docker-compose', env: withoutPlugins }] : skipped('the program docker-compose')),
  ];
}

export function docker(...args: string[]): string {
  return execFileSync('docker', args, { encoding: 'utf8', stdio: 'pipe' }).trim();
}

/** Names of what the runs of a system have left in the engine. */
export function leftOf(systemId: string): string[] {
  const prefix = `windtunnel-${systemId}-`;
  return [
    docker('ps', '--all', '--format={{.Names}}'),
    docker('network', 'ls', '--format={{.Name}}'),
    docker('volume', 'ls', '--format={{.Name}}'),
    docker('image', 'ls', '--format={{.Repository}}'),
  ].flatMap((names) => names.split('\n').filter((name) => name.startsWith(prefix)));
}
