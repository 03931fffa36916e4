// Names the settings that point a service to a server outside its project, such as the database of a staging system.

import { parseEnv } from 'node:util';
import { isSecretName } from '../../../../../runtime/secret-names.ts';
import { isLoopback } from '../../../../../runtime/loopback.ts';
import { plain } from '../../../../../runtime/plain-text.ts';
import { ENGINE_HOST_NAME } from '../../../../../runtime/this-machine.ts';
import { partsOf } from '../../../docker/mount-parts.ts';
import { type ComposeModel, ENGINE_SOCKET, type ModelService } from '../model.ts';
import { createHostTest, findPortVariable, listExtraHosts } from './host-uses.ts';
import { listProjectPorts } from './port-plan.ts';
import { type ProjectSettings, type ServiceSetting, toSettings } from './settings.ts';

const MAX_ADDRESSES = 5;
const HOST_PORT = /^([a-z][\w-]*(?:\.[\w-]+)*|\d[\w-]*(?:\.[\w-]+)*\.[a-z]+|(?:\d+\.){3}\d+|\[[\da-f:]+\])(?::(\d{1,5}))?$/;
/** Matches variables that have the service's own address, or those of its clients. */
const NO_SERVER =
  /ALLOW|TRUSTED|CORS|ORIGINS?$|NO_PROXY|XDEBUG|(^|_)(VIRTUAL|LETSENCRYPT|BIND|LISTEN|V)_?(HOST|ADDR)|^HOSTNAME$/i;
