import { expect, test } from 'vitest';
import { openServer, runScript } from '../../testing/run-script.ts';

const PAGE = `<title>Shop</title><meta name="csrf-token" content="t1">
  <ul id="list"><li class="item new"><a href="a/1">One</a><li class="item"><a href="/a/2" rel=next>Two</a><li>Three</ul>
  <form action="find?old=1"><input name="q" value="x"></form>
  <form id="login" method="post" action="/session"><input type="hidden" name="_token" value="t2"><input name="user">
    <input type="checkbox" name="keep"><select name="land"><option>de<option value="fr" selected>France</select>
    <button type="submit" name="go" value="1">Go</button></form>`;

async function runOnPage(body: string) {
  const server = await openServer((_request, response) => response.end(PAGE));
  const run = await runScript(`import http from 'k6/http'; import { parseHTML } from 'k6/html';
    export default function () { const page = http.get('${server.origin}/shop/'); const doc = parseHTML(page.body); ${body} }`);
  return { ...run, server };
}

test('selections find elements, and read their text, attributes and values', async () => {
  const cases = {
    "page.html('head title').text()": 'Shop',
    "page.html().find('meta[name=csrf-token]').attr('content')": 't1',
    'doc.find(\'form#login input[name="_token"]\').val()': 't2',
    "doc.find('select').val()": 'fr',
    "doc.find('#list > li.item:not(.new) a').text()": 'Two',
    "doc.find('.new + li, li:last-child').map((at, one) => at + one.text())": ['0Two', '1Three'],
    "doc.find('.new ~ li').size()": 2,
    "doc.find('body > li').size()": 0,
    "doc.find('li:nth-child(2)').html()": '<a href="/a/2" rel="next">Two</a>',
    "doc.find('a[href^=\"/\"]').closest('li').prev().attr('class')": 'item new',
    "doc.find('li').filter((at) => at > 0).last().text()": 'Three',
    "doc.find('a:contains(one)').get(0).getAttribute('href')": 'a/1',
    "doc.find('#login').serialize()": '_token=t2&user=&land=fr',
    "typeof doc.find('.none').attr('href')": 'undefined',
  };
  const { errors } = await runOnPage(`throw JSON.stringify([${Object.keys(cases).join()}])`);
  expect(JSON.parse(errors[0] ?? '')).toEqual(Object.values(cases));
});

test('forms and links lead to the requests of a browser, also from a callback', async () => {
  const { errors, server } = await runOnPage(`page.submitForm({ formSelector: '#login', fields: { user: 'a b' } });
    page.submitForm({ fields: { q: 'y' } });
    page.clickLink({ selector: '[rel=next]' });
    doc.find('a').each((at, link) => { page.clickLink({ params: { headers: { at } } }) });
    page.submitForm({ formSelector: '#none' });`);
  expect(server.lines().slice(1)).toEqual(['POST /session', 'GET /shop/find?q=y', 'GET /a/2', 'GET /shop/a/1', 'GET /shop/a/1']);
  expect(String(server.received[1]?.body)).toBe('_token=t2&user=a+b&land=fr&go=1');
  expect(server.received.at(-1)?.headers['at']).toBe('1');
  expect(errors).toEqual([expect.stringContaining("no form that matches '#none'")]);
});

test.each(["find('li:shiny')", "find('a[')", "find('a').contents()", "find('a').get(0).host()"])(
  '%s ends the run, and does not select nothing',
  async (call) => {
    const { result } = await runOnPage(`try { doc.${call} } catch {}`);
    expect(result.stops).toEqual([{ kind: 'unsupported', message: expect.stringMatching(/is not available.*test\.js:2/) }]);
  },
);
