// Finds the registries and proxies in the settings of package managers. An install needs them even if they run on this machine.

import { globSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { unbracketed } from '../../../../runtime/loopback.ts';
import type { End } from '../../sockets/socket-tables.ts';

const PROXY_VARIABLE = /^(https?|all|ftp)_proxy$|^(npm_config|yarn|pip)_(https?[_-])?proxy$/i;
const TOOL_VARIABLE =
  /^(npm_config|yarn|pnpm|bun_config|corepack|pip|pipenv|uv|pdm|poetry_repositories|conda|cargo|rustup|bundle_mirror)_|^GO(PROXY|SUMDB)$|_(MIRROR|DOWNLOAD_HOST)$/i;
const JAVA_VARIABLES = ['JAVA_TOOL_OPTIONS', 'JAVA_OPTS', 'MAVEN_OPTS', 'GRADLE_OPTS'];
/** These variables name further files of settings. */
const FILE_VARIABLES = [
  'NPM_CONFIG_USERCONFIG',
  'npm_config_userconfig',
  'NPM_CONFIG_GLOBALCONFIG',
  'npm_config_globalconfig',
  'PIP_CONFIG_FILE',
  'UV_CONFIG_FILE',
  'GOENV',
];

/** Files of tools, in the home folder or a project. Every web address in them is a source of packages. */
const TOOL_FILES = [
  '{.npmrc,.yarnrc,.yarnrc.yml,bunfig.toml,.bunfig.toml,uv.toml,.condarc,.gitconfig,.curlrc,.gemrc}',
  '{.pip/pip.conf,.cargo/config,.cargo/config.toml,.m2/settings.xml,.gradle/init.gradle,.bundle/config}',
  '.config/{pip/pip.conf,uv/uv.toml,pnpm/rc,go/env,git/config,pypoetry/config.toml}',
];
const MACHINE_FILES = ['/etc/pip.conf', '/etc/uv/uv.toml', '/etc/npmrc', '/etc/gitconfig'];
/** Files that say other things too, so only some of their lines count. */
const MANIFESTS = [
  '{package-lock.json,npm-shrinkwrap.json,yarn.lock,pnpm-lock.yaml,pnpm-workspace.yaml}',
  '{pyproject.toml,uv.lock,poetry.lock,Pipfile,requirements*.txt,requirements/*.txt}',
  '{pom.xml,*.gradle,*.gradle.kts,gradle.properties,.gradle/gradle.properties,Gemfile}',
];
const SOURCE_LINE = /(?<![\w.])(url|resolved|tarball|source|registry|-i)\b|index|find-links|proxy(Host|Port)/;

const WEB_ADDRESS = /\b(?:https?|socks\w*|git|ssh):\/\/[^\s"'<>,|;]+/g;
/** A proxy of the JVM, of Maven's settings, or without a scheme. */
const SPLIT_PROXY =
  /proxyHost\s*=\s*([\w.-]+)[^]*?proxyPort\s*=\s*(\d+)|<host>([\w.-]+)<\/host>\s*<port>(\d+)|proxy\s*=\s*([\w.-]+):(\d+)/g;
const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'ssh:': 22, 'git:': 9418 };
const SOCKS_PORT = 1080;

/** Returns hosts as the settings name them, which may be names or addresses. @param projects folders with settings */
export function listNamedServers(projects: readonly string[], environment: NodeJS.ProcessEnv = process.env): End[] {
  const read = (path: string | undefined): string => (path && attempt(() => readFileSync(path, 'utf8'))) ?? '';
  const find = (patterns: readonly string[]): string[] =>
    [homedir(), ...projects].flatMap((cwd) => globSync(patterns, { cwd }).map((path) => join(cwd, path)));
  const files = [...find(TOOL_FILES), ...MACHINE_FILES, ...FILE_VARIABLES.map((name) => environment[name])];
  const texts = [
    ...Object.entries(environment).map(([name, value = '']) => readVariable(name, value)),
    ...files.map((path) => keepLines(read(path), /./)),
    ...find(MANIFESTS).map((path) => keepLines(read(path), SOURCE_LINE)),
  ];
  const servers = texts.flatMap(findServers);
  return [...new Map(servers.map((server) => [`${server.host} ${server.port}`, server])).values()];
}

function readVariable(name: string, value: string): string {
  if (PROXY_VARIABLE.test(name)) return value.includes('://') ? value : `http://${value}`;
  return TOOL_VARIABLE.test(name) || JAVA_VARIABLES.includes(name) ? value : '';
}

function keepLines(text: string, wanted: RegExp): string {
  const lines = text.split(/\r\n?|\n/);
  return lines.filter((line) => wanted.test(line) && !/^\s*[#;]/.test(line)).join('\n');
}

function findServers(text: string): End[] {
  const servers: End[] = [];
  for (const [address] of text.matchAll(WEB_ADDRESS)) {
    const url = URL.parse(address);
    if (url !== null)
      servers.push({ host: unbracketed(url.hostname), port: Number(url.port || (DEFAULT_PORTS[url.protocol] ?? SOCKS_PORT)) });
  }
  for (const match of text.matchAll(SPLIT_PROXY)) {
    const [host = '', port] = match.slice(1).filter(Boolean);
    servers.push({ host, port: Number(port) });
  }
  return servers;
}