const SERVER_VARIABLE = /(HOST(_?NAME)?|ADDR(ESS(ES)?)?|SERVER|BROKER|ENDPOINT|NODE|SEED|UR[LI])S?$/i;
const CONFIG_FILE = /\.(ya?ml|toml|ini|conf|cfg|properties)$|(config|settings)[^/]*\.json$/;
/** Matches the host in 'host=db', 'Server=tcp:db,1433', '"host": "db"', '--host db' and '@tcp(db:3306)'. */
const HOST_OPTION =
  /(?:(?<![a-z])(?:host(?:name)?|server|data source)"?[ \t]*[=:][ \t]*["']?(?:tcp:)?|(?:-host|-server| -h) |@tcp\()([\w.:-]+)/gi;

/** Returns a note for each service with such settings. Notes have only hosts and ports, because the rest may be secret. */
export function describeOutsideSettings(model: ComposeModel, settings: ProjectSettings): string[] {
  const started = Object.entries(model.services ?? {}).filter(([name]) => settings.has(name));
  const inside = new Set(started.flatMap(([name, service]) => listNames(name, service)).map((name) => name.toLowerCase()));
  const published = listProjectPorts(model, settings).map((port) => port.published);
  const isHost = createHostTest();
  return started.flatMap(([name, service]) => {
    const extraHosts = new Map(listExtraHosts(service));
    const isOutside = (address: string): boolean => {
      const [, given, port = ''] = HOST_PORT.exec(address) ?? [];
      const host = given && (extraHosts.get(given) ?? given);
      if (host === undefined || inside.has(host) || inside.has(host.replace(/-\d+$/, ''))) return false;
      if (isLoopback(host)) return service.network_mode === 'host' && !published.includes(port);
      if (/^(0\.0\.0\.0|\[::\]|true|false|null)$|\.localhost$|^www\.w3\.org$/.test(host)) return false;
      return !((isHost(host) || ENGINE_HOST_NAME.test(host)) && published.includes(port));
    };
    const own = expandEnvFiles(settings.get(name) ?? []);
    const found = own.flatMap((setting) => {
      const addresses = [...new Set(findAddresses(setting, own).map((address) => address.toLowerCase()))].filter(isOutside);
      return addresses.length === 0 ? [] : [`${setting.name} (${addresses.slice(0, MAX_ADDRESSES).join(', ')})`];
    });
    const all = [...found, ...listOutsideOptions(service)].join(', ');
    return all === ''
      ? []
      : [
          plain(
            `${name} has settings that point outside the project: ${all}. The run may read and write there. If it must not, change these settings for the test`,
          ),
        ];
  });
}

function listNames(name: string, { container_name: container, hostname, networks = {}, links = [] }: ModelService): string[] {
  const inNetworks = Object.values(networks).flatMap((own) => [...(own?.aliases ?? []), own?.ipv4_address]);
  return [name, container, hostname, ...inNetworks, ...links.map((link) => link.split(':')[1])].filter(
    (each) => each !== undefined,
  );
}

/** Returns the links to containers of the user, and the mounts with sockets of the machine. */
function listOutsideOptions({ external_links: links = [], volumes = [] }: ModelService): string[] {
  const paths = volumes.map(partsOf).map(({ source }) => source);
  const sockets = paths.filter((path) => /^(\/var)?\/run\/|\.sock$/.test(path) && !ENGINE_SOCKET.test(path));
  return [...links.map((link) => `external_links (${link})`), ...sockets.map((path) => `volumes (${path})`)];
}

/** Replaces each .env that a service may read itself with those of its variables that the service does not have already. */
function expandEnvFiles(settings: readonly ServiceSetting[]): ServiceSetting[] {
  return settings.flatMap((setting) => {
    if (setting.kind !== 'config' || !setting.name.endsWith('.env')) return [setting];
    return toSettings('variable', parseEnv(setting.text))
      .filter(({ name }) => !settings.some((other) => other.name === name))
      .map((variable) => ({ ...variable, name: `${setting.name}:${variable.name}` }));
  });
}

/** Returns texts that may be a host, or a host and a port. */
function findAddresses({ kind, name, text }: ServiceSetting, all: readonly ServiceSetting[]): string[] {
  if (kind === 'file' ? !CONFIG_FILE.test(name) : kind === 'variable' && NO_SERVER.test(name)) return [];
  // Files in folders have many links to web pages.
  const urls = [...text.matchAll(/(?<!\w)(\w+):@?\/\/((?:(?![,;'"]\w+:\/\/)\S)*)/g)]
    .filter(([, scheme = '']) => !/^(file|unix|sqlite3?)$/.test(scheme) && !(kind === 'file' && scheme.startsWith('http')))
    .flatMap(([, scheme = '', rest = '']) => parseHosts(scheme, rest));
  if (kind === 'variable' && isSecretName(name) && !/DSN|CONN|UR[LI]|HOST/i.test(name)) return urls;
  // In code and commands, 'host: db' and 'host: config.host' name variables.
  const options = [...text.matchAll(HOST_OPTION)]
    .map(([, host = '']) => host)
    .filter(
      (host) =>
        kind === 'variable' || /\.(\d+|com|net|org|io|co|dev|cloud|internal|local|test|example|invalid)(:\d+)?$/.test(host),
    );
  if (kind !== 'variable' || /\/\/|=/.test(text)) return [...urls, ...options];
  const port = findPortVariable(all, name);
  const bare = text
    .replace(/^[^@]*[:/].*@/s, '')
    .split(/, ?/)
    .map((host) => (port === undefined || host.includes(':') ? host : `${host}:${port}`));
  const pattern = /HOST$/i.test(name) ? /./ : SERVER_VARIABLE.test(name) ? /[.:]/ : /\..*:\d+$/;
  return [...options, ...bare.filter((host) => pattern.test(host))];
}

/** @param rest a URL after its '//'. People leave characters such as '@', '/' and '#' in passwords unescaped. */
function parseHosts(scheme: string, rest: string): string[] {
  const [start = ''] = rest.split(/[?;]\w+=/);
  // An '@' after a port and no path may still end a password, as in 'user:12?a=b@host'.
  const isWhole =
    start.includes('@') || /^[^:]*$|^[^:]*:\d+(\/|,)/.test(start) || (scheme === 'sqlserver' && rest[start.length] === ';');
  return (isWhole ? start : rest)
    .replace(/^.*@/, '')
    .replace(/[/?#;'"`)<].*/, '')
    .split(',');
}
