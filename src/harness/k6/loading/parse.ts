// Reads one file of a script: JavaScript or TypeScript, as an ES module or as CommonJS.

import { SourceMap, type SourceMapPayload, type SourceOrigin } from 'node:module';
import { getLineInfo, parse, type Program } from 'acorn';
import { errorMessage } from '../../../runtime/error-message.ts';
import { shortPath } from '../../../runtime/folders.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';
import { compileTypeScript } from '../../../runtime/typescript.ts';
import { stackOf } from '../../workloads/function-errors.ts';
import { isModuleStatement } from '../rewriting/module-syntax.ts';

export interface ParsedFile {
  readonly path: string;
  /** The JavaScript that was parsed. */
  readonly source: string;
  readonly program: Program;
  readonly isModule: boolean;
  /** Returns the line and column of an offset in `source`, as they are in the user's file: '12:5'. */
  position(offset: number): string;
}

/** A mistake in a script. Its message begins with the place. */
export class ScriptError extends Error {
  override readonly name = 'ScriptError';
}

export function placeIn(file: Pick<ParsedFile, 'path' | 'position'>, offset: number): string {
  return `${shortPath(file.path)}:${file.position(offset)}`;
}

/** @throws ScriptError for a syntax error */
export function parseFile(path: string): ParsedFile {
  const source = /\.[cm]?ts$/.test(path) ? withoutTypes(path) : readSavedTextSync(path);
  const [, encodedMap] =
    /^\/\/# sourceMappingURL=data:application\/json;base64,(.*)$/m.exec(path.endsWith('ts') ? source : '') ?? [];
  const position = (offset: number): string => {
    const { line, column } = getLineInfo(source, offset);
    const payload = encodedMap && (JSON.parse(Buffer.from(encodedMap, 'base64').toString()) as SourceMapPayload);
    const origin: Partial<SourceOrigin> = payload ? new SourceMap(payload).findOrigin(line, column + 1) : {};
    return origin.lineNumber !== undefined ? `${origin.lineNumber}:${origin.columnNumber}` : `${line}:${column + 1}`;
  };
  const read = (sourceType: 'module' | 'commonjs'): Program =>
    parse(source, { ecmaVersion: 'latest', sourceType, preserveParens: true });
  try {
    const program = read('module');
    return { path, source, program, isModule: program.body.some(isModuleStatement), position };
  } catch (error) {
    try {
      // Libraries in CommonJS may use what strict mode forbids.
      return { path, source, program: read('commonjs'), isModule: false, position };
    } catch {
      const { pos = 0 } = error as { readonly pos?: number };
      throw new ScriptError(`${placeIn({ path, position }, pos)}: ${errorMessage(error).replace(/ \(\d+:\d+\)$/, '')}`);
    }
  }
}

function withoutTypes(path: string): string {
  try {
    return compileTypeScript(readSavedTextSync(path), path, true).code;
  } catch (error) {
    const line = error instanceof SyntaxError ? /^.*(:\d+)\n/.exec(error.stack ?? '')?.[1] : undefined;
    throw new ScriptError(`${shortPath(path)}${line ?? ''}: ${errorMessage(error)}`);
  }
}

/** Adds the line of the script to the message of an error, because the screen shows no stack traces. */
export function withPlace(error: unknown): unknown {
  const place = error instanceof Error ? stackOf(error)?.split('\n')[0] : undefined;
  if (error instanceof Error && place !== undefined && !error.message.endsWith(place))
    Reflect.set(error, 'message', `${error.message}, ${place}`);
  return error;
}
