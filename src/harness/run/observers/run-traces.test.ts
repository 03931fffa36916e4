import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { RunTraces, type RunTracesOptions } from './run-traces.ts';

test('when no span arrives, the note names both variables that a service needs', async () => {
  const options: Partial<RunTracesOptions> = {
    clock: systemClock,
    random: new Random(1),
    receive: [{ host: '127.0.0.1', port: 0 }],
  };
  await using traces = await RunTraces.start(options as RunTracesOptions);
  const ownSpansOnly = { kept: 0, incomplete: 0, spansReceived: 10, spansDropped: 0, spansLost: 0, list: [], criticalPaths: [] };
  expect(traces.notesOn(ownSpansOnly).join()).toMatch(
    /OTEL_EXPORTER_OTLP_ENDPOINT .* OTEL_EXPORTER_OTLP_PROTOCOL to http\/protobuf/,
  );
});
