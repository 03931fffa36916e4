import { buffer, text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { flowOf } from '../../testing/flow-of.ts';
import { httpServer } from '../../testing/servers.ts';
import type { FormValue, SubmitOptions } from '../inputs.ts';
import { htmlField, required, submitForm } from './submit-form.ts';

/** Submits a form of a server that responds to everything with the same page. */
async function submit(html: string, values: Record<string, FormValue> = {}, options: SubmitOptions = {}) {
  const seen: string[] = [];
  const server = await httpServer(
    (request, response) =>
      void text(request).then((body) => {
        seen.push(`${request.method} ${request.url} ${body}`.trim());
        if (request.url === '/expired') return response.writeHead(302, { location: '/login' }).end();
        return response.end(request.url === '/login' ? '<form><input type=password name=p>' : html);
      }),
  );
  onTestFinished(() => server.close());
  const { as } = await flowOf(async ({ http }) => submitForm(http, await http.get('/a/page?x=1'), values, options), {
    httpEndpoints: [server.address],
  });
  return { answer: await as(), sent: seen[1] };
}

const POST = '<form method=POST>';

test.each([
  [`${POST}<input type=hidden name=t value="a&#43;b&amp;c"><input name=u><input value=1>`, 'POST /a/page?x=1 t=a%2Bb%26c&u='],
  ['<form action="find?old=1"><input name=q value="red mug">', 'GET /a/find?q=red+mug'],
  ['<base href="/b/"><form method=post action="save"><textarea name=t>\na\n&lt;b</textarea>', 'POST /b/save t=a%0D%0A%3Cb'],
  [
    `${POST}<input type=checkbox name=a><input type=checkbox name=b checked><input type=radio name=c value=2 checked>`,
    'POST /a/page?x=1 b=on&c=2',
  ],
  [
    `${POST}<select name=a><option disabled>0<option> 1 </select><select name=b multiple><option selected>2<option value=4 selected>3</select>`,
    'POST /a/page?x=1 a=1&b=2&b=4',
  ],
  [
    `${POST}<input name=a disabled><fieldset disabled><input name=b></fieldset><!-- <input name=c> --><input type=reset name=d>`,
    'POST /a/page?x=1',
  ],
  [
    `${POST}<button type=button name=a></button><button name=b value=1 formaction=/b></button><input type=submit name=c>`,
    'POST /b b=1',
  ],
  ['<input form=f name=a value=1><form id=f method=post></form><input name=b>', 'POST /a/page?x=1 a=1'],
  [`<table>${POST}<tr><td><input name=a value=1></td></tr></form></table>`, 'POST /a/page?x=1 a=1'],
])('%s is sent as %s', async (html, expected) => {
  expect(await submit(html)).toEqual({ answer: { outcome: 'ok' }, sent: expected });
});

const TWO_FORMS = `<form action=/find><input name=q></form>
  <form method=post action=/edit id=edit><input type=hidden name=token><textarea name=text>old</textarea>
  <input type=checkbox name=watch checked><input type=checkbox name=minor><button name=preview>Show</button><button name=save value=1>Save it</button></form>`;

test('the values choose the form, and replace, change, add or remove fields', async () => {
  const values = { text: (old: string) => `${old}!`, watch: null, minor: 1 };
  const { sent } = await submit(TWO_FORMS, values, { button: 'Save it', add: { js: true } });
  expect(sent).toBe('POST /edit token=&text=old%21&save=1&minor=1&js=true');
});

test('a multipart form is sent as such, with an empty part for a file that was not chosen', async () => {
  const html = '<form method=post enctype=multipart/form-data><input type=file name=a><input type=file name=b>';
  const { sent } = await submit(html, { b: new File(['tea'], 'b.txt') });
  expect(sent).toMatch(/name="a"; filename=""[^]*name="b"; filename="b.txt"[^]*tea/);
});

test.each([
  [{ txet: 'a' }, {}, 'FORM_NOT_FOUND', "edit: the page /a/page has no form with the field 'txet'"],
  [{}, { form: 'login' }, 'FORM_NOT_FOUND', "has no form 'login'"],
  [{}, { button: 'Delete' }, 'FORM_NOT_FOUND', "has no form with the button 'Delete'; the buttons are 'Show', 'Save it'"],
  [{ token: required }, {}, 'VALUE_NOT_FOUND', 'not found: token (edit: the page /a/page)'],
  [{ text: undefined as never }, {}, 'REQUEST_FAILED', 'form.text must be text'],
])('%j with %j fails with %s before anything is sent', async (values, options, code, message) => {
  const { answer, sent } = await submit(TWO_FORMS, values, { name: 'edit', ...options });
  expect(answer).toMatchObject({ code, message: expect.stringContaining(message) as string });
  expect(sent).toBeUndefined();
});

test('expectFormGone fails if the response has the form again', async () => {
  expect((await submit(TWO_FORMS, { text: 'a' }, { expectFormGone: true })).answer).toMatchObject({ code: 'FORM_REFUSED' });
});

test('expectFormGone fails if the form leads to a login, unless that is expected', async () => {
  const html = '<form method=post action=/expired><input name=text>';
  const { answer } = await submit(html, {}, { expectFormGone: true });
  expect(answer).toMatchObject({ code: 'FORM_REFUSED', message: expect.stringContaining('led to a login at /login') as string });
  expect((await submit(html, {}, { expectFormGone: true, expectRedirect: '/login' })).answer).toMatchObject({ outcome: 'ok' });
});

test('htmlField reads inputs, meta tags and data attributes', () => {
  const page = { text: () => '<meta name=csrf content="a&#43;b"><input id=b value=2><p data-key="&quot;3">' };
  expect(['csrf', 'b', 'data-key', 'none'].map((name) => htmlField(page, name))).toEqual(['a+b', '2', '"3', undefined]);
});

const TEXT = { t: 'ü€日' };

test.each([
  ['text/html;charset=ISO-8859-1', `${POST}<input name=t><input name=\xe4 value=\xfc>`, 't=%FC%80%26%2326085%3B&%E4=%FC'],
  ['text/html', `<meta charset=Shift_JIS>${POST}<input name=t><input name=u value=\x96\x7b>`, '%93%FA&u=%96%7B'],
  ['text/html', `<meta http-equiv=content-type content="text/html; charset=iso-8859-15"><form><input name=t>`, '?t=%FC%A4'],
  ['text/html;charset=latin1', '<form method=post accept-charset="none utf-8"><input name=t>', 't=%C3%BC%E2%82%AC'],
  ['text/html;charset=latin1', `${POST}<input name=t><input name=u value=\xc3\xbc>`, '&u=%C3%BC'],
  ['text/html;charset=latin1', `${POST}<input name=t><input type=hidden name=_charset_>`, '_charset_=windows-1252'],
  ['text/html;charset=latin1', '<form method=post enctype=multipart/form-data><input name=t>', '\r\n\xfc\x80&#26085;\r\n'],
  ['text/html', '<form method=post accept-charset=utf-16><input name=t>', 't=%C3%BC%E2%82%AC'],
  ['text/html;charset=latin1', `${POST}<input name=t><input name=u value="a +~*">`, '&u=a+%2B%7E*'],
  [
    'text/html;charset=latin1',
    '<form method=post enctype=multipart/form-data><input name=t><input name=u value="a +%41">',
    '\r\na +%41\r\n',
  ],
  ['text/html', `${POST}<input name=t>`, 't=%C3%BC%E2%82%AC'],
])('a form of the type %s, %s, is sent with %j', async (type, html, expected) => {
  let sent = '';
  const server = await httpServer(
    (request, response) =>
      void buffer(request).then((body) => {
        sent = `${request.url} ${body.toString('latin1')}`;
        response.writeHead(200, { 'content-type': type }).end(Buffer.from(html, 'latin1'));
      }),
  );
  onTestFinished(() => server.close());
  const { as } = await flowOf(async ({ http }) => submitForm(http, await http.get('/'), TEXT), {
    httpEndpoints: [server.address],
  });
  expect(await as()).toEqual({ outcome: 'ok' });
  expect(sent).toContain(expected);
});

test("only an origin that the flow has named gets the user's credentials with a form", async () => {
  const seen: string[] = [];
  const serve = async (name: string) => {
    const server = await httpServer(({ url = '', method, headers }, response) => {
      const { pathname, searchParams } = new URL(url, 'http://a');
      if (method === 'POST')
        seen.push([name, headers.authorization, headers['x-api-key'], headers['x-step'], 'origin' in headers].join());
      if (pathname === '/away') response.writeHead(302, { location: searchParams.get('to') ?? '' });
      response.end(`<form method=post action="${searchParams.get('action')}">`);
    });
    onTestFinished(() => server.close());
    return `http://${server.address}`;
  };
  const [shop, bank] = [await serve('shop'), await serve('bank')];
  const { as } = await flowOf(async ({ http }) => {
    http.headers['authorization'] = 'own';
    const atBank = (action: string) => `${shop}/away?to=${encodeURIComponent(`${bank}/?action=${action}`)}`;
    for (const page of [`${shop}/?action=/`, `${shop}/?action=${bank}`, atBank('/'), atBank(shop)])
      await submitForm(http, await http.get(page), {}, { headers: { 'x-api-key': 'key', 'x-step': '1' } });
  });
  expect(await as()).toEqual({ outcome: 'ok' });
  expect(seen).toEqual(['shop,own,key,1,true', 'bank,,,1,true', 'bank,,,1,true', 'shop,own,key,1,true']);
});
