import { dirname, resolve } from 'node:path';
import { deferred } from '../../../../runtime/deferred.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { readSavedTextSync } from '../../../../runtime/saved-text.ts';
import { ScenarioError, text } from '../../../options/options.ts';
import { defineSystem } from '../../made-system.ts';
import { processes, type Service } from './options.ts';

/** The platform sends requests to this process type. */
const WEB = 'web';
/** Runs once, before `web` starts. */
const RELEASE = 'release';

/**
 * Starts the programs of a Procfile, as Heroku, Foreman and Dokku do. Each line becomes a service, which finds its port in the
 * environment variable PORT. Requests go to the `web` process, and the `release` command runs before `web` starts.
 * @remarks The working directory is the folder of the Procfile.
 * @example
 * ```ts
 * import { procfile } from '@windtunnel/harness/scenario';
 * const system = procfile({});
 * ```
 */
export const procfile = defineSystem({
  kind: 'procfile',
  summary: 'the programs of a Procfile, each line a service; requests go to `web`',
  options: deferred(() => ({
    /** Path, relative to the folder of the scenario file. Default 'Procfile'. */
    file: text('a path').default('Procfile'),
  })),
  made({ file }, { folder }) {
    const path = resolve(folder, file);
    const lines = linesOf(path);
    const commands = new Map(lines);
    const release = commands.get(RELEASE);
    const others = lines.filter(([name]) => name !== WEB && name !== RELEASE);
    const web = commands.get(WEB);
    const cwd = dirname(path);
    return processes({
      ...Object.fromEntries(others.map(([name, command]) => [name.replaceAll('_', '-'), serviceOf(command, cwd, 'started')])),
      // `web` comes last, because requests that name only a path go to the last service.
      ...(web !== undefined && {
        [WEB]: { ...serviceOf(web, cwd, 'tcp'), ...(release !== undefined && { prepare: () => shell(release) }) },
      }),
    });
  },
});

function serviceOf(command: string, cwd: string, ready: 'tcp' | 'started'): Service {
  return { command: shell(command), cwd, ready };
}

const shell = (command: string) => ['/bin/sh', '-c', command];

/** Parses a Procfile into pairs of process name and command. @throws ScenarioError */
function linesOf(path: string): (readonly [string, string])[] {
  const all = readLines(path).flatMap((line, at) => {
    if (/^\s*(#|$)/.test(line)) return [];
    const [, name, command] = /^([A-Za-z][\w-]*):\s*(\S.*)$/.exec(line) ?? [];
    if (name === undefined || command === undefined)
      throw new ScenarioError([`${path}:${at + 1}: must be a name and a command such as 'web: node server.js', not '${line}'`]);
    return [[name.toLowerCase(), command] as const];
  });
  if (all.length === 0) throw new ScenarioError([`${path} names no program. Add a line such as 'web: node server.js'`]);
  return all;
}

function readLines(path: string): string[] {
  try {
    return readSavedTextSync(path).split(/\r\n?|\n/);
  } catch (error) {
    throw new ScenarioError([`cannot read the Procfile: ${errorMessage(error)}. Check the path that the scenario gives for it`], {
      cause: error,
    });
  }
}
