// Checks the selectors against the rows and operations that the survey has found.

import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { ScenarioError } from '../../options/options.ts';
import { operationNames } from '../../scenario/valid-scenario.ts';
import { type OperationId, listOperationNames } from './operations.ts';
import { type Row, rowId } from './rows.ts';
import { matchesWords, namesOf, isAmong } from './selector.ts';
import type { ResilienceSession } from './session.ts';
import type { Survey } from './survey.ts';

export const NO_REPLICAS = 'a deploy test needs a service with two or more replicas';

/** @throws ScenarioError */
export function checkSelections(
  { only, optional, accept, target }: ResilienceSession,
  survey: Survey,
  all: readonly Row[],
  leftOut: readonly OperationId[],
  whyLeftOut: (row: Row) => string | undefined,
): void {
  const rows = all.filter((row) => whyLeftOut(row) === undefined);
  const names = [
    ...[...leftOut, ...survey.operations, ...survey.assertions].flatMap(listOperationNames),
    ...Object.entries(target.valid.loads).flatMap(([load, { workload }]) => [load, ...operationNames(workload)]),
  ];
  const columns = [...survey.operations, ...survey.assertions].map(({ name }) => name);
  const problems = [
    ...only
      .filter((selector) => !rows.some((row) => matchesWords(selector, namesOf(row))))
      .map((selector) => {
        const { text, words } = selector;
        const meant = all.find((row) => isAmong(row, [selector]));
        const why =
          meant !== undefined
            ? `; ${rowId(meant)} is left out: ${whyLeftOut(meant)}`
            : words.includes('deploy')
              ? `; ${NO_REPLICAS}`
              : words.some((word) => word === 'worker-stop' || word === 'worker-kill')
                ? '; the healthy run showed no background write that follows each request'
                : '';
        return `--only '${text}' selects no failure test. The tests are: ${rows.map(rowId).join(', ')}${why}`;
      }),
    ...optional
      .filter(
        (selector) =>
          !survey.dependencies.some(({ from, to }) => to === selector.words.at(-1) && matchesWords(selector, [from, to])),
      )
      .map(
        ({ text }) =>
          `optional '${text}' names no dependency. The dependencies are: ${survey.dependencies.map(({ from, to }) => `${from}:${to}`).join(', ')}`,
      ),
    ...[...optional, ...accept].flatMap(({ text, operation }) =>
      operation === undefined || names.includes(operation)
        ? []
        : [`'${text}' names no operation. The operations are: ${columns.join(', ')}${didYouMean(operation, columns)}`],
    ),
  ];
  if (problems.length > 0) throw new ScenarioError(problems);
}
