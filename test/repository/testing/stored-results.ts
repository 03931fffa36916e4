// Compares the results in releases/ with those of today.

/** The scenario of the stored runs. */
export const SMALL = {
  name: 'small',
  description: 'One node is paused under a light load.',
  system: { kind: 'reference', nodes: 1 },
  warmup: '0s',
  recovery: '1s',
  operationTimeout: '10s',
  loads: {
    registers: {
      executor: 'constant-arrival-rate',
      rate: 10,
      duration: '4s',
      preAllocatedVUs: 40,
      workload: { kind: 'registers', keys: 2, mix: { write: 1 } },
    },
  },
  faults: [{ kind: 'pause', target: 'n1', at: '1s', duration: '500ms' }],
};

/** Paths of all fields, such as '.series[].points[].value'. */
function fieldsOf(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((each) => fieldsOf(each, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, each]) => [`${path}.${key}`, ...fieldsOf(each, `${path}.${key}`)]);
}

/** Returns the paths that only the stored document has. Fields inside a lost field are left out. */
export function findLostFields(stored: unknown, today: unknown): string[] {
  const written = new Set(fieldsOf(today));
  const lost = [...new Set(fieldsOf(stored))].filter((field) => !written.has(field));
  return lost.filter((field) => !lost.some((outer) => field.startsWith(`${outer}.`) || field.startsWith(`${outer}[`)));
}
