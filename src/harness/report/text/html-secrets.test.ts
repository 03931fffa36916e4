import { expect, test } from 'vitest';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { withoutHtmlSecrets } from './html-secrets.ts';

test.each([
  ['controller', 'ProjectListController', 'ProjectListController'],
  ['controller', 'f3a9c1d27be04856a1c9e7d3', '***'],
  ['state', 'CorrectHorseBattery', '***'],
])('the hidden field %s=%s is later shown as %s', (name, value, shown) => {
  withoutHtmlSecrets(`<input type="hidden" name="${name}" value="${value}">`);
  expect(hideSecrets(`GET / ${value}`)).toBe(`GET / ${shown}`);
});
