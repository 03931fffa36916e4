// Asks the product which services of an application's compose file would get links.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ComposeModel } from '../../../src/harness/systems/kinds/compose/model.ts';
import { chooseObservedServices, type ObservedServices } from '../../../src/harness/systems/kinds/compose/observed-services.ts';
import { outlineOf } from '../../../src/harness/systems/kinds/compose/outline.ts';
import { readSettings } from '../../../src/harness/systems/kinds/compose/seal/settings.ts';
import { compile } from '../model/program.ts';
import { writeSchema } from '../model/statements.ts';
import type { Application } from '../model/trial.ts';
import { listServices } from './services.ts';

export function chooseComposeLinks(application: Application, directory: string): ObservedServices {
  const program = compile(application);
  const { api, db } = program.services;
  const source = join(directory, 'schema.sql');
  writeFileSync(source, writeSchema(application).join('\n'));
  const database = {
    image: 'postgres:15',
    expose: [5432],
    volumes: [{ type: 'bind', source, target: '/docker-entrypoint-initdb.d/schema.sql' }],
  };
  const service = { image: 'node:26-bookworm-slim', expose: [3000], environment: { DB: `${db}:5432` } };
  const model: ComposeModel = {
    services: Object.fromEntries(listServices(program).map((name) => [name, name === db ? database : service])),
  };
  const outline = outlineOf(model);
  return chooseObservedServices(model, outline, readSettings({ model, directory }, outline), api);
}
