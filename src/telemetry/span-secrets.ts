// Keeps credentials out of spans, which are stored with results and sent to shared collectors.

import { shownHeader, shownQuery, shownUrl } from '../runtime/hidden-values.ts';
import { hideSecrets } from '../runtime/secrets.ts';
import type { Span } from './span.ts';

/** OpenTelemetry's attributes for URLs and headers, the current and the older ones. */
const URL = /^(url\.(full|original|path)|http\.(url|target)|db\.connection_string)$/;
const HEADER = /^(?:http|rpc|rpc\.grpc)\.(?:request|response)\.(?:header|metadata)\.(.+)$/;

/** Hides the values of queries and headers, tokens in paths, and known secrets in all texts. */
export function spanWithoutSecrets<Kind extends Span>(span: Kind): Kind {
  const { name, attributes, events, error } = span;
  return {
    ...span,
    name: hideSecrets(name),
    attributes: attributesWithoutSecrets(attributes),
    ...(events && {
      events: events.map((event) => ({
        ...event,
        name: hideSecrets(event.name),
        attributes: attributesWithoutSecrets(event.attributes),
      })),
    }),
    ...(error !== undefined && { error: hideSecrets(error) }),
  };
}

/** Also for resources: `process.command_args` has a member's whole command line. */
export function attributesWithoutSecrets(attributes: Span['attributes']): Span['attributes'] {
  return Object.fromEntries(
    Object.entries(attributes).map(([name, value]) => [name, typeof value === 'string' ? shown(name, value) : value]),
  );
}

function shown(name: string, value: string): string {
  if (URL.test(name)) return hideSecrets(shownUrl(value));
  if (name === 'url.query') return hideSecrets(shownQuery(value));
  const header = HEADER.exec(name)?.[1];
  return hideSecrets(header === undefined ? value : shownHeader(header.replaceAll('_', '-'), value));
}
