// A fake of Grafana and Jaeger, with a real Prometheus and a file of spans. The real ones need an
// image registry. Its answers follow those in their own tests.

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { DASHBOARDS } from '../all.ts';
import type { Prometheus } from './prometheus.ts';

export interface FakeGrafana extends AsyncDisposable {
  readonly url: string;
}

interface Query {
  readonly refId: string;
  readonly datasource: { readonly type: string; readonly uid: string };
  readonly expr?: string;
  readonly query?: string;
  readonly intervalMs?: number;
}

interface Resource {
  readonly attributes: readonly { readonly key: string; readonly value: { readonly stringValue?: string } }[];
}

/** @param spans OTLP as JSON, one batch per line */
export async function startFakeGrafana(prometheus: Prometheus, spans: string): Promise<FakeGrafana> {
  /** Services of all spans, by trace. */
  const traces = new Map<string, string[]>();
  for (const line of readFileSync(spans, 'utf8').trim().split('\n')) {
    const { resourceSpans } = JSON.parse(line) as {
      resourceSpans: { resource: Resource; scopeSpans: { spans: { traceId: string }[] }[] }[];
    };
    for (const { resource, scopeSpans } of resourceSpans) {
      const service = resource.attributes.find(({ key }) => key === 'service.name')?.value.stringValue ?? '';
      for (const { traceId } of scopeSpans.flatMap((scope) => scope.spans))
        traces.set(traceId, [...(traces.get(traceId) ?? []), service]);
    }
  }

  async function framesOf({ datasource, expr = '', query = '', intervalMs = 1_000 }: Query, from: string, to: string) {
    if (datasource.uid === 'windtunnel-jaeger') {
      const services = traces.get(query);
      if (services === undefined) throw new Error('trace not found');
      const fields = [
        { name: 'traceID', type: 'string' },
        { name: 'serviceName', type: 'string' },
      ];
      return [{ schema: { fields }, data: { values: [services.map(() => query), services] } }];
    }
    if (datasource.uid !== 'windtunnel-prometheus') throw new Error('data source not found');
    const [fromSeconds, toSeconds] = [from, to].map((ms) => Math.floor(Number(ms) / 1_000)) as [number, number];
    const lines = await prometheus.queryRange(expr.replaceAll('$__rate_interval', '4s').replaceAll('$__range', '1h'), {
      startSeconds: fromSeconds,
      endSeconds: toSeconds,
      stepSeconds: intervalMs / 1_000,
    });
    return lines.map(({ metric, values }) => ({
      schema: {
        fields: [
          { name: 'Time', type: 'time' },
          { name: 'Value', type: 'number', labels: metric },
        ],
      },
      // Grafana sends NaN as null, and lists it separately.
      data: {
        values: [values.map(([seconds]) => seconds * 1_000), values.map(([, value]) => (value === 'NaN' ? null : Number(value)))],
      },
    }));
  }

  const routes: readonly (readonly [RegExp, (match: RegExpExecArray, body: unknown) => unknown])[] = [
    [
      /^\/api\/dashboards\/uid\/([\w-]+)$/,
      ([, uid]) => ({ meta: {}, dashboard: Object.values(DASHBOARDS).find((dashboard) => dashboard.uid === uid) }),
    ],
    [
      /^\/api\/ds\/query$/,
      async (_, body) => {
        const { from, to, queries } = body as { from: string; to: string; queries: readonly Query[] };
        const results: Record<string, object> = {};
        for (const query of queries)
          results[query.refId] = await framesOf(query, from, to).then(
            (frames) => ({ status: 200, frames }),
            (error: Error) => ({ status: 500, error: error.message, frames: [] }),
          );
        return { results };
      },
    ],
    [/^\/api\/services$/, () => ({ data: [...new Set([...traces.values()].flat())], errors: null })],
    [
      /^\/api\/traces\?.*service=([\w-]+)/,
      ([, service = '']) => ({
        data: [...traces]
          .filter(([, services]) => services.includes(service))
          .map(([traceID, services]) => ({
            traceID,
            processes: Object.fromEntries(services.map((serviceName, at) => [`p${at + 1}`, { serviceName }])),
          })),
      }),
    ],
  ];

  const server = createServer((request, response) => {
    void (async () => {
      const body = request.method === 'POST' ? await json(request) : undefined;
      for (const [path, answer] of routes) {
        const match = path.exec(request.url ?? '');
        if (match) return response.end(JSON.stringify(await answer(match, body)));
      }
      return response.writeHead(404).end('not found');
    })();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
