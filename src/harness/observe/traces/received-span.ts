// A received span, with the service and process that sent it.

import { type SpanName, SPANS } from '../../../telemetry/catalogue.ts';
import { OWN_SCOPE, type ResourceAttributes } from '../../../telemetry/readable-span.ts';
import { attributesWithoutSecrets, spanWithoutSecrets } from '../../../telemetry/span-secrets.ts';
import type { Span } from '../../../telemetry/span.ts';

/** The scope of the spans that stand for calls which a link has read. */
export const LINK_SCOPE = 'windtunnel.link';

export interface ReceivedSpan extends Span {
  /** Resource attribute `service.name`, or 'unknown_service'. */
  readonly service: string;
  /** Resource attribute `service.instance.id`: a node (n1), a generator (g1), or ''. */
  readonly instance: string;
  /** All attributes of the resource. Spans of one message share the object. */
  readonly resource: ResourceAttributes;
  /** Name of the instrumentation scope. See OWN_SCOPE. */
  readonly scope: string;
  /** The whole statement of a link's span, whose name is shortened. It is not stored. */
  readonly statement?: string;
}

/** Adds the sender's details to spans from Windtunnel's own processes. */
export function receivedSpans(spans: readonly Span[], resource: ResourceAttributes): ReceivedSpan[] {
  const [service, instance] = [String(resource['service.name']), String(resource['service.instance.id'])];
  return spans.map((span) => ({ ...span, service, instance, resource, scope: OWN_SCOPE }));
}

/** Hides secrets in spans before they are stored or sent on. Spans that shared a resource object share its cleaned copy. */
export function withoutSecrets(spans: readonly ReceivedSpan[]): ReceivedSpan[] {
  return spans.map((span) => {
    const resource = shownResources.getOrInsertComputed(span.resource, () => attributesWithoutSecrets(span.resource));
    return { ...spanWithoutSecrets(span), resource };
  });
}

const shownResources = new WeakMap<ResourceAttributes, ResourceAttributes>();

/**
 * Maps an attribute to the kind of Windtunnel span that has it. These spans are named after their operation, so the name does not
 * tell the kind.
 */
const MARKS: readonly (readonly [attribute: string, kind: SpanName])[] = [
  ['windtunnel.load', 'load.operation'],
  ['windtunnel.attempts', 'client.execute'],
  ['windtunnel.attempt', 'retry.attempt'],
  ['windtunnel.node.id', 'rpc.server'],
  ['http.request.method', 'http.request'],
  ['rpc.method', 'grpc.call'],
];

/** Returns the kind of one of Windtunnel's own spans. Undefined for all others, including those of a scenario's code. */
export function kindOf({ scope, name, attributes }: ReceivedSpan): SpanName | undefined {
  if (scope !== OWN_SCOPE) return undefined;
  if (Object.hasOwn(SPANS, name)) return name as SpanName;
  return MARKS.find(([attribute]) => attributes[attribute] !== undefined)?.[1];
}
