// Timeline of each member's role, below the charts and with the same time axis.

import type { RoleChange, ScenarioResult } from '../../../result/schema.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import type { Moments } from '../client/chart-data.ts';
import { type Markup, markup } from '../html/markup.ts';

type Role = RoleChange['role'];

/** Height of each role's bar, out of 20. Roles differ in height as well as in colour. */
const HEIGHTS: Record<Role, number> = { leader: 16, candidate: 11, 'pre-candidate': 8, follower: 5, up: 5, down: 2 };
const ROW = 20;

const MAX_ROWS = 20;
/** Characters that fit in the column of names. */
const LONGEST_NAME = 8;

/** Maximum number of changes to list. run.json has them all. */
const LISTED = 400;

interface Stretch {
  readonly role: Role;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Draws the timeline. Undefined if no roles are known during the load. */
export function roleTimeline(scenario: ScenarioResult, moments: Moments, group: number): Markup | undefined {
  const { roles, nodes, durationMs } = scenario;
  // Ignore role changes after the load, because all members go down when the run stops them.
  if (roles.every(({ atMs }) => atMs >= durationMs) || durationMs === 0) return undefined;
  const all = [...new Set([...nodes, ...roles.map(({ node }) => node)])];
  const names = busiest(all, roles);
  const height = names.length * ROW;
  const rows = names.map((name) => stretchesOf(name, scenario));
  const seen = new Set([...roles, ...rows.flat()].map(({ role }) => role));
  const kinds = (Object.keys(HEIGHTS) as Role[]).filter((role) => seen.has(role));
  return markup`<figure class="chart roles">
<figcaption><h4>Roles</h4></figcaption>
<div class="legend">${kinds.map((role) => markup`<span><i class="swatch role ${role}"></i>${role}</span>`)}</div>
<div class="role-rows">
<div class="names" aria-hidden="true">${names.map((name) => markup`<span title="${name}">${endOf(name)}</span>`)}</div>
<svg data-roles="${group}" viewBox="0 0 ${moments.endS} ${height}" height="${height}" preserveAspectRatio="none" role="img" aria-label="${leadersInWords(scenario)}">
${moments.faults.map(({ fromS, toS }) => markup`<rect class="fault" x="${fromS}" width="${Math.max(0, toS - fromS)}" y="0" height="${height}"/>`)}
${kinds.map((role) => markup`<path class="role ${role}" d="${outline(role, rows)}"/>`)}
</svg></div>
${names.length < all.length && markup`<p class="note">${formatCount(names.length)} of ${formatCount(all.length)} instances: those that changed their role most often</p>`}
<details class="numbers"><summary>Numbers<span class="unseen"> of the roles</span></summary>${roleTable(roles)}</details>
</figure>`;
}

/** Chooses the members with the most role changes. Hundreds of rows without a change would hide the interesting rows. */
function busiest(names: readonly string[], roles: readonly RoleChange[]): readonly string[] {
  if (names.length <= MAX_ROWS) return names;
  const changes = Map.groupBy(roles, ({ node }) => node);
  const countOf = (name: string) => changes.get(name)?.length ?? 0;
  const chosen = new Set(names.toSorted((a, b) => countOf(b) - countOf(a)).slice(0, MAX_ROWS));
  return names.filter((name) => chosen.has(name));
}

/** Shortens a long name to its end, because member names usually differ there. */
function endOf(name: string): string {
  return name.length <= LONGEST_NAME ? name : `…${name.slice(1 - LONGEST_NAME)}`;
}

/** Draws all bars of a role as one path, which keeps the page small. */
function outline(role: Role, rows: readonly (readonly Stretch[])[]): string {
  const height = HEIGHTS[role];
  return rows
    .flatMap((stretches, row) => {
      const top = (row + 1) * ROW - 2 - height;
      return stretches
        .filter((stretch) => stretch.role === role)
        .map(({ fromMs, toMs }) => `M${inSeconds(fromMs)} ${top}H${inSeconds(toMs)}v${height}H${inSeconds(fromMs)}z`);
    })
    .join('');
}

function inSeconds(ms: number): number {
  return Math.round(ms) / 1_000;
}

/** Returns the periods of a member's roles. Before its first role change it counts as 'up', from the start or since it joined. */
function stretchesOf(member: string, { roles, faults, durationMs }: ScenarioResult): Stretch[] {
  const reported = roles.filter((change) => change.node === member).sort((a, b) => a.atMs - b.atMs);
  // Draw nothing for a member that never ran. If the run recorded other members going down at its end, a member that ran would
  // have at least that role change.
  if (reported.length === 0 && roles.some(({ role, atMs }) => role === 'down' && atMs >= durationMs)) return [];
  const firstMs = reported[0]?.atMs ?? Infinity;
  const joined = faults.find(({ kind, nodes, startMs }) => kind === 'join' && nodes.includes(member) && startMs <= firstMs);
  const own = [{ role: 'up' as const, atMs: joined?.startMs ?? 0 }, ...reported];
  const changes = own.filter(({ role }, at) => role !== own[at - 1]?.role);
  return changes
    .map(({ role, atMs }, at) => ({
      role,
      fromMs: Math.max(0, atMs),
      toMs: Math.min(durationMs, changes[at + 1]?.atMs ?? durationMs),
    }))
    .filter(({ fromMs, toMs }) => toMs > fromMs);
}

function leadersInWords({ roles }: ScenarioResult): string {
  const led = roles.filter(({ role }) => role === 'leader');
  const words = led
    .slice(0, 20)
    .map(({ node, term, atMs }) => `${node} in term ${term} ${atMs <= 0 ? 'from the start' : `from ${formatDuration(atMs)}`}`);
  const more = led.length > words.length ? ` and ${formatCount(led.length - words.length)} more` : '';
  return `Leaders: ${words.length === 0 ? 'none' : words.join(', ')}${more}`;
}

function roleTable(roles: readonly RoleChange[]): Markup {
  const left = roles.length - LISTED;
  return markup`<div class="scroll tall" tabindex="0" role="region" aria-label="Numbers: roles"><table>
<caption>Roles</caption>
<thead><tr><th scope="col">at</th><th scope="col">instance</th><th scope="col">role</th><th scope="col" class="n">term</th></tr></thead>
<tbody>${roles.slice(0, LISTED).map(({ atMs, node, role, term }) => markup`<tr><th scope="row">${atMs < 0 ? 'before the start' : formatDuration(atMs)}</th><td>${node}</td><td>${role}</td><td class="n">${term}</td></tr>`)}</tbody>
</table>${left > 0 && markup`<p class="note">${formatCount(left)} more are in run.json.</p>`}</div>`;
}
