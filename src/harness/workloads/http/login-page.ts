// Recognises a request that was sent to a login page. That page has the status 200, so the request looks like a success.

import { onlyReads } from './options.ts';

const word = (words: string): RegExp => new RegExp(`(?<![a-z])(?:${words})(?![a-z])`, 'i');

/** Finds a word anywhere in the path that a request asks for, as in '/login_check'. Too loose for the page at which it ends. */
const LOGIN = word('log[-_]?[io]n|sign[-_]?[io]n|o?auth|authori[sz]e|authenticate|sso|saml|cas|sessions?/new');
const LOGOUT = word('log[-_]?o(?:ut|ff)|sign[-_]?out');
/** Sound servers lead from these pages to the login. */
const BEFORE_LOGIN = word('sign[-_]?up|register|registration|password|reset|confirm|activate|verify');
/** The parameters in which a login page gets the address to return to. */
const RETURN_PARAMETER = /next|return|redirect|continue|callback|goto/i;
/** The parameters with which OAuth, SAML and CAS begin a login. */
const SSO_PARAMETER = /^(?:client_id|SAMLRequest|service)$/;
/** A whole segment of a path or label of a host name, with an optional ending such as '.php' or ';jsessionid=1'. */
const segment = (names: string): RegExp => new RegExp(`/(?:${names})(?:\\.[a-z]+)?(?:[/;]|$)`, 'i');
const LOGIN_NAME = segment('(?:wp-)?log[-_]?[io]n|sign[-_]?[io]n|sessions?/new');
/** These names also occur in the addresses of content, such as '/docs/auth'. */
const AMBIGUOUS_NAME = segment('o?auth2?|authori[sz]e|authenticate|sso|saml2?|cas');
const PASSWORD_FIELD = /<input[^>]{0,500}\stype=["']?password/gi;

export function isLoginPath(path: string): boolean {
  return LOGIN.test(path);
}

export function isLogoutPath(path: string): boolean {
  return LOGOUT.test(path);
}

/** Whether a page, or a piece of it, asks for one password. A form that sets a new password has several such fields. */
export function hasPasswordField(html: Buffer): boolean {
  return html.includes('password') && html.toString('latin1').match(PASSWORD_FIELD)?.length === 1;
}

/** Whether a request for `first` has ended at a login page that it did not ask for. */
export function isLoginRedirect(method: string, first: URL, last: URL, asksForPassword: boolean): boolean {
  const asked = first.pathname;
  if ([LOGIN, LOGOUT, BEFORE_LOGIN].some((pattern) => pattern.test(asked))) return false;
  const isOtherHost = last.hostname.replace(/^www\./, '') !== first.hostname.replace(/^www\./, '');
  if (!isOtherHost && last.pathname.replace(/\/$/, '') === asked.replace(/\/$/, '')) return false;
  const hasSecondSign =
    asksForPassword || [...last.searchParams.keys()].some((name) => RETURN_PARAMETER.test(name) || SSO_PARAMETER.test(name));
  if (namesLogin(last.pathname, hasSecondSign)) return true;
  if (isOtherHost && namesLogin(`/${last.hostname.replaceAll('.', '/')}`, hasSecondSign)) return true;
  const leadsBack = ([name, value]: [string, string]): boolean =>
    RETURN_PARAMETER.test(name) && URL.parse(value, first.href)?.pathname === asked;
  // '/' often leads to a home page such as '/en', and a write to its result. Either may have a login form in a corner.
  return [...last.searchParams].some(leadsBack) || (asksForPassword && asked !== '/' && onlyReads(method));
}

function namesLogin(path: string, hasSecondSign: boolean): boolean {
  if (LOGIN_NAME.test(path)) return true;
  const position = path.search(AMBIGUOUS_NAME);
  return position === 0 || (position > 0 && hasSecondSign);
}
