// Recognises a compose file that has only the dependencies of an application, such as its database.

import { attempt } from '../../../runtime/attempt.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { readOnce } from '../../systems/kinds/compose/compose.ts';
import type { ComposeModel } from '../../systems/kinds/compose/model.ts';
import { longRunning, outlineOf } from '../../systems/kinds/compose/outline.ts';
import { type ProjectInput, toComposeSystem } from './compose-system.ts';
import { hasOnlyDependencies } from '../../systems/kinds/compose/only-dependencies.ts';

/** Returns what the user must add, or undefined if a service may be the application. */
export function describeMissingApp(model: ComposeModel): string | undefined {
  const services = longRunning(outlineOf(model));
  if (!hasOnlyDependencies(services)) return undefined;
  return `the compose file starts no application, only ${services.map(({ name }) => name).join(', ')}. If the application runs on this machine, give the command that starts it, such as --app 'npm start'. If it is in the file, name it with --service, or its profile with --profile`;
}

/** Ignores files that cannot be read, which the run reports. @throws UsageError if the requests would go to a database */
export function refuseMissingApp(project: ProjectInput): void {
  if (project.app?.command !== undefined || project.service !== undefined) return;
  const problem = attempt(() => describeMissingApp(readOnce(toComposeSystem(project), process.cwd()).model));
  if (problem !== undefined) throw new UsageError(problem);
}
