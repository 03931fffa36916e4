// Recognises a compose file that has only the dependencies of an application, such as its database.

import { attempt } from '../../../runtime/attempt.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { readOnce } from '../../systems/kinds/compose/compose.ts';
import { isStorePort } from '../../systems/kinds/compose/front.ts';
import type { ComposeModel } from '../../systems/kinds/compose/model.ts';
import { STORE_IMAGE } from '../../systems/kinds/compose/observed-services.ts';
import { longRunning, outlineOf, type ServiceOutline } from '../../systems/kinds/compose/outline.ts';
import { type ProjectInput, toComposeSystem } from './compose-system.ts';

/** etcd, OTLP and Elasticsearch speak HTTP, so a user may mean to load them. */
const HTTP_STORE_PORTS = new Set([2379, 4318, 9200]);
/** Tools that developers run beside a database. */
const COMPANION_IMAGE =
  /adminer|pgadmin|pgweb|phpmyadmin|mongo-express|redisinsight|redis-commander|kafka-ui|kibana|mail(hog|pit|dev|catcher)|minio|localstack|jaeger|zipkin/;

/** Returns what the user must add, or undefined if a service may be the application. */
export function describeMissingApp(model: ComposeModel): string | undefined {
  const services = longRunning(outlineOf(model));
  const isStore = ({ image = '', ports: [port = 0] }: ServiceOutline): boolean => isStorePort(port) || STORE_IMAGE.test(image);
  const hasOnlyDependencies =
    services.some((service) => isStore(service) && !HTTP_STORE_PORTS.has(service.ports[0] ?? 0)) &&
    services.every((service) => isStore(service) || COMPANION_IMAGE.test(service.image ?? ''));
  if (!hasOnlyDependencies) return undefined;
  return `the compose file starts no application, only ${services.map(({ name }) => name).join(', ')}. If the application runs on this machine, give the command that starts it, such as --app 'npm start'. If it is in the file, name it with --service, or its profile with --profile`;
}

/** Ignores files that cannot be read, which the run reports. @throws UsageError if the requests would go to a database */
export function refuseMissingApp(project: ProjectInput): void {
  if (project.app !== undefined || project.service !== undefined) return;
  const problem = attempt(() => describeMissingApp(readOnce(toComposeSystem(project), process.cwd()).model));
  if (problem !== undefined) throw new UsageError(problem);
}
