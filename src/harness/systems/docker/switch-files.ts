// Lists the files to copy into the container of the switch or of links: its program, and this machine's tools.

import { readFileSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, join, posix, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SOURCE_FOLDER, sourcePath } from '../../../runtime/package-files.ts';
import { tool } from '../namespaces/namespaces.ts';
import { runTool } from '../namespaces/run-tool.ts';
import { SAMPLE_WORKER } from '../sockets/sample-thread.ts';

export interface CopiedFile {
  readonly source: string;
  readonly target: string;
  readonly mode: number;
}

export const SWITCH_FOLDER = '/windtunnel';

const PROGRAM = sourcePath('harness/systems/network/switch-program.ts');
const RELAY = sourcePath('harness/systems/network/packet-relay-program.ts');

const TOOLS = ['node', 'ip', 'tc', 'ss', 'nft', 'nsenter', 'unshare', 'mount', 'sh', 'cat', 'readlink'];

/** Path of the program in the container. */
export const SWITCH_PROGRAM = placeOf(PROGRAM);

/** Returns the programs and all files that they import. They import no packages. Default: those of the switch. */
export function programFiles(programs: readonly string[] = [PROGRAM, RELAY, fileURLToPath(SAMPLE_WORKER)]): CopiedFile[] {
  const files = new Set(programs);
  for (const file of files)
    for (const [, path = ''] of readFileSync(file, 'utf8').matchAll(
      /^(?:import|export) (?!type )(?:[^;'"]*from )?['"](\.[^'"]+)['"];/gm,
    ))
      files.add(join(dirname(file), path));
  return [...files].map((source) => ({ source, target: placeOf(source), mode: 0o644 }));
}

/**
 * Returns this machine's tools with their libraries, to copy into an empty image.
 * @param architecture the engine's architecture, as Go names it
 * @returns undefined if a tool is missing, or if the tools would not run there
 */
export async function toolFiles(architecture: string, tools: readonly string[] = TOOLS): Promise<CopiedFile[] | undefined> {
  if (process.platform !== 'linux' || architecture !== (process.arch === 'x64' ? 'amd64' : process.arch)) return undefined;
  const programs = tools.map((name) => [name, name === 'node' ? process.execPath : tool(name)] as const);
  if (programs.some(([, path]) => !isAbsolute(path))) return undefined;
  // ldd fails for a program that needs no library.
  const listed = await Promise.all(programs.map(([, path]) => runTool(['ldd', path]).catch(() => '')));
  const libraries = new Set(listed.join('').match(/\/\S+(?= \(0x)/g));
  if (libraries.size === 0) return undefined;
  return [
    ...programs.map(([name, path]) => [path, `/bin/${name}`] as const),
    // The dynamic loader keeps its fixed path. The loader finds the other libraries in /lib, so they are copied there from
    // wherever this machine has them.
    ...[...libraries].map((path) => [path, /\/ld[-.\d][^/]*$/.test(path) ? path : `/lib/${posix.basename(path)}`] as const),
  ].map(([source, target]) => ({ source: realpathSync(source), target, mode: 0o755 }));
}

/** Returns the path of a source file in the container. */
export function placeOf(source: string): string {
  return posix.join(SWITCH_FOLDER, ...relative(SOURCE_FOLDER, source).split(sep));
}
