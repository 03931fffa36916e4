// Makes the names of scenarios that the command line describes. Results are paired by these names.

const MAX_NAME_LENGTH = 60;

/** Keeps lower-case letters, digits and '-', as scenario names require. May return ''. */
export function asScenarioName(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-+|-+$/g, '');
}

/** Returns a name such as 'get-localhost-3000-items'. @param place the host and path of the request */
export function nameRequestScenario(method: string, place: string): string {
  return `${method.toLowerCase()}-${asScenarioName(place)}`.slice(0, MAX_NAME_LENGTH).replace(/-+$/, '');
}
