import { text } from 'node:stream/consumers';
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
