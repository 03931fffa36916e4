// Faults and loads for the containers that a test has started with Testcontainers.

// These declarations and those of zod refer to Node's types, which a user's tsconfig.json may not load.
/// <reference types="node" preserve="true" />
/// <reference lib="esnext.disposable" preserve="true" />

import { withPackage } from '../../../runtime/optional-package.ts';
import type { AttachedContainers, AttachOptions, Containers } from './attach-types.ts';

export type * from './attach-types.ts';
export { type Run, RunError, type RunResult, type ScenarioResult } from '../function/run-function.ts';

/**
 * Attaches to running containers, so that a test can inject faults into them and run loads on them. No address changes, and open
 * connections stay open. Disposing the result heals all faults, and leaves the containers running. That also happens if the test's
 * process is killed.
 * @param containers started containers by the names that faults use, or a started compose environment
 * @throws LaunchError if a container does not run, another test is attached to it, or the engine lacks a feature
 * @example
 * ```ts
 * import { attach } from '@windtunnel/harness/testcontainers';
 * import { GenericContainer } from 'testcontainers';
 * await using db = await new GenericContainer('redis:8').withExposedPorts(6379).start();
 * await using system = await attach({ db });
 * const fault = await system.inject({ kind: 'latency', between: ['load', 'db'], delay: '200ms' });
 * console.log(await fault.heal());
 * ```
 */
export async function attach(containers: Containers, options: AttachOptions = {}): Promise<AttachedContainers> {
  const { Attachment } = await withPackage('testcontainers', 'attach() needs', () => import('./attachment.ts'));
  return Attachment.open(containers, options);
}
