// Lets the shop import Windtunnel's libraries from the sources of a checkout. A project that installed the package needs none of this.

import { existsSync } from 'node:fs';
import { registerHooks } from 'node:module';

const parentURL = new URL('../../package.json', import.meta.url).href;

if (existsSync(new URL('../../src/reference/pool/pool.ts', import.meta.url)))
  registerHooks({
    resolve: (specifier, context, next) =>
      next(specifier, specifier.startsWith('@windtunnel/') ? { ...context, parentURL, conditions: ['source'] } : context),
  });
