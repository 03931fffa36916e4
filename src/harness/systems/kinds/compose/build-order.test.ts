import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { buildOrder } from './build-order.ts';

function ordered(api: string, base = 'FROM shop-base', args = {}) {
  const folder = makeTemporaryFolder('test');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const service = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    return { image: `run:${name}`, build: { context: folder, dockerfile: name, args } };
  };
  const services = { api: service('api', api), base: service('base', base) };
  const order = buildOrder({ services }, new Map([['shop-base:latest', 'base']]), '/My Shop', folder);
  expect(readFileSync(join(folder, 'api'), 'utf8')).toBe(api);
  return {
    order,
    text: readFileSync(join(services.api.build.dockerfile === 'api' ? folder : '', services.api.build.dockerfile), 'utf8'),
  };
}

test.each([
  ['FROM shop-base', 'FROM run:base'],
  ['from --platform=linux/amd64 shop-base:latest AS one\r\nRUN true', 'from --platform=linux/amd64 run:base AS one\r\nRUN true'],
  ['FROM \\\n  shop-base', 'FROM \\\n  run:base'],
  ['ARG BASE="shop-base"\nFROM ${BASE}', 'ARG BASE="shop-base"\nFROM run:base'],
  ['FROM node\nCOPY --from=myshop-base /a /a', 'FROM node\nCOPY --from=run:base /a /a'],
  ['FROM node\nRUN --mount=type=bind,from=shop-base,target=/a ls', 'FROM node\nRUN --mount=type=bind,from=run:base,target=/a ls'],
])('%j is built after its base, and on the image of the run', (written, text) => {
  expect(ordered(written)).toEqual({ order: [['base'], ['api']], text });
});

test.each(['FROM shop-base:1', 'FROM node AS shop-base\nFROM shop-base', '# FROM shop-base\nFROM node'])('%j stays', (text) => {
  expect(ordered(text)).toEqual({ order: [['api', 'base']], text });
});

test("the file's build arguments replace the Dockerfile's", () => {
  expect(ordered('ARG BASE=node\nFROM $BASE', 'FROM node', { BASE: 'shop-base' }).text).toContain('FROM run:base');
});

test('images that need each other are refused', () => {
  expect(() => ordered('FROM shop-base', 'FROM myshop_api')).toThrow('the images of api, base cannot be built');
});

test.each([
  ['shop-base', 'run:base'],
  ['myshop-base:latest', 'run:base'],
  ['busybox', 'busybox'],
])('a mount, a service and an init container of the image %s get %s', (name, image) => {
  const user = (each: string) => ({ image: each, volumes: [{ type: 'image', source: each }], pre_start: [{ image: each }] });
  const services = { web: user(name), base: { image: 'run:base', build: { dockerfile_inline: 'FROM node' } } };
  buildOrder({ services }, new Map([['shop-base:latest', 'base']]), '/My Shop', '/none');
  expect(services.web).toEqual(user(image));
});
