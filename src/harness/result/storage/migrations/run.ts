// Migrates run.json of version 1, which the releases 0.1 to 0.31 wrote. Each release added fields to that version.

import { attempt } from '../../../../runtime/attempt.ts';
import { describeUnproven } from '../../evidence.ts';
import type { Finding } from '../../parts/findings.ts';
import type { MemberProfile } from '../../parts/members.ts';
import { type Failure, type Run, SCHEMA_VERSION, type ScenarioResult } from '../../schema.ts';
import { migrateConfiguration } from './configuration.ts';
import { withoutFormerNames } from './former-names.ts';
import { inferLinkUse } from './link-use.ts';
import { deriveFigures } from './request-figures.ts';
import { deriveRoutes } from './routes.ts';
import { migrateScriptWarnings } from './script-warnings.ts';
import { hideUrlTokens } from './url-tokens.ts';

/** The fields that only version 1 has. A field that is required today may be missing beside them. */
interface ScenarioVersion1 extends ScenarioResult {
  errors?: unknown;
  errorsByPhase?: Pick<Failure, 'phase' | 'code' | 'outcome' | 'count'>[];
  otherProfiles?: MemberProfile[];
}

/** Each step changes the scenario in place, and may read what an earlier step has filled in. */
const STEPS: readonly ((scenario: ScenarioVersion1) => void)[] = [
  migrateFailures,
  deriveFigures,
  hideUrlTokens,
  migrateConfiguration,
  deriveRoutes,
  inferLinkUse,
  migrateVerdicts,
  migrateScriptWarnings,
  migrateProfiles,
  migrateFindings,
  dropUnseenCounts,
];

/** Returns a run of any version in today's shape, but not yet validated. */
export function migrateRun(stored: { readonly schemaVersion?: unknown }): unknown {
  if (stored.schemaVersion !== 1) return stored;
  const run = withoutFormerNames(stored) as Run;
  if (Array.isArray(run.scenarios))
    for (const scenario of run.scenarios)
      // A step throws on a damaged file. The schema then names the damaged field, which helps more than that error.
      for (const step of STEPS) attempt(() => step(scenario));
  return { ...run, schemaVersion: SCHEMA_VERSION };
}

/** The first release counted errors only by phase and code. */
function migrateFailures(scenario: ScenarioVersion1): void {
  const { errorsByPhase = [], statistics } = scenario;
  delete scenario.errors;
  delete scenario.errorsByPhase;
  scenario.failures ??= errorsByPhase.map((error) => {
    const cells = statistics.filter(({ phase, outcome }) => phase === error.phase && outcome === error.outcome);
    const joinNames = (field: 'load' | 'operation'): string => [...new Set(cells.map((cell) => cell[field]))].join(' or ');
    return { load: joinNames('load'), operation: joinNames('operation'), ...error };
  });
}

function migrateVerdicts(scenario: ScenarioResult): void {
  const { invalid, lateness = [], faults, checks, verdicts } = scenario;
  const unproven = faults.map(describeUnproven);
  scenario.invalidKinds ??= invalid.map((sentence) => {
    if (lateness.includes(sentence)) return 'lateness';
    return unproven.includes(sentence) ? 'unproven-fault' : 'other';
  });
  // The first release had no verdict on the nodes, and counted this check as correctness.
  const ofNodes = checks.find(({ checker }) => checker === 'raft-invariants');
  if (ofNodes !== undefined) verdicts.nodes ??= ofNodes.verdict;
}

function migrateProfiles(scenario: ScenarioVersion1): void {
  const { profiles = [], otherProfiles } = scenario;
  delete scenario.otherProfiles;
  if (otherProfiles !== undefined) scenario.profiles = [...profiles, ...otherProfiles];
}

function migrateFindings({ diagnosis }: ScenarioResult): void {
  for (const finding of diagnosis?.findings ?? []) {
    finding.link = migrateLink(finding.link);
    finding.headline ??= finding.service === undefined ? finding.kind : `${finding.kind} in ${finding.service}`;
  }
}

/** Links to calls and to growth were stored as links to a log, with a flag. */
function migrateLink(link: Finding['link']): Finding['link'] {
  if (link.to !== 'log') return link;
  if ('growth' in link) return { to: 'growth', member: link.member };
  return 'calls' in link ? { to: 'calls', member: link.member } : link;
}

/** A count that no link could read was stored as 0. */
function dropUnseenCounts({ survey }: ScenarioResult): void {
  for (const { figures } of survey?.routes ?? []) for (const quantity of figures?.notSeen ?? []) delete figures?.[quantity];
}
