// Chooses the Docker engine of a run. Testcontainers ignores Docker contexts, and silently takes the local engine if the chosen
// engine does not respond. Compose and the guard process, which cleans up if the harness dies, must use the same engine as the
// harness.

import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { ProgramError, runProgram } from '../../../runtime/program.ts';
import { LaunchError } from '../running-system.ts';
import { addressOf } from './engine-place.ts';

type Dockerode = ContainerRuntimeClient['container']['dockerode'];

const ANSWER_TIMEOUT_MS = 20_000;

/**
 * Writes the engine that `docker` would use into the environment, in the form that Testcontainers
 * reads. Leaves the default engine for Testcontainers to find.
 * @throws LaunchError if that engine does not respond
 */
export async function chooseEngine(): Promise<void> {
  const { env } = process;
  // Checked first, because Testcontainers would blame the engine for a host name that does not resolve.
  if (env['TESTCONTAINERS_HOST_OVERRIDE']) await addressOf(env['TESTCONTAINERS_HOST_OVERRIDE']);
  else delete env['TESTCONTAINERS_HOST_OVERRIDE'];
  const context = env['DOCKER_HOST'] ? undefined : await currentContext();
  const host = context?.host ?? env['DOCKER_HOST'];
  if (!host) return;
  const chosen = `${shownUrl(host)} (${context === undefined ? 'DOCKER_HOST' : `the Docker context '${context.name}'`})`;
  const url = host.includes('://') ? host : `tcp://${host}`;
  if (!/^(unix|npipe|tcp|https?):/.test(url))
    throw new LaunchError(
      `the Docker engine at ${chosen} cannot be used: only unix://, npipe:// and tcp:// work. For ssh://, forward the engine's socket with ssh -L, name it in DOCKER_HOST, and its machine in TESTCONTAINERS_HOST_OVERRIDE`,
    );
  const certificates = context === undefined ? certificatesOf(env) : context.certificates;
  const hasPort = !url.startsWith('tcp:') || /:\d+\/?$/.test(url);
  env['DOCKER_HOST'] = hasPort ? url : `${url}:${certificates === undefined ? 2375 : 2376}`;
  if (certificates !== undefined) Object.assign(env, { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: certificates });
  try {
    // Loads the copy of Dockerode that Testcontainers uses. Without options, it reads the environment.
    const Client = createRequire(import.meta.resolve('testcontainers'))('dockerode') as new (options: object) => Dockerode;
    await new Client({ timeout: ANSWER_TIMEOUT_MS, connectionTimeout: ANSWER_TIMEOUT_MS }).info();
  } catch (error) {
    const isTls = certificates !== undefined || /:2376\b/.test(url);
    const advice = isTls
      ? '. With TLS, set DOCKER_TLS_VERIFY=1, and DOCKER_CERT_PATH to the folder of ca.pem, cert.pem and key.pem'
      : '';
    throw new LaunchError(
      `no Docker engine responds at ${chosen}: ${errorMessage(error).trim()}${advice}. Start that engine, or choose another one with DOCKER_HOST`,
      { cause: error },
    );
  }
}

/** Writes the engine that Testcontainers has found into DOCKER_HOST, for child processes. */
export function passEngineOn(engine: ContainerRuntimeClient): void {
  Object.assign(process.env, engineVariables(engine));
}

/** Returns the environment variables that make a child process use this engine. */
export function engineVariables({ container: { dockerode } }: ContainerRuntimeClient): Record<string, string> {
  const { host, port, socketPath } = dockerode.modem as { host?: string; port?: string; socketPath?: unknown };
  if (host !== undefined) return { DOCKER_HOST: `tcp://${host}:${port}` };
  return typeof socketPath === 'string' && process.platform !== 'win32' ? { DOCKER_HOST: `unix://${socketPath}` } : {};
}

/** Returns the folder of the TLS certificates, if TLS is on. For `docker`, any non-empty DOCKER_TLS_VERIFY turns TLS on. */
function certificatesOf(env: NodeJS.ProcessEnv): string | undefined {
  return env['DOCKER_TLS_VERIFY'] ? env['DOCKER_CERT_PATH'] || env['DOCKER_CONFIG'] || join(homedir(), '.docker') : undefined;
}

interface Context {
  readonly name: string;
  readonly host: string;
  readonly certificates: string | undefined;
}

interface InspectedContext {
  readonly Name: string;
  readonly Endpoints: { readonly docker: { readonly Host: string } };
  readonly Storage: { readonly TLSPath: string };
}

/** Returns the current Docker context. Undefined for the default context, or if `docker` is not installed. @throws LaunchError */
async function currentContext(): Promise<Context | undefined> {
  let inspected: InspectedContext | undefined;
  try {
    const stdout = await runProgram(['docker', 'context', 'inspect'], { timeoutMs: ANSWER_TIMEOUT_MS });
    [inspected] = JSON.parse(stdout) as InspectedContext[];
  } catch (error) {
    const stderr = error instanceof ProgramError ? error.stderr : '';
    // Podman's `docker` has no contexts.
    if (!/context .*(not found|does not exist)/.test(stderr)) return undefined;
    throw new LaunchError(
      `the chosen Docker context cannot be read: ${stderr.trim()}. Choose another one with \`docker context use NAME\`, or set DOCKER_HOST`,
      { cause: error },
    );
  }
  if (inspected?.Endpoints === undefined || inspected.Name === 'default') return undefined;
  const certificates = join(inspected.Storage.TLSPath, 'docker');
  return {
    name: inspected.Name,
    host: inspected.Endpoints.docker.Host,
    certificates: existsSync(certificates) ? certificates : undefined,
  };
}
