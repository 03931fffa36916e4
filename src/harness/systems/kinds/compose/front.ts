// Chooses the front service. Requests that name only a path, and no service, go to the front service.

import { isStorePort } from '../../store-ports.ts';
import { longRunning, type ServiceOutline } from './outline.ts';

/** Matches the images and names of auxiliary tools that have their own web page. */
const TOOL =
  /(^|[/_.-])(adminer|alertmanager|cadvisor|exporter|flower|grafana|jaeger|jaegertracing|keycloak|kibana|localstack|mailhog|mailpit|minio|mongo-express|otel|pgadmin4?|phpmyadmin|portainer|prometheus|redisinsight|zipkin)($|[/_.:@-])/i;

const FRONT = /(^|[_.-])(api|app|frontend|gateway|lb|nginx|proxy|server|web)($|[_.-])/i;

/**
 * Returns the front service, or undefined if no service has a port.
 * @param settings the scenario's service options, in its order
 */
export function frontOf(
  outline: readonly ServiceOutline[],
  requestsTo?: string,
  settings: Readonly<Record<string, object>> = {},
): { readonly service: ServiceOutline; readonly isGuessed: boolean } | undefined {
  const running = longRunning(outline);
  const lastPort = Object.entries(settings).findLast(
    ([name, own]) => Object.keys(own).join() === 'port' && running.some((service) => service.name === name),
  );
  const named = running.find(({ name }) => name === (requestsTo ?? lastPort?.[0]));
  if (named !== undefined) return { service: named, isGuessed: false };
  // The criteria are in order of priority: each one outweighs all later ones together.
  const score = ({ name, image = '', ports: [main = 0], portsFrom }: ServiceOutline): number =>
    [
      !isStorePort(main),
      !TOOL.test(image) && !TOOL.test(name),
      portsFrom === 'scenario' || portsFrom === 'ports',
      portsFrom !== 'image of another program',
      !running.some(({ needs, ports }) => ports.length > 0 && needs.includes(name)),
      main === 80,
      FRONT.test(name),
    ].reduce((sum, holds) => 2 * sum + Number(holds), 0);
  const listening = running.filter(({ ports }) => ports.length > 0);
  const [service] = listening.toSorted((a, b) => score(b) - score(a));
  return service && { service, isGuessed: listening.length > 1 };
}
