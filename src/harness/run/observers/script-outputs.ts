// Opens the outputs that a k6 script's --out names, and gives them every sample.

import type { Clock } from '../../../runtime/clock.ts';
import { optionVariables, scriptFlagsOf } from '../../k6/given-variables.ts';
import type { SampleOutput } from '../../k6/job-settings.ts';
import { readOpenTelemetrySettings, readRemoteWriteSettings } from '../../k6/push-settings.ts';
import { toTexts, type ValidScript } from '../../k6/valid-script.ts';
import { PointFile } from '../../load/statistics/files/point-files.ts';
import { type PointOutput, pointsWithoutSecrets } from '../../load/statistics/files/point-output.ts';
import type { Point } from '../../workloads/measures.ts';
import type { Observer } from './observer.ts';

interface OutputContext {
  readonly print: (text: string, stream: 'stdout') => void;
  readonly clock: Clock;
}

/** @throws ExpectedError if a file cannot be opened */
export async function observeScriptOutputs(
  script: ValidScript,
  context: OutputContext,
  cleanup: AsyncDisposableStack,
): Promise<Observer> {
  const outputs: PointOutput[] = [];
  for (const output of script.outputs)
    outputs.push(cleanup.adopt(await openOutput(output, script, context), (each) => each.close?.()));
  const givenTags = scriptFlagsOf(process.env).tags ?? {};
  const add = (points: readonly Point[]): void => {
    const shown = outputs.length === 0 ? [] : pointsWithoutSecrets(points, givenTags);
    for (const output of outputs) output.add(shown);
  };
  return {
    attach: ({ generators }) => generators.watchPoints(add),
    watch: () => ({
      listeners: [{ sampledForScript: (metric, value, tags) => add([[metric, context.clock.wallTime(), value, toTexts(tags)]]) }],
    }),
    async finish() {
      await Promise.all(outputs.map(async (output) => output.close?.()));
      return { notes: outputs.flatMap((output) => output.notes()) };
    },
  };
}

/** The settings of a server are read here again, because they have secrets, and `script` also goes to agents. */
async function openOutput(output: SampleOutput, script: ValidScript, { print, clock }: OutputContext): Promise<PointOutput> {
  if ('path' in output) return new PointFile(output, script, (text) => print(text, 'stdout'));
  const variables = optionVariables(process.env);
  if (output.format === 'opentelemetry') {
    const { openOpenTelemetry } = await import('../../observe/script-outputs/opentelemetry.ts');
    return openOpenTelemetry(readOpenTelemetrySettings(variables, process.env), script);
  }
  const { openRemoteWrite } = await import('../../observe/script-outputs/remote-write.ts');
  return openRemoteWrite(readRemoteWriteSettings(variables), script, clock);
}
