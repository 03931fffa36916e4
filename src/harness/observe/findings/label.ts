// Gives a span of the system under test the same name that it has in the response time breakdown.

import type { PartKind } from '../../result/parts/path-details.ts';
import type { ReceivedSpan } from '../traces/received-span.ts';
import { describeSpan } from '../traces/span-names.ts';

export interface Label {
  readonly part: string;
  readonly service: string;
  readonly kind: PartKind;
  readonly name: string;
}

export function labelOf(span: ReceivedSpan): Label {
  const { part, kind = 'internal', name = span.name } = describeSpan(span);
  return { part, service: span.service, kind, name };
}
