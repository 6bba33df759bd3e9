import { worded } from '../../../../core/alerts/advice.ts';
import { type DetectedNews, NO_LONGER_SEEN, PROVEN_WELL } from '../../../../core/alerts/news.ts';
import type { CardText } from '../../../../core/chat/card.ts';
import { cardText, cardTextAsString } from '../../../../core/text/card-text.ts';
import { timePart } from '../../../../core/text/parts.ts';
import { hasDiskFailed, poolDiskName } from '../disks.ts';
import {
  alertPartOfDisk,
  damagedDataFinding,
  gravestPoolFinding,
  isDegradedWithoutCause,
  isPoolUsable,
  type PoolFinding,
  poolDiskLines,
} from '../findings.ts';
import { describeDiskLabel } from '../serial-and-bay.ts';
import { describeScanProgress, isResilvering, scanSecondsLeft } from '../status.ts';
import { splitPoolKey, type ZfsMemory } from './memory.ts';

/** A pool has at most two alerts: one about itself and its disks, and one about damaged data. */

function findingFields(finding: PoolFinding, node: string, lines: readonly CardText[]) {
  const { kind = 'zfs-degraded', severity, title, says, next } = finding;
  return { kind, severity, node, ...worded(title, [says, ...lines], { needs: [node], ...next }) };
}

/**
 * Returns the news about the pool as it is remembered now. `hasShrunk` means that it has fewer data disks than before.
 */
export function updatePoolAlert(memory: ZfsMemory, key: string, at: number, hasShrunk = false): DetectedNews[] {
  const pool = memory.unwell[key];
  if (!pool) return [];
  const { health, scan, disks, told: lastPost } = pool;
  const state = { ...splitPoolKey(key), health, scan, disks };
  const finding = gravestPoolFinding(state);
  if (!finding) {
    delete memory.unwell[key];
    if (!lastPost) return [];
    return [resolvedNews(key, lastPost.wasDegraded, hasShrunk)];
  }
  // The card of the damage names the disks that returned it.
  if (!lastPost && finding.kind === 'drive-trouble' && key in memory.damaged) return [];

  // A pool that was degraded before, and whose failed disk has only left its tree, has no new one.
  const isNameless = isDegradedWithoutCause(state) && (lastPost?.isNameless || lastPost?.health !== 'DEGRADED');
  // All disks of a suspended pool count errors, for the one reason.
  const faultyDisks = isPoolUsable(health) ? disks : disks.filter(hasDiskFailed);
  const allParts = [...new Set(faultyDisks.map(alertPartOfDisk))];
  const meant = lastPost?.isNameless ? allParts : lastPost?.meant;
  // A disk that has no name yet is news all the same, also beside those that were posted before.
  let unnamed = lastPost?.unnamed ?? 0;
  if (isNameless && !lastPost?.isNameless) unnamed += 1;
  const parts = allParts.filter((part) => !meant?.includes(part));
  if (isNameless) parts.push(`disk ${unnamed}`);

  const gist = [finding.severity, finding.title, cardTextAsString(finding.next.says), ...allParts].join('\n');
  const resilver = isResilvering(scan) && isPoolUsable(health) ? describeScanProgress(scan) : undefined;
  const details = disks.flatMap((disk) => describeDiskLabel(memory.labels[state.node], disk, at) ?? []);
  // The time left changes with every poll, and a label that has only lost its bay is no news.
  if (resilver && scanSecondsLeft(scan) !== undefined) details.push('resilver');
  const oldDetails = lastPost?.details ?? [];
  const newDetails = details.filter((detail) => !oldDetails.some((old) => old.startsWith(detail)));
  if (lastPost?.gist === gist && newDetails.length === 0) return [];

  const wasDegraded = lastPost?.wasDegraded || health !== 'ONLINE' || finding.word === 'DEGRADED';
  pool.told = { gist, health, details: [...oldDetails, ...newDetails], isNameless, unnamed, meant, wasDegraded };
  const lines: CardText[] = poolDiskLines(state, memory.labels, at);
  // The card is not edited as the resilver goes on. Chats show the time in the reader's zone.
  if (resilver) lines.push(cardText`${resilver} That was on ${timePart(at, 'UTC')}.`);
  const names = [...new Set(disks.map(poolDiskName))].filter(Boolean);
  return [
    {
      phase: lastPost ? 'goes-on' : 'opens',
      incident: `zfs/${key}`,
      parts,
      ...findingFields(finding, state.node, lines),
      facts: { pool: state.name, health, disks: names.length > 0 ? names : undefined },
    },
  ];
}

