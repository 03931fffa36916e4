// Lets the pull request pass that adds the system, or that repairs a BASE which does not start. HEAD must still work.

import { EXIT } from '../../../../runtime/exit-code.ts';
import type { GatedScenario } from '../../../result/documents/gate.ts';
import type { Question } from '../../../result/parts/questions.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { BASE_GAP } from '../../trees/base-entry.ts';
import { alwaysFails } from './counts/counted-routes.ts';
import { countLoad, type LoadContext } from './loads/count-load.ts';
import { describeNewRoute } from './loads/new-routes.ts';

/** The result of a scenario whose commits were not compared. */
export interface UncomparedScenario {
  readonly summary: GatedScenario;
  readonly answers: readonly Question[];
}

/** Counts HEAD beside a copy of itself. @param reason why BASE does not run */
export async function checkHeadAlone(scenario: ValidScenario, reason: string, context: LoadContext): Promise<UncomparedScenario> {
  const { name } = scenario;
  const { head } = context.sides;
  const { experiment, counts, failure } = await countLoad(scenario, {
    ...context,
    sides: { base: head, head },
    countsOnly: true,
  });
  await experiment[Symbol.asyncDispose]();
  const routes = counts?.routes ?? [];
  const failing = routes.filter((route) => alwaysFails(route.head)).map((route) => `${route.name} always fails`);
  const problem =
    routes.length === 0 ? (failure?.replace(/^(BASE|HEAD): /, '') ?? 'no request could be counted') : failing.join(', ');
  const asked = { topic: 'commit', name: 'HEAD', figure: name };
  return {
    summary: { name, measures: [], notCompared: 'without BASE', addedRoutes: routes.map(describeNewRoute) },
    answers: [
      { ...asked, name: BASE_GAP, answer: 'not answered', reason },
      problem === ''
        ? { ...asked, answer: 'held' }
        : {
            ...asked,
            answer: 'failed',
            exitCode: EXIT.error,
            summary: 'failed',
            reason: `${name} does not work in HEAD either: ${problem}`,
          },
      ...experiment.deaths,
    ],
  };
}
