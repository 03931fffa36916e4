// Says which files of a build context can reach an image. In any doubt, a file counts as used.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, matchesGlob, relative, resolve } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { isWithin, realPath } from '../../../../runtime/real-path.ts';
import type { ModelService } from './model.ts';

/** Official images without ONBUILD instructions. Any other base image may copy files that the Dockerfile does not name. */
const PLAIN_IMAGE =
  /^(docker\.io\/(library\/)?)?(scratch|alpine|busybox|debian|ubuntu|node|python|golang|ruby|php|rust|elixir|eclipse-temurin|amazoncorretto|maven|gradle|nginx|postgres|mysql|mariadb|redis)([:@]|$)/;

/** Returns a test for absolute paths. A folder counts if anything in it may be used. */
export function findBuildInputs(build: NonNullable<ModelService['build']>, directory: string): (path: string) => boolean {
  const context = realPath(resolve(directory, build.context ?? '.'));
  const dockerfile = resolve(context, build.dockerfile ?? 'Dockerfile');
  const ignoreFile = join(context, '.dockerignore');
  const ownIgnoreFile = `${dockerfile}.dockerignore`;
  const text = build.dockerfile_inline ?? readText(dockerfile);
  const sources = (text === undefined ? undefined : listSources(text))?.flatMap((each) => expand(context, each)) ?? [context];
  const ignored = existsSync(ownIgnoreFile) ? [] : listIgnored(readText(ignoreFile) ?? '');
  const isIgnored = (path: string): boolean =>
    ignored.some((pattern) => [pattern, `${pattern}/**`].some((each) => matchesGlob(relative(context, path), each)));
  const isRecipe = overlapsAny([dockerfile, ignoreFile, ownIgnoreFile]);
  const isCopied = overlapsAny(sources);
  return (path) => isRecipe(path) || (isCopied(path) && !isIgnored(path));
}

/** Returns a test for whether a path lies in or above one of these, or of the places that they link to. */
export function overlapsAny(paths: readonly string[]): (path: string) => boolean {
  const all = [...paths, ...paths.map(realPath)];
  return (path) => all.some((each) => isWithin(each, path) || isWithin(path, each));
}

function readText(path: string): string | undefined {
  return attempt(() => readFileSync(path, 'utf8'));
}

/** Returns the sources of COPY and ADD. Undefined if the build may read other files too. */
function listSources(dockerfile: string): string[] | undefined {
  if (/onbuild|<<|^\s*#\s*(escape\s*=|syntax\s*=(?!\s*docker\/dockerfile:))/im.test(dockerfile)) return undefined;
  const lines = dockerfile
    .split(/\r?\n/)
    .filter((line) => !/^\s*(#|$)/.test(line))
    .join('\n')
    .replaceAll(/\\[ \t]*\n/g, '')
    .split('\n');
  const stages = new Set<string | undefined>();
  const sources: string[] = [];
  for (const line of lines) {
    const [instruction = '', ...rest] = line.trim().split(/\s+/);
    const args = rest.filter((each) => !each.startsWith('--'));
    if (rest.some(mayMountContext)) return undefined;
    if (/^FROM$/i.test(instruction)) {
      const [image = '', , stage] = args;
      if (!stages.has(image) && !PLAIN_IMAGE.test(image)) return undefined;
      stages.add(stage);
    }
    if (!/^(COPY|ADD)$/i.test(instruction) || rest.some((each) => each.startsWith('--from='))) continue;
    if (!args.slice(0, -1).every((each) => /^[\w./*@-]+$/.test(each)) || args.length < 2) return undefined;
    sources.push(...args.slice(0, -1));
  }
  return sources;
}

/** A mount without a type is a bind mount. */
function mayMountContext(flag: string): boolean {
  return flag.startsWith('--mount') && !/^--mount=type=(?!bind)\w/i.test(flag);
}

/** Expands the first wildcard of a source, and keeps everything below its matches. Unlike a shell's, it matches dot files. */
function expand(context: string, source: string): string[] {
  const parts = resolve('/', source).split('/');
  const wildcard = parts.find((part) => part.includes('*'));
  if (wildcard === undefined) return [join(context, ...parts)];
  const folder = join(context, ...parts.slice(0, parts.indexOf(wildcard)));
  const pattern = new RegExp(`^${wildcard.replaceAll(/\*+/g, '.*')}$`, 's');
  return (attempt(() => readdirSync(folder)) ?? []).filter((name) => pattern.test(name)).map((name) => join(folder, name));
}

/** Returns the simple patterns that no later exception can undo. */
function listIgnored(dockerignore: string): string[] {
  const lines = dockerignore.split('\n').map((line) => line.trim());
  return lines
    .slice(lines.findLastIndex((line) => line.startsWith('!')) + 1)
    .filter((line) => /^[\w./*-]+$/.test(line) && !line.includes('..'))
    .map((line) => resolve('/', line).slice(1))
    .filter((pattern) => pattern !== '');
}
