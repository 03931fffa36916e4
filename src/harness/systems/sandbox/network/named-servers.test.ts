import { afterEach, expect, test, vi } from 'vitest';
import { makeUserFolder } from '../testing/user-folder.ts';
import { listNamedServers } from './named-servers.ts';

afterEach(() => void vi.unstubAllEnvs());

/** The settings of this machine may name further servers, but none with these hosts. */
function listLocal(files: Record<string, string>, environment: NodeJS.ProcessEnv = {}): string[] {
  const top = makeUserFolder(files);
  vi.stubEnv('HOME', `${top}/home`);
  const servers = listNamedServers([`${top}/shop`], environment);
  return servers.filter(({ host }) => ['mine.test', '::1'].includes(host)).map(({ host, port }) => `${host} ${port}`);
}

test.for([
  ['home/.npmrc', '@shop:registry=http://mine.test:4873/', 'mine.test 4873'],
  ['shop/.npmrc', '; a comment\rproxy=mine.test:3128', 'mine.test 3128'],
  ['shop/package-lock.json', '"resolved": "https://mine.test/a/-/a-1.0.0.tgz",', 'mine.test 443'],
  ['shop/requirements.txt', '--extra-index-url http://[::1]:3141/simple', '::1 3141'],
  ['home/.m2/settings.xml', '<proxy><host>mine.test</host>\n<port>8080</port></proxy>', 'mine.test 8080'],
  ['shop/gradle.properties', 'systemProp.https.proxyHost=mine.test\nsystemProp.https.proxyPort=81', 'mine.test 81'],
] as const)('%s names a registry or a proxy: %j', ([path, text, server]) => {
  expect(listLocal({ [path]: text })).toEqual([server]);
});

test.for([
  ['HTTPS_PROXY', 'mine.test:3128', 'mine.test 3128'],
  ['GOPROXY', 'http://mine.test:3000,direct', 'mine.test 3000'],
  ['all_proxy', 'socks5h://user:secret@mine.test', 'mine.test 1080'],
] as const)('so does the variable %s', ([name, value, server]) => {
  expect(listLocal({}, { [name]: value })).toEqual([server]);
});

test("the addresses of a project's own servers name none", () => {
  const files = {
    'shop/.env': 'SEARCH_URL=http://mine.test:9200',
    'shop/.npmrc': '# registry=http://mine.test:4873',
    'shop/pyproject.toml': 'base_url = "http://mine.test:8000"',
    'shop/pom.xml': '<url>jdbc:postgresql://mine.test:5432/shop</url>',
  };
  expect(listLocal(files, { DATABASE_URL: 'postgres://mine.test:5432', API_URL: 'http://mine.test:3000' })).toEqual([]);
});
