// The versions of Docker Compose that tests can use: the plugin of docker, and the program alone.

import { execFileSync, spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findProgram } from '../../../members/find-program.ts';
import { composeProgram } from '../compose-program.ts';

export interface ComposeVersion {
  readonly name: string;
  /** Variables with which a run chooses it. */
  readonly env: Readonly<Record<string, string>>;
  /** Why this machine cannot use it. */
  readonly problem: string | undefined;
  /** Tags for the tests that every version repeats. */
  readonly tags: string[];
}

/** Returns both versions, whether or not they are installed. The older one is second, and is tested at night. */
export function composeVersions(): [ComposeVersion, ComposeVersion] {
  const withoutPlugins = { DOCKER_CONFIG: join(tmpdir(), 'windtunnel-no-docker-config') };
  const hasPlugin = (env: object) =>
    spawnSync('docker', ['compose', 'version'], { env: { ...process.env, ...env } }).status === 0;
  const isAlone = findProgram('docker-compose', process.env['PATH'] ?? '', '.') !== undefined && !hasPlugin(withoutPlugins);
  return [
    { name: 'docker compose', env: {}, problem: hasPlugin({}) ? undefined : 'there is no plugin `docker compose`', tags: [] },
    {
      name: 'docker-compose',
      env: withoutPlugins,
      problem: isAlone ? undefined : 'there is no program docker-compose, or a plugin for all users takes its place',
      tags: ['nightly'],
    },
  ];
}

/** Returns why no version of Compose can be used, or undefined. */
export function whyNoCompose(): string | undefined {
  return composeProgram() === undefined ? 'there is no Docker Compose' : undefined;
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
