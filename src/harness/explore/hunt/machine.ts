// Leaves out the faults that this machine cannot carry out.

import type { Hunt } from '../../result/documents/hunt.ts';
import { checkMachineFor, mechanismsOf } from '../../scenario/namespace-needs.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { NAMESPACES, tryMechanisms } from '../../systems/namespaces/mechanisms.ts';
import type { Choice, Template } from './plan.ts';

/** @throws ConfigurationError if the scenario itself cannot run here */
export async function onThisMachine(
  scenario: ValidScenario,
  all: readonly Choice[],
): Promise<{ readonly choices: Choice[]; readonly notDrawn: Hunt['notDrawn'] }> {
  await checkMachineFor(scenario);
  const proven = mechanismsOf(scenario);
  const needsOf = ({ fault }: Template) =>
    mechanismsOf({ system: scenario.system, faults: [{ ...fault, atMs: 0, durationMs: 0 }] }).filter(
      (each) => !proven.includes(each),
    );
  const needed = all.flatMap(({ templates }) => templates.flatMap(needsOf));
  const missing = (needed.length === 0 ? [] : await tryMechanisms(needed)).filter(({ problem }) => problem !== undefined);
  const lackOf = (template: Template) =>
    missing.find(({ mechanism }) => needsOf(template).some((each) => each === mechanism || mechanism === NAMESPACES));

  const choices: Choice[] = [];
  const notDrawn: Hunt['notDrawn'] = [];
  for (const choice of all) {
    const templates = choice.templates.filter((template) => lackOf(template) === undefined);
    const lack = choice.templates.map(lackOf).find((each) => each !== undefined);
    if (templates.length > 0) choices.push({ ...choice, templates });
    else
      notDrawn.push({
        kind: choice.kind,
        reason: `this machine lacks ${lack?.mechanism.name}; npx --no-install windtunnel doctor has the remedy`,
      });
  }
  return { choices, notDrawn };
}
