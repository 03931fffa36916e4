// Builds the trace of one HTTP request of a load, with spans as other people's services make them.

import { TraceBuilder } from '../../../../../bench/traces/trace-builder.ts';
import type { AssembledTrace } from '../assembly.ts';
import type { ReceivedSpan } from '../received-span.ts';

type Details = Partial<Pick<ReceivedSpan, 'attributes' | 'error' | 'events' | 'scope'>>;

/** Times are milliseconds since the request was due. */
export class ServiceTrace {
  readonly builder: TraceBuilder;
  readonly root: ReceivedSpan;
  readonly request: ReceivedSpan;

  constructor(toMs: number, { attributes, error }: Details = {}, seed = 1) {
    this.builder = new TraceBuilder(seed);
    this.root = this.builder.add('load.operation', '1', 0, toMs);
    this.request = this.builder.add('http.request', '1', 0, toMs, this.root, {
      attributes: { 'http.request.method': 'GET', ...attributes },
      ...(error !== undefined && { error }),
    });
  }

  get trace(): AssembledTrace {
    return this.builder.assemble(this.root);
  }

  /** @param title the service and the span's name: 'api: GET /' */
  add(
    parent: ReceivedSpan,
    kind: ReceivedSpan['kind'],
    title: string,
    [fromMs, toMs]: [number, number],
    details: Details = {},
  ): ReceivedSpan {
    const [, service = '', name = ''] = /^(.*?): (.*)$/.exec(title) ?? [];
    return Object.assign(this.builder.add('client.execute', '', fromMs, toMs, parent, { service, name, kind }), details);
  }

  /** Adds the span in which `api` handles the request. */
  serve(fromMs: number, toMs: number, details: Details = {}): ReceivedSpan {
    return this.add(this.request, 'server', 'api: GET /', [fromMs, toMs], details);
  }
}
