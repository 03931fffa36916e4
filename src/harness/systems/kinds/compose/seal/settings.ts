// Collects the texts that may give a service an address: its variables, its command, and its files.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, relative } from 'node:path';
import { attempt } from '../../../../../runtime/attempt.ts';
import { isData } from '../../../docker/mount-copies.ts';
import { partsOf, unescaped } from '../../../docker/mount-parts.ts';
import type { ComposeModel, ModelService } from '../model.ts';
import type { ServiceOutline } from '../outline.ts';
import type { ReadProject } from '../read-model.ts';

export interface ServiceSetting {
  /** 'config': a file that is mounted by itself, or a .env. 'file': any other file in a mounted folder or a build context. */
  readonly kind: 'variable' | 'command' | 'config' | 'file';
  /** The name of a variable, option or file. */
  readonly name: string;
  /** The text may hold secrets, so never show it. */
  readonly text: string;
}

/** The settings of each service that has containers. */
export type ProjectSettings = ReadonlyMap<string, readonly ServiceSetting[]>;

/** Limit on the files and folders of one mount or build context. The upper levels are read first. */
const MAX_ENTRIES = 2_000;
const MAX_FILE_BYTES = 256 * 1_024;
const SKIPPED =
  /^(\.(?!env).*|node_modules|vendor|venv|__pycache__|results|docs?|tests?|.*compose.*\.ya?ml)$|\.(md|rst|log|lock|map|svg|png|jpe?g|example|sample)$|\.(test|spec|scenario)\./;

export function readSettings(
  { model, directory }: Pick<ReadProject, 'model' | 'directory'>,
  outline: readonly ServiceOutline[],
): ProjectSettings {
  const files = new Map<string, ServiceSetting[]>();
  const readOnce = (path: string): ServiceSetting[] => {
    if (!files.has(path)) files.set(path, readFiles(path, directory));
    return files.get(path) ?? [];
  };
  const started = outline.filter(({ members }) => members.length > 0);
  return new Map(
    started.map(({ name, settings: { env } }) => {
      const service = model.services?.[name] ?? {};
      const configs = listConfigs(model, service);
      const mounted = (service.volumes ?? []).map(partsOf).filter(({ kind }) => kind === 'path');
      const others = [service.build?.context, ...configs.map(({ file }) => file)].map((path = '') => unescaped(path));
      const paths = new Set([...mounted.map(({ source }) => source), ...others].filter((path) => isAbsolute(path)));
      const own = [
        ...toSettings('variable', { ...service.build?.args, ...service.environment, ...env }),
        ...toSettings('command', {
          command: service.command,
          entrypoint: service.entrypoint,
          healthcheck: service.healthcheck?.test,
        }),
        ...configs.flatMap(({ content }) => toSettings('config', { configs: content })),
        ...toSettings('file', {
          labels: Object.values(service.labels ?? {}),
          dockerfile_inline: service.build?.dockerfile_inline,
        }),
        ...[...paths].flatMap(readOnce),
      ];
      return [name, own];
    }),
  );
}

/** Leaves out empty values, and joins a list into one text. */
export function toSettings(kind: ServiceSetting['kind'], values: Readonly<Record<string, unknown>>): ServiceSetting[] {
  return Object.entries(values)
    .map(([name, value]) => ({ kind, name, text: [value].flat().join(' ') }))
    .filter(({ text }) => text !== '');
}

function listConfigs(model: ComposeModel, service: ModelService): { file?: string; content?: string }[] {
  return (['configs', 'secrets'] as const).flatMap((option) =>
    (service[option] ?? []).flatMap(
      (use) => model[option]?.[typeof use === 'string' ? use : (use as { source: string }).source] ?? [],
    ),
  );
}

function readFiles(root: string, directory: string): ServiceSetting[] {
  // Monitoring agents mount the machine's own folders, which do not configure them.
  if (
    /^\/((etc|usr|lib\w*|s?bin|var)$|(usr\/lib|var\/(lib\/docker|log))(\/|$)|$)/.test(root) ||
    attempt(() => isData(root)) !== true
  )
    return [];
  const settings: ServiceSetting[] = [];
  const paths = [root];
  for (const path of paths) {
    const facts = attempt(() => statSync(path));
    if (facts?.isDirectory() === true) {
      const names = (attempt(() => readdirSync(path)) ?? []).filter((name) => !SKIPPED.test(name));
      paths.push(...names.slice(0, MAX_ENTRIES - paths.length).map((name) => join(path, name)));
    }
    const bytes = facts?.isFile() === true && facts.size <= MAX_FILE_BYTES ? attempt(() => readFileSync(path)) : undefined;
    if (bytes === undefined || bytes.includes(0)) continue;
    const kind = path === root || basename(path) === '.env' ? 'config' : 'file';
    settings.push({ kind, name: relative(directory, path), text: bytes.toString().replaceAll(/^[ \t]*(#|\/\/|\* ).*/gm, '') });
  }
  return settings;
}
