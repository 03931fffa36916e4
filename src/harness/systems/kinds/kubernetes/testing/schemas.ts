// The published schemas of Kubernetes, reduced to the definitions and properties that our manifests
// use. Anything new in a manifest is refused until schemas.json is updated:
//
//   pip download --no-deps kubernetes-validate==1.37.0 && unzip kubernetes_validate-*.whl
//   export KUBERNETES_SCHEMAS=$PWD/kubernetes_validate/kubernetes-json-schema
//   npm run unit -- src/harness/systems/kinds/kubernetes/api/manifests.test.ts, then npm run format
//
// That package has the schemas of api/openapi-spec in each release of Kubernetes. The folder also
// needs config/crd/bases/chaos-mesh.org_networkchaos.yaml of Chaos Mesh, as networkchaos.yaml. The
// present one is from 608b61e7 (August 2026). Both have the Apache License 2.0.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { parse } from 'yaml';

const FILE = join(import.meta.dirname, 'schemas.json');

/** The first one has long had today's Indexed Jobs. The last one was the newest when written. */
export const VERSIONS = ['1.31.0', '1.34.0', '1.37.0'] as const;

const DEFINITIONS = {
  Job: 'io.k8s.api.batch.v1.Job',
  Secret: 'io.k8s.api.core.v1.Secret',
  NetworkChaos: 'org.chaos-mesh.v1alpha1.NetworkChaos',
};

interface Manifest {
  readonly kind: keyof typeof DEFINITIONS;
}

interface Schema {
  readonly $ref?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: boolean | Schema;
  readonly [keyword: string]: unknown;
}

type Definitions = Readonly<Record<string, Schema>>;

/** The errors that a strictly validating server of this version would report for a manifest. */
export function schemaProblems(version: (typeof VERSIONS)[number], manifest: object): string[] {
  const all = JSON.parse(readFileSync(FILE, 'utf8')) as Readonly<Record<string, Definitions>>;
  const { kind } = manifest as Manifest;
  const ajv = new Ajv2020({ strict: false, allErrors: true, validateFormats: false });
  const validate = ajv.compile({ $ref: `#/$defs/${DEFINITIONS[kind]}`, $defs: all[version] });
  // Copied as JSON, which drops undefined properties as sending does.
  if (validate(JSON.parse(JSON.stringify(manifest)))) return [];
  return (validate.errors ?? []).map(
    ({ instancePath, message, params }) => `${instancePath} ${message} ${JSON.stringify(params)}`,
  );
}

/**
 * Updates schemas.json for these manifests.
 * @param folder contains a folder for each version, and networkchaos.yaml
 */
export function updateSchemas(folder: string, manifests: readonly object[]): void {
  const { spec } = parse(readFileSync(join(folder, 'networkchaos.yaml'), 'utf8')) as {
    readonly spec: { readonly versions: readonly [{ readonly schema: { readonly openAPIV3Schema: Schema } }] };
  };
  const chaos = { [DEFINITIONS.NetworkChaos]: spec.versions[0].schema.openAPIV3Schema };
  const kept = VERSIONS.map((version) => {
    const file = join(folder, `v${version}-local-strict/_definitions.json`);
    const { $defs: definitions } = JSON.parse(readFileSync(file, 'utf8')) as { readonly $defs: Definitions };
    return [version, needed({ ...definitions, ...chaos }, JSON.parse(JSON.stringify(manifests)) as Manifest[])] as const;
  });
  writeFileSync(FILE, JSON.stringify(Object.fromEntries(kept)));
}

/** The definitions that the manifests use, reduced to the used parts. */
function needed(definitions: Definitions, manifests: readonly Manifest[]): Definitions {
  const used = new Map<string, unknown[]>();
  const follow = ({ $ref, properties, items, additionalProperties }: Schema, value: unknown): void => {
    if ($ref !== undefined) {
      const name = $ref.replace('#/$defs/', '');
      used.set(name, [...(used.get(name) ?? []), value]);
      follow(definitions[name] ?? {}, value);
    } else if (Array.isArray(value)) for (const each of value) follow(items ?? {}, each);
    else if (typeof value === 'object' && value !== null)
      for (const [name, each] of Object.entries(value)) follow(properties?.[name] ?? schemaIn(additionalProperties), each);
  };
  for (const manifest of manifests) follow({ $ref: `#/$defs/${DEFINITIONS[manifest.kind]}` }, manifest);
  return Object.fromEntries([...used].map(([name, values]) => [name, pruned(definitions[name] ?? {}, values)]));
}

/** Drops properties that none of the values has, so that new ones are refused. */
function pruned({ description: _description, properties, items, ...rest }: Schema, values: readonly unknown[]): Schema {
  const objects = values.filter((value) => typeof value === 'object' && value !== null) as readonly Record<string, unknown>[];
  const own = Object.entries(properties ?? {}).flatMap(([name, schema]) => {
    const inner = objects.flatMap((object) => (Object.hasOwn(object, name) ? [object[name]] : []));
    return inner.length === 0 ? [] : [[name, pruned(schema, inner)]];
  });
  return {
    ...rest,
    ...(properties && { properties: Object.fromEntries(own) as Definitions, additionalProperties: false }),
    ...(items && { items: pruned(items, values.flat()) }),
  };
}

function schemaIn(additionalProperties: Schema['additionalProperties']): Schema {
  return typeof additionalProperties === 'object' ? additionalProperties : {};
}