function resolvedNews(key: string, wasDegraded: boolean | undefined, hasShrunk: boolean): DetectedNews {
  const { node, name } = splitPoolKey(key);
  const condition = wasDegraded ? 'is ONLINE again' : 'has no failed disk and counts no disk errors any more';
  let text = `ZFS pool ${name} on ${node} ${condition}`;
  if (hasShrunk) text += ', but has fewer disks than before';
  return { ...endNews(`zfs/${key}`, key, text), facts: { pool: name, health: 'ONLINE' } };
}

function endNews(incident: string, key: string, text: string): DetectedNews {
  const { node, name } = splitPoolKey(key);
  return { kind: 'zfs-ok', severity: 'info', ...PROVEN_WELL, incident, node, ...worded(text), facts: { pool: name } };
}

export function endPoolAlertsUnseen(memory: ZfsMemory, key: string, why: string): DetectedNews[] {
  const { node, name } = splitPoolKey(key);
  const open: string[] = [];
  if (memory.unwell[key]?.told) open.push(`zfs/${key}`);
  if (key in memory.damaged) open.push(damageIncidentKey(key));
  for (const byPool of [memory.unwell, memory.damaged, memory.roles]) delete byPool[key];
  return open.map((incident) => ({
    ...endNews(incident, key, `ZFS pool ${name} on ${node}, ${why}`),
    ...NO_LONGER_SEEN,
  }));
}

const damageIncidentKey = (key: string): string => `zfs/${key}/data`;

/** `errors` is what the pool counts, or `mailed` where ZED reported one. A pool can be ONLINE with them. */
export function updateDamageAlert(
  memory: ZfsMemory,
  key: string,
  errors: number | 'mailed' | undefined,
  at: number,
): DetectedNews[] {
  const { node, name } = splitPoolKey(key);
  const before = memory.damaged[key];
  const { health = 'ONLINE', scan = '', disks = [] } = memory.unwell[key] ?? {};
  // What a suspended pool cannot read it counts as data errors, and forgets them when its disks are back.
  if (health === 'SUSPENDED') {
    if (before !== 0) return [];
    delete memory.damaged[key];
    const text = `data errors of ZFS pool ${name} on ${node}, which mean nothing while it is suspended`;
    return [{ ...endNews(damageIncidentKey(key), key, text), ...NO_LONGER_SEEN }];
  }
  if (errors === 0 && before !== undefined) {
    delete memory.damaged[key];
    return [endNews(damageIncidentKey(key), key, `ZFS pool ${name} on ${node} has no known data errors any more`)];
  }
  if (!errors) return [];
  const counted = errors === 'mailed' ? 0 : errors;
  // A scrub or resilver finds errors one by one, so meanwhile they are posted again only when their number has doubled.
  const isScanning = describeScanProgress(scan) !== undefined;
  if (before !== undefined && (counted <= before || (isScanning && counted < 2 * before))) return [];
  memory.damaged[key] = counted;
  const finding = damagedDataFinding({ node, name }, counted);
  return [
    {
      phase: before === undefined ? 'opens' : 'goes-on',
      incident: damageIncidentKey(key),
      ...findingFields(finding, node, poolDiskLines({ node, name, health, scan, disks }, memory.labels, at)),
      facts: { pool: name, isDamaged: true, ...(counted > 0 && { dataErrors: counted }) },
    },
  ];
}
