// Recognises services that are only the dependencies of an application, such as its database.

import { isStorePort } from '../../store-ports.ts';
import { STORE_IMAGE } from './observed-services.ts';
import { longRunning, type ServiceOutline } from './outline.ts';

/** etcd, OTLP and Elasticsearch speak HTTP, so a user may mean to load them. */
const HTTP_STORE_PORTS = new Set([2379, 4318, 9200]);
/** Tools that developers run beside a database. */
const COMPANION_IMAGE =
  /adminer|pgadmin|pgweb|phpmyadmin|mongo-express|redisinsight|redis-commander|kafka-ui|kibana|mail(hog|pit|dev|catcher)|minio|localstack|jaeger|zipkin/;

export function hasOnlyDependencies(outline: readonly ServiceOutline[]): boolean {
  const services = longRunning(outline);
  const isStore = ({ image = '', ports: [port = 0] }: ServiceOutline): boolean => isStorePort(port) || STORE_IMAGE.test(image);
  return (
    services.some((service) => isStore(service) && !HTTP_STORE_PORTS.has(service.ports[0] ?? 0)) &&
    services.every((service) => isStore(service) || COMPANION_IMAGE.test(service.image ?? ''))
  );
}
