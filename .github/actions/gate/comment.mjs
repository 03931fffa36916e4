// Puts the texts in a folder into one comment on the pull request that a workflow has measured.
//
// This runs with a token that may write, and the texts come from the pull request's code. So they
// decide nothing but the words: the pull request is found by what GitHub says about the run.

import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** GitHub takes 65,536 characters. */
const MOST_CHARACTERS = 60_000;
const MOST_FILES = 50;
const MOST_FILE_BYTES = 2 ** 20;
const AUTHOR = 'github-actions[bot]';
const STATE = /^<!-- windtunnel: (un)?changed -->\n/;

const { GITHUB_EVENT_PATH, GITHUB_REPOSITORY, GITHUB_API_URL } = process.env;
const run = JSON.parse(readFileSync(GITHUB_EVENT_PATH, 'utf8')).workflow_run;
const marker = `<!-- windtunnel comment of workflow ${run.workflow_id} -->`;

const say = (line) => process.stdout.write(`${line}\n`);

function api(path, words, input) {
  const url = `${GITHUB_API_URL}/repos/${GITHUB_REPOSITORY}/${path}`;
  return execFileSync('gh', ['api', url, ...words], { input, encoding: 'utf8', maxBuffer: 2 ** 28 });
}

/** Asks for one item a line, because older versions of gh lack --slurp. */
function list(path) {
  const lines = api(path, ['--paginate', '--jq', '.[] | @json']).split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

function textsIn(folder) {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.md')) : [];
  const paths = names.sort().map((name) => join(folder, name));
  return paths
    .filter((path) => lstatSync(path).isFile())
    .slice(0, MOST_FILES)
    .map((path) => (lstatSync(path).size > MOST_FILE_BYTES ? 'The result is too long to show.' : readFileSync(path, 'utf8')));
}

/** Whether the text has only the gate's own markup: no link, image, mention, reference or HTML. */
function isHarmless(text) {
  const rest = text
    .replaceAll(/<code>(?:[\p{L}\p{N} ,%()/–·→-]|(?<=\d)\.(?=\d)|&#\d+;)*<\/code>/gu, ' ')
    .replaceAll(/<\/?(?:details|summary|sub)>/g, ' ');
  return !/[<>@#&[\]\\`$]|:\/\/|www\.|GH-\d/i.test(rest);
}

/** Any other text is shown as a block of code, in which nothing has an effect. */
function shown(whole, room) {
  const text = whole.replace(STATE, '').trim();
  const note = '\n\nThe summary of the run has the rest.';
  const cut = (all) => all.slice(0, Math.max(0, all.lastIndexOf('\n', room)));
  if (!isHarmless(text)) {
    const block = `~~~text\n${text.replaceAll('~', '-')}`;
    return block.length > room ? `${block.slice(0, room)}\n~~~${note}` : `${block}\n~~~`;
  }
  if (text.length <= room) return text;
  const start = cut(text);
  return `${start}${start.lastIndexOf('<details>') > start.lastIndexOf('</details>') ? '\n\n</details>' : ''}${note}`;
}

function bodyOf(texts) {
  const parts = texts.map((text) => shown(text, MOST_CHARACTERS / texts.length));
  const origin = `Reported by the code of commit ${run.head_sha}, in [this run](${run.html_url}).`;
  return [marker, origin, ...(parts.length > 0 ? parts : ['**Windtunnel ❌** The run left no result.'])].join('\n\n');
}

/** GitHub does not name the pull request of a fork's run. One that has moved on is left alone. */
function pullRequests() {
  if (run.event !== 'pull_request' || !run.head_repository) return [];
  const head = encodeURIComponent(`${run.head_repository.owner.login}:${run.head_branch}`);
  return list(`pulls?state=open&per_page=100&head=${head}`).filter(
    (pull) => pull.head.sha === run.head_sha && pull.head.repo?.id === run.head_repository.id,
  );
}

const texts = textsIn(process.argv[2]);
const isNews = texts.some((text) => !text.startsWith('<!-- windtunnel: unchanged -->'));
const input = JSON.stringify({ body: bodyOf(texts) });
const pulls = pullRequests();
if (pulls.length === 0) say(`No open pull request is at commit ${run.head_sha}.`);
for (const { number } of pulls) {
  // Anybody can write the marker, so the author counts too.
  const ours = list(`issues/${number}/comments?per_page=100`).find(
    ({ user, body }) => user?.login === AUTHOR && body.startsWith(marker),
  );
  if (ours !== undefined) api(`issues/comments/${ours.id}`, ['--method', 'PATCH', '--input', '-'], input);
  else if (isNews) api(`issues/${number}/comments`, ['--method', 'POST', '--input', '-'], input);
  say(`Pull request ${number}: ${ours ? 'updated the comment' : isNews ? 'commented' : 'nothing changed, so no comment'}.`);
}
