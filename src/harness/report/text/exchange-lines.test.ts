import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { exchangeLines } from './exchange-lines.ts';

function printed(received: string, sent = '', headers: [string, string][] = []): string {
  const request = { line: 'POST http://shop.invalid/', status: '200', durationMs: 1 };
  return exchangeLines({ ...request, sent: { headers, body: sent }, received: { headers: [], body: received } }).join('\n');
}

test.each([
  '<input type="hidden" name="csrfmiddlewaretoken" value="$">',
  "<INPUT VALUE='$' TYPE=hidden NAME=_csrf />",
  '<input name=authenticity_token value=$>',
  '<input\n  title="a > b"\n  id="__VIEWSTATE"\n  value = "$">',
  '<input type="hidden" name="execution" value="$">',
  '<input type="password" name="word" value="$">',
  '<input type="hidden" name="_csrf" value="$',
  '<meta name="csrf-token" content="$">',
  '<meta content="$" name="_xsrf">',
  '<body data-csrf="$"><script nonce="$">',
  "<script>const page = { csrfToken: '$' };</script>",
  '{"form":"<input type=\\"hidden\\" name=\\"_csrf\\" value=\\"$\\">"}',
])('the token in %j is hidden', (page) => {
  // Another one for each page, because tokens are remembered.
  const token = `Zq7${createHash('sha256').update(page).digest('base64url')}`;
  const shown = (value: string) => page.replaceAll('$', value).replaceAll('\n', '\n  < ');
  expect(printed(page.replaceAll('$', token))).toContain(shown('***'));
});

test.each([
  '<meta name="viewport" content="width=device-width,initial-scale=1"><meta name="keywords" content="shop">',
  '<input type="hidden" name="next" value="/account/orders/2026"><input type="hidden" name="item" value="17">',
  '<input name="email" value="ann.example@shop.example"><input type="hidden" name="_csrf" value="">',
])('%s is shown as it is', (page) => {
  expect(printed(page)).toContain(page);
});

test('a token of a page stays hidden when a request sends it back, under any name', () => {
  printed('<input type="hidden" name="flow" value="e1s1&#43;Xk29&#x2F;dmQ7w0aa==">');
  const token = 'e1s1+Xk29/dmQ7w0aa==';
  const text = printed('', `flow=${encodeURIComponent(token)}&item=17&_csrf=abc`, [['x-flow', token]]);
  expect(text).toContain('> x-flow: ***\n  >\n  > flow=***&item=17&_csrf=***\n');
});

test('the name of the field for a token is not taken for one', () => {
  printed('<meta name="csrf-param" content="authenticity_token">');
  expect(printed('', 'authenticity_token=abc')).toContain('authenticity_token=***');
});

test('a credential of a request is hidden in the response, and its other values are not', () => {
  const sent = JSON.stringify({ token: 'Bd4Lx72nQw', item: 'Teapot-2000' });
  const text = printed('no Teapot-2000 for Bd4Lx72nQw or Hd9Kp31rVz', sent, [['authorization', 'Bearer Hd9Kp31rVz']]);
  expect(text).toContain('< no Teapot-2000 for *** or ***');
});
