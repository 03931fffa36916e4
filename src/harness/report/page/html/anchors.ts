// Ids of the link targets on a page.

/** Returns a scenario's id. It uses the number, because scenarios may have equal names. */
export function scenarioId(number: number): string {
  return `scenario-${number + 1}`;
}

/** Id of a section or chart of a scenario, such as 'scenario-1-errors'. */
export function anchorOf(number: number, name: string): string {
  return `${scenarioId(number)}-${name}`;
}

/** One link in the page's navigation: the id of its target, and its text. */
export type Stop = readonly [id: string, title: string];
