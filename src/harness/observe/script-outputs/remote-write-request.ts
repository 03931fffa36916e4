// Encodes the body of Prometheus's remote write 1.0: a WriteRequest (prompb/remote.proto and types.proto) in Snappy's block format.

import { ProtobufWriter } from '../../../telemetry/protobuf-writer.ts';
import type { TrendBuckets } from './trend-buckets.ts';

export interface WrittenSeries {
  /** Includes `__name__`. */
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number | TrendBuckets | 'stale';
}

const SERIES = { labels: 1, samples: 2, histograms: 4 } as const;
const HISTOGRAM = { count: 1, sum: 3, schema: 4, zeroCount: 6, timestamp: 15 } as const;
const SIDES = { negative: { spans: 8, deltas: 9 }, positive: { spans: 11, deltas: 12 } } as const;
/** The schema of k6's native histograms, whose neighbouring bounds differ by 9 %. */
const SCHEMA = 3;
/** The bits of the NaN with which Prometheus marks the end of a series. */
const STALE = { high: 0x7ff0_0000, low: 2 } as const;
/** Snappy's tag of a literal whose length, minus 1, follows in four bytes. */
const LONG_LITERAL = 63 << 2;

/** @param atMs whole milliseconds since the Unix epoch */
export function encodeWriteRequest(all: readonly WrittenSeries[], atMs: number): Buffer {
  const out = new ProtobufWriter(1 << 16);
  for (const { labels, value } of all) {
    out.begin(1);
    for (const [name, text] of Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)))
      out.begin(SERIES.labels).text(1, name).text(2, text).end();
    if (typeof value === 'object') writeHistogram(out.begin(SERIES.histograms), value).integer(HISTOGRAM.timestamp, atMs);
    else if (value === 'stale') out.begin(SERIES.samples).words(1, STALE.low, STALE.high).integer(2, atMs);
    else out.begin(SERIES.samples).double(1, value).integer(2, atMs);
    out.end().end();
  }
  return toSnappyBlock(out.finish());
}

function writeHistogram(out: ProtobufWriter, trend: TrendBuckets): ProtobufWriter {
  out.integer(HISTOGRAM.count, trend.count).double(HISTOGRAM.sum, trend.sum);
  out.integer(HISTOGRAM.schema, zigzag(SCHEMA)).integer(HISTOGRAM.zeroCount, trend.zeros);
  for (const side of ['negative', 'positive'] as const) {
    let before = { nextIndex: 0, count: 0 };
    // Each bucket is a span of its own. Offsets and counts are relative to the bucket before.
    for (const [index, count] of trend.list(side, SCHEMA)) {
      out
        .begin(SIDES[side].spans)
        .integer(1, zigzag(index - before.nextIndex))
        .integer(2, 1)
        .end();
      out.integer(SIDES[side].deltas, zigzag(count - before.count));
      before = { nextIndex: index + 1, count };
    }
  }
  return out;
}

/** Returns the number that protobuf writes for a signed integer of the type sint32 or sint64. */
function zigzag(value: number): number {
  return value < 0 ? -2 * value - 1 : 2 * value;
}

/** The format allows a block that is one literal. Compressing it would take CPU time from the load. */
function toSnappyBlock(bytes: Uint8Array): Buffer {
  const head: number[] = [];
  let rest = bytes.length;
  for (; rest >= 0x80; rest >>>= 7) head.push((rest & 0x7f) | 0x80);
  const length = Buffer.alloc(4);
  length.writeUInt32LE(bytes.length - 1);
  return Buffer.concat([Buffer.from([...head, rest, LONG_LITERAL]), length, bytes]);
}
