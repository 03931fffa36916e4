// Turns a position in a script that Node has run into a position in the user's sources.

import type { Runtime } from 'node:inspector';
import { SourceMap, type SourceMapping, type SourceMapPayload } from 'node:module';
import { isAbsolute, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '../../../../../runtime/attempt.ts';
import type { StackFrame } from '../../samples.ts';
import type { ProfileContext } from '../runtime.ts';

export interface WrittenScript {
  readonly path: string;
  readonly bytes?: number;
  /** The agent's copy of the source map, and the folder of the original. */
  readonly map?: { readonly file: string; readonly folder: string };
}

/** Lines and columns count from 0. */
type ScriptPosition = Omit<Runtime.CallFrame, 'scriptId'>;
export type Locator = (position: ScriptPosition) => StackFrame;

interface SourcePosition {
  readonly name: string;
  readonly path: string;
  readonly lineNumber: number;
  readonly bytes?: number | undefined;
}

const IN_PACKAGE = /^.*\/(node_modules\/((?:@[^/]+\/)?[^/]+)\/.*)$/;

/** @param folder the working directory of the process */
export function createLocator(scripts: readonly WrittenScript[], folder: string, context: ProfileContext): Locator {
  const sizes = new Map(scripts.map(({ path, bytes }) => [path, bytes]));
  const maps = new Map(
    scripts.map(({ path, map }) => [path, map && attempt(() => readMap(context.readFile(map.file), map.folder))]),
  );
  return (position) => {
    const script = toPath(position.url);
    const asRun = { name: position.functionName, path: script, lineNumber: position.lineNumber, bytes: sizes.get(script) };
    const { name, path, lineNumber, bytes } = maps.get(script)?.(position) ?? asRun;
    const named = { name: name || '(anonymous)', ...(path !== '' && lineNumber >= 0 && { line: lineNumber + 1 }) };
    if (!isAbsolute(path))
      return {
        ...named,
        ...(path !== '' && { file: path }),
        library: /^node:(?:internal\/)?(\w+)/.exec(path)?.[0].replace('internal/', '') ?? 'node',
      };
    const [, inPackage, library] = IN_PACKAGE.exec(path) ?? [];
    if (inPackage !== undefined) return { ...named, file: inPackage, library };
    const file = context.repository.find({ path, bytes, service: context.service });
    if (file !== undefined) return { ...named, file, isInRepository: true };
    const near = relative(folder, path);
    return { ...named, file: near.startsWith('..') ? path : near };
  };
}

function readMap(text: string, folder: string): (position: ScriptPosition) => SourcePosition | undefined {
  const payload = JSON.parse(text) as SourceMapPayload;
  const { sources = [], sourcesContent, sourceRoot } = payload as Partial<SourceMapPayload>;
  const map = new SourceMap(payload);
  const sizes = new Map(sources.map((source, at) => [source, Buffer.byteLength(sourcesContent?.[at] ?? '') || undefined]));
  return ({ functionName, lineNumber, columnNumber }) => {
    const find = (column: number): Partial<SourceMapping & { name: string }> => map.findEntry(lineNumber, column);
    const { originalSource, originalLine = -1, generatedLine } = find(columnNumber);
    if (originalSource === undefined || generatedLine !== lineNumber) return undefined;
    // V8 gives the position of the parameters. A minified name ends right there.
    const nameColumn = columnNumber - functionName.length;
    const atName = find(nameColumn);
    return {
      name: (functionName !== '' && atName.generatedColumn === nameColumn && atName.name) || functionName,
      path: resolve(folder, sourceRoot ?? '', toPath(originalSource).replace(/^[\w-]+:\/\/[^/]*\//, '')),
      lineNumber: originalLine,
      bytes: sizes.get(originalSource),
    };
  };
}

export function toPath(url: string): string {
  return (url.startsWith('file:') && attempt(() => fileURLToPath(url))) || url;
}
