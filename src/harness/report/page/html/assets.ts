// Style, chart library and browser code, which every page contains.

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { sourcePath, sourceUrl } from '../../../../runtime/package-files.ts';
import { linkScript } from './link-script.ts';

export interface Assets {
  readonly style: string;
  readonly script: string;
  /** A Content Security Policy that allows only this style and this script. It protects the page if some text was not escaped. */
  readonly contentSecurityPolicy: string;
}

const read = new Map<boolean, Assets>();

/** Returns the page's style and script. `hasFlames` adds the library for flame graphs, which few pages need. */
export function pageAssets(hasFlames = false): Assets {
  const assets = read.get(hasFlames) ?? readAssets(hasFlames);
  read.set(hasFlames, assets);
  return assets;
}

function readAssets(hasFlames: boolean): Assets {
  const library = (name: string) => readFileSync(createRequire(import.meta.url).resolve(`uplot/${name}`), 'utf8');
  const client = sourceUrl('harness/report/page/client/main.ts');
  const style = [
    library('dist/uPlot.min.css'),
    readFileSync(sourcePath('harness/report/page/html/page.css'), 'utf8'),
    readFileSync(sourcePath('harness/report/page/html/first-screen.css'), 'utf8'),
    readFileSync(sourcePath('harness/report/page/html/wrapped-rows.css'), 'utf8'),
    readFileSync(sourcePath('harness/report/page/html/requests.css'), 'utf8'),
    readFileSync(sourcePath('harness/report/page/html/routes.css'), 'utf8'),
    readFileSync(sourcePath('harness/report/page/html/traces.css'), 'utf8'),
    readFileSync(sourcePath('harness/report/page/html/members.css'), 'utf8'),
    readFileSync(sourcePath('harness/report/page/html/calls.css'), 'utf8'),
    readFileSync(sourcePath('harness/report/page/html/resilience.css'), 'utf8'),
  ].join('\n');
  // uPlot's licence requires that its text is included with the code.
  const script = [
    `/*!\n${library('LICENSE').trim()}\n*/`,
    library('dist/uPlot.iife.min.js'),
    linkScript(client),
    ...(hasFlames ? flameScripts() : []),
  ].join('\n');
  if (/<\/(?:script|style)/i.test(style + script))
    throw new Error("the page's style or script contains </script or </style, so it cannot be embedded in HTML");
  return {
    style,
    script,
    contentSecurityPolicy: `default-src 'none'; style-src ${hashOf(style)}; script-src ${hashOf(script)}; base-uri 'none'; form-action 'none'`,
  };
}

function flameScripts(): string[] {
  // d3-selection exports only its main file, which lies in src/. Its other files are therefore found relative to that file.
  const file = (main: string, path: string) => readFileSync(join(createRequire(import.meta.url).resolve(main), path), 'utf8');
  const flames = (path: string) => file('d3-flame-graph/package.json', `../${path}`);
  const selection = (path: string) => file('d3-selection', `../../${path}`);
  return [
    `/*! d3-flame-graph, by Martin Spier\n${flames('LICENSE').trim()}\n\nThe modules of D3:\n${selection('LICENSE').trim()}\n*/`,
    flames('dist/d3-flamegraph.min.js'),
    selection('dist/d3-selection.min.js'),
    linkScript(sourceUrl('harness/report/page/client/flames.ts')),
  ];
}

function hashOf(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
