import about from '../../../package.json' with { type: 'json' };
import type { Config } from '../../config/schema.ts';
import { toSeconds } from '../../core/basics/time-units.ts';
import { isKnownStorageType } from '../../core/pve/storage-types.ts';
import { formatDuration } from '../../core/text/format.ts';
import {
  LEFTOVER_LABELS,
  OBSTACLE_CAUSES,
  SELFTEST_STEP_LABELS,
  SELFTEST_STEP_NAMES,
  type SelftestProgress,
  type SelftestStepResult,
  selftestOutcomeOf,
  selftestVerdictOf,
} from '../../selftest/progress.ts';
import { describePassedSteps, SELFTEST_VERDICT_LABELS } from '../../selftest/texts.ts';

/**
 * The report contains no names, addresses or secrets. Nothing is masked, since nothing of a site gets in: it is made
 * of Bascule's own words, of numbers, and of the few answers that are recognised below.
 */

const versionOf = (text: string | undefined): string =>
  /^\d{1,2}\.\d{1,2}(?:\.\d{1,3})?(?![\d.])/.exec(text ?? '')?.[0] ?? 'unknown';

function storageOf(type: string | undefined): string {
  if (type === undefined) return 'unknown';
  return isKnownStorageType(type) ? type : 'another kind';
}

export function selftestReport(
  progress: SelftestProgress,
  { policy, store }: Pick<Config, 'policy' | 'store'>,
): string {
  const { left, removals, results, site, sponsor } = progress;
  const { facts } = site;
  const rows: string[] = [];
  for (const step of SELFTEST_STEP_NAMES) {
    const result = results[step];
    if (result) rows.push(resultRow(SELFTEST_STEP_LABELS[step], result));
  }
  for (const removal of removals) {
    const action = removal.removes ? `remove ${removal.removes}` : 'remove';
    rows.push(resultRow(`${action}: ${removal.order.command}`, removal));
  }
  const storeKind = 'url' in store ? 'PostgreSQL' : 'SQLite';
  const ownPolicies = policy.directory ? ', and the site’s own' : '';
  return [
    `Bascule selftest ${SELFTEST_VERDICT_LABELS[selftestVerdictOf(progress)]}: ${describePassedSteps(progress)}`,
    '',
    `Version:        ${about.name} ${about.version} on Node ${versionOf(process.versions.node)}`,
    `Proxmox VE:     ${versionOf(facts.pve)}, nodes: ${facts.nodes ?? 'unknown'}`,
    `Node program:   ${versionOf(facts.program)}`,
    `Storage:        ${storageOf(facts.storage)}`,
    `Backup storage: ${storageOf(facts.backupStorage)}`,
    `Chat:           ${sponsor?.place.platform ?? 'not used'}`,
    `Store:          ${storeKind}`,
    `Policies:       ${policy.preset}${ownPolicies}`,
    '',
    alignColumns(['Step', 'Outcome', 'Approval took', 'Run took', 'Cause']),
    ...rows,
    '',
    `Still there: ${left.map(({ kind }) => LEFTOVER_LABELS[kind]).join('; ') || 'nothing'}`,
  ].join('\n');
}

function resultRow(step: string, result: SelftestStepResult): string {
  const { ms, obstacle, waitedMs } = result;
  const timeCell = (partMs: number) => (ms === 0 ? '-' : formatDuration(Math.round(toSeconds(Math.max(0, partMs)))));
  let cause = obstacle ? OBSTACLE_CAUSES[obstacle.cause][1] : '';
  if (obstacle?.code) cause += ` (${obstacle.code})`;
  return alignColumns([step, selftestOutcomeOf(result), timeCell(waitedMs), timeCell(ms - waitedMs), cause]);
}

const WIDTHS = [29, 10, 14, 11];

const alignColumns = (cells: readonly string[]): string =>
  cells
    .map((cell, n) => cell.padEnd(WIDTHS[n] ?? 0))
    .join(' ')
    .trimEnd();
