// Counts how often the generator looks at a visit, because a test cannot assert a time. bench/har/main.ts measures the time.

import { expect, test } from 'vitest';
import { writeRecordedFlow } from './flow-source.ts';
import { readRecording, type Visit } from './recording.ts';
import { SHAPES, writeHar } from './testing/shapes.ts';

function countReads(har: string): number {
  const recording = readRecording(har, 'visit.har');
  let reads = 0;
  const count: ProxyHandler<Visit> = {
    get(visit, key): unknown {
      reads++;
      return Reflect.get(visit, key);
    },
  };
  writeRecordedFlow({ ...recording, visits: recording.visits.map((visit) => new Proxy(visit, count)) });
  return reads;
}

test.for(Object.entries(SHAPES))('three times the recording takes about three times the work: %s', ([, make]) => {
  expect(countReads(writeHar(make(24))) / countReads(writeHar(make(8)))).toBeLessThan(3.3);
});
