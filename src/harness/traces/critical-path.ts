// Finds out what a request spent its time on, from its scheduled start to its end.
//
// The walk starts at the end of a span. The child that ended last is what the span waited for.
// Before the start of that child, the next one is found in the same way. Time without a child is
// the span's own. This is the algorithm of CRISP (Zhang et al., USENIX ATC 2022), which Jaeger's
// page uses too.

import type { SpanName } from '../../telemetry/catalogue.ts';
import type { PathPart } from '../result/schema.ts';
import { type AssembledTrace, SpanChildren } from './assembly.ts';
import { type Placed, placeChild, placeRoot } from './placement.ts';
import { kindOf, type ReceivedSpan } from './received-span.ts';
import { OWN_SCOPE } from '../../telemetry/readable-span.ts';

/** Whole microseconds by part. Their sum is exactly the duration of the root. */
export type PathTimes = ReadonlyMap<PathPart, number>;

/** Empty if the trace has no root. */
export function criticalPath({ root, spans }: AssembledTrace): PathTimes {
  const walk = new PathWalk(new SpanChildren(spans));
  if (root !== undefined) walk.walk(placeRoot(root, root.startMs), false);
  return walk.times;
}

class PathWalk {
  readonly times = new Map<PathPart, number>();
  readonly #children: SpanChildren;

  constructor(children: SpanChildren) {
    this.#children = children;
  }

  /** Divides the time of a span, which may be cut to the part that was waited for. */
  walk(placed: Placed, isPeer: boolean): void {
    const { span } = placed;
    const kind = kindOf(span);
    if (kind === 'retry.attempt' && failed(span)) return this.#spend('failed attempts', placed.fromUs, placed.toUs);
    const all = this.#children.of(span).map((child, _, siblings) => placeChild(child, placed, siblings));
    const own = ownPart(placed, all, isPeer);
    // The span that read the message at the end of the next stretch of self time.
    let reader = span;
    let endUs = placed.toUs;
    for (const left = new Set(all); endUs > placed.fromUs;) {
      const last = lastOf([...left], endUs, placed.fromUs);
      if (last === undefined) break;
      left.delete(last);
      const cut = { ...last, fromUs: Math.max(last.fromUs, placed.fromUs), toUs: Math.min(last.toUs, endUs) };
      this.#spendOwn(own(cut.toUs, endUs), cut.toUs, endUs, reader);
      this.walk(cut, isPeer || kind === 'raft.replicate');
      reader = last.span;
      endUs = cut.fromUs;
    }
    this.#spendOwn(own(placed.fromUs, endUs), placed.fromUs, endUs, reader);
  }

  /** On arrival, a message waits until the event loop is free to read it. */
  #spendOwn(part: PathPart, fromUs: number, toUs: number, reader: ReceivedSpan): void {
    const isOnTheWay = part === 'network' || part === 'peer network';
    const busyMs = isOnTheWay ? reader.attributes['windtunnel.event_loop.busy_ms'] : undefined;
    const readUs = typeof busyMs === 'number' ? Math.max(fromUs, toUs - Math.round(busyMs * 1_000)) : toUs;
    this.#spend(part, fromUs, readUs);
    this.#spend('event loop', readUs, toUs);
  }

  #spend(part: PathPart, fromUs: number, toUs: number): void {
    if (toUs > fromUs) this.times.set(part, (this.times.get(part) ?? 0) + toUs - fromUs);
  }
}

/** The span that ends last in the remaining time. Ties go to the one that began last. */
function lastOf(all: readonly Placed[], endUs: number, fromUs: number): Placed | undefined {
  let found: Placed | undefined;
  for (const each of all) {
    const toUs = Math.min(each.toUs, endUs);
    if (toUs <= Math.max(each.fromUs, fromUs)) continue;
    const foundUs = found === undefined ? -Infinity : Math.min(found.toUs, endUs);
    if (toUs > foundUs || (toUs === foundUs && each.fromUs > (found?.fromUs ?? 0))) found = each;
  }
  return found;
}

/** Classifies a span's self time by where it lies between the children. */
function ownPart({ span }: Placed, children: readonly Placed[], isPeer: boolean): (fromUs: number, toUs: number) => PathPart {
  const kind = kindOf(span);
  if (kind === 'load.operation') {
    const sentUs = Math.min(...children.map(({ fromUs }) => fromUs));
    return (_, toUs) => (toUs <= sentUs && children.length > 0 ? 'generator wait' : 'other');
  }
  if (kind === 'client.execute') {
    const attempts = children.filter((child) => kindOf(child.span) === 'retry.attempt');
    return (fromUs, toUs) =>
      attempts.some((each) => each.toUs <= fromUs) && attempts.some((each) => each.fromUs >= toUs) ? 'retry pause' : 'other';
  }
  const part = partOf(span, children, isPeer);
  return () => part;
}

function partOf(span: ReceivedSpan, children: readonly Placed[], isPeer: boolean): PathPart {
  const part = partByKind(span, isPeer);
  if (part !== undefined) return part;
  if (children.some((child) => child.span.kind === 'server')) return 'network';
  return span.kind === 'server' ? 'server' : (partOfOthers(span) ?? 'other');
}

/** The part for a span of the system under test, from its name. Undefined for our own spans. */
export function partOfOthers({ name, service, scope }: ReceivedSpan): PathPart | undefined {
  return scope === OWN_SCOPE ? undefined : `${service}: ${name}`;
}

/** The part for one of our own spans. Undefined if that depends on its children. */
export function partByKind(span: ReceivedSpan, isPeer: boolean): PathPart | undefined {
  const kind = kindOf(span);
  if (kind === undefined) return undefined;
  if (kind === 'pool.acquire' && span.attributes['windtunnel.pool.name'] === 'readers') return 'reader wait';
  if (isPeer && kind === 'raft.append') return 'peer append';
  if (isPeer && kind === 'raft.fsync') return 'peer fsync';
  return PARTS[kind];
}

const PARTS: Readonly<Partial<Record<SpanName, PathPart>>> = {
  'pool.acquire': 'pool wait',
  'raft.mailbox': 'mailbox',
  'raft.append': 'append',
  'raft.fsync': 'fsync',
  'raft.replicate': 'peer network',
  'raft.quorum': 'quorum',
  'store.apply': 'apply',
  'raft.read-index': 'read-index',
  'store.read': 'read',
};

function failed({ error, attributes }: ReceivedSpan): boolean {
  return error !== undefined || attributes['error.type'] !== undefined;
}
