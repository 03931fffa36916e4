import { expect, test } from 'vitest';
import { rememberSecrets } from '../runtime/secrets.ts';
import { spanWithoutSecrets } from './span-secrets.ts';

test('queries, headers and known secrets are hidden in all parts of a span', () => {
  rememberSecrets(['span-secret-51d0']);
  const span = (value: string, known: string) => ({
    traceId: '1'.repeat(32),
    spanId: '2'.repeat(16),
    kind: 'server' as const,
    startMs: 1,
    endMs: 2,
    name: `GET /${known}`,
    attributes: {
      'http.target': `/a?page=2&k=${value}`,
      'url.query': `k=${value}`,
      'http.request.header.x_odd': value,
      'http.request.header.user_agent': 'curl/8',
      'db.statement': `select '${known}'`,
      'http.status_code': 200,
    },
    events: [{ name: 'exception', timeMs: 1, attributes: { 'exception.message': `bad ${known}` } }],
    error: `bad ${known}`,
  });
  expect(spanWithoutSecrets(span('abc', 'span-secret-51d0'))).toEqual(span('***', '***'));
});
