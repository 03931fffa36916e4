// Part of the Dockerfile: prunes node_modules of the dev dependencies in package-lock.json and of
// files that are never loaded. `npm prune` would do the first, but a base image may lack npm.
// Optional peers stay, because nobody can install them in a container.
import { existsSync, globSync, readdirSync, readFileSync, rmSync } from 'node:fs';

const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
// The entry of a link has no flags, so use the entry of its target.
const entries = Object.entries(packages).map(([path, entry]) => [path, entry.link ? packages[entry.resolved] : entry]);
const peers = new Set();
for (const name of Object.keys(packages[''].peerDependencies)) keep(name, '');
for (const [path, { dev, devOptional }] of entries) {
  if ((dev || devOptional) && !peers.has(path)) rmSync(path, { recursive: true, force: true });
}
for (const file of globSync('node_modules/**/*.{map,md,d.ts,d.mts,d.cts}')) rmSync(file, { force: true });
for (const folder of ['node_modules/.bin', 'node_modules/.cache', 'node_modules/.vite'])
  rmSync(folder, { recursive: true, force: true });
for (const scope of readdirSync('node_modules').filter((name) => name.startsWith('@'))) {
  if (readdirSync(`node_modules/${scope}`).length === 0) rmSync(`node_modules/${scope}`, { recursive: true });
}
const missing = entries.filter(
  ([path, { dev, optional, devOptional }]) => path !== '' && !dev && !optional && !devOptional && !existsSync(path),
);
if (missing.length > 0) {
  process.stderr.write(`node_modules lacks ${missing.map(([path]) => path).join(', ')}: run npm ci before the image is built\n`);
  process.exit(1);
}

/** Keeps a package and its dependencies. Resolves it as Node does, from the importer upwards. */
function keep(name, importer) {
  const path = `${importer && `${importer}/`}node_modules/${name}`;
  if (packages[path] === undefined) {
    if (importer !== '') keep(name, importer.slice(0, Math.max(0, importer.lastIndexOf('/node_modules/'))));
    return;
  }
  if (peers.has(path)) return;
  peers.add(path);
  const { dependencies, optionalDependencies, peerDependencies } = packages[path];
  for (const needed of Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies })) keep(needed, path);
}
