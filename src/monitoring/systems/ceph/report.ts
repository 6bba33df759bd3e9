import { roundUpToMinute } from '../../../core/basics/time-units.ts';
import type { Table } from '../../../core/chat/card.ts';
import { areCephFiguresFrozen } from '../../../core/systems/ceph-judge.ts';
import {
  type CephStatusSummary,
  type CephTreeDisk,
  countPlacementGroups,
  findCephCheck,
} from '../../../core/systems/ceph-status.ts';
import type { SystemAdvice } from '../../../core/systems/systems.ts';
import { asCode, cardText } from '../../../core/text/card-text.ts';
import { countOf, formatBytes, formatDuration, formatPercent, listFirstNames } from '../../../core/text/format.ts';
import { type CephIdentity, cephHostNoun } from './identity.ts';

/** Words what `system show ceph`, `rules check` and `recovery plan` say besides the troubles. */

export const isCephDataStateKnown = (status: CephStatusSummary): boolean =>
  !areCephFiguresFrozen(status) && countPlacementGroups(status, 'not reported', 'starting') === 0;

/** True only while nothing blocks reads or writes. */
export function describeCephData(status: CephStatusSummary): string {
  if (!isCephDataStateKnown(status)) return 'Ceph does not report now whether all data can be used.';
  const lacksCopies = findCephCheck(status, 'PG_DEGRADED') || countPlacementGroups(status, 'with copies missing') > 0;
  if (lacksCopies) return 'All data can be used, but some has fewer copies.';
  return 'All data can be used.';
}

export function cephLines(status: CephStatusSummary, rate: number): string[] {
  const { osds, monitors, manager, files, space, flags, muted, toCopy } = status;
  const groups = [...new Set(status.groups.map(({ are }) => are))].map(
    (are) => `${countPlacementGroups(status, are)} ${are}`,
  );
  const isCopying = toCopy > 0 && status.rate > 0 && isCephDataStateKnown(status);
  const lines: string[] = [];
  if (isCopying) {
    const timeLeft = roundUpToMinute(toCopy / rate);
    lines.push(`All copies are back in about ${formatDuration(timeLeft)}, at this speed.`);
  }
  lines.push(`Disks (OSDs): ${osds.up} of ${osds.total} up, ${osds.in} in`);
  if (space.total) {
    const used = space.used === undefined ? 'unknown' : formatBytes(space.used);
    lines.push(`Space, all copies counted: ${used} of ${formatBytes(space.total)}`);
  }
  if (monitors.total) lines.push(`Monitors: ${monitors.quorum.length} of ${monitors.total} in quorum`);
  if (manager) {
    const active = manager.active ? 'active' : 'none active';
    lines.push(`Manager: ${active}, ${manager.spares ?? 'unknown'} on standby`);
  }
  if (files?.ranks.length) lines.push(`CephFS: ${listFirstNames(files.ranks, 3)}, ${files.spares} on standby`);
  if (groups.length > 0) lines.push(`Placement groups: ${groups.join(', ')}`);
  if (flags.length > 0) lines.push(`Flags: ${flags.join(', ')}`);
  if (findCephCheck(status, 'OSD_FLAGS')) lines.push('Single disks or hosts have flags.');
  if (muted.length > 0) lines.push(`Muted in Ceph: ${listFirstNames(muted, 4)}`);
  return lines;
}

/** The fullest disk decides when writes stop, not the average. */
export function cephTable(disks: readonly CephTreeDisk[]): Table {
  const hosts = [...Map.groupBy(disks, ({ host }) => host)].map(([host, all]) => {
    const up = all.filter(({ up }) => up);
    return { host, all: all.length, up: up.length, fullest: Math.max(-1, ...up.map(({ used = -1 }) => used)) };
  });
  hosts.sort((a, b) => b.all - b.up - (a.all - a.up) || b.fullest - a.fullest);
  return {
    columns: ['Node', 'Disks up', 'Fullest'],
    rows: hosts.map(({ host, up, all, fullest }) => [
      host,
      `${up} of ${all}`,
      formatPercent(fullest < 0 ? undefined : fullest),
    ]),
  };
}

export function cephAdvice(
  status: CephStatusSummary,
  disks: readonly CephTreeDisk[],
  place: CephIdentity,
): SystemAdvice[] {
  const { key, name: ceph } = place;
  const versions = new Set<string>();
  const notRestarted: string[] = [];
  for (const { name, up, runs, installed } of disks) {
    if (!up || !runs) continue;
    versions.add(runs);
    if (installed && releaseOf(runs) !== releaseOf(installed)) notRestarted.push(name);
  }

  const advice: SystemAdvice[] = [];
  const { total } = status.monitors;
  if (total > 0 && total < 3) {
    advice.push({
      key: `${key}/few-monitors`,
      says: `${ceph} has ${countOf(total, 'monitor')}: it stops when one fails.`,
      next: `run monitors on three ${cephHostNoun(place)}s.`,
    });
  }
  if (status.manager?.spares === 0) {
    advice.push({
      key: `${key}/one-manager`,
      says: `${ceph} has no manager on standby.`,
      next: `create one on another ${cephHostNoun(place)}.`,
    });
  }
  if (versions.size > 1 || findCephCheck(status, 'DAEMON_OLD_VERSION')) {
    const which = versions.size > 1 ? `: ${listFirstNames([...versions].sort(), 3)}` : '';
    advice.push({
      key: `${key}/versions`,
      says: `${ceph} runs in several versions${which}.`,
      next: 'finish the upgrade in this order: monitors, managers, disks, metadata servers.',
    });
  }
  if (notRestarted.length > 0) {
    advice.push({
      key: `${key}/restart`,
      says: `Not restarted since Ceph was updated: ${listFirstNames(notRestarted, 4)}.`,
      next: 'restart them node by node, each time when Ceph is OK.',
    });
  }
  if (findCephCheck(status, 'OSD_UPGRADE_FINISHED')) {
    advice.push({
      key: `${key}/release`,
      says: `${ceph} lacks the last step of its upgrade.`,
      next: cardText`run ${asCode('ceph osd require-osd-release')} with the name of the new release.`,
    });
  }
  return advice;
}

/** Cuts `19.2.3-pve1` to `19.2.3`. */
const releaseOf = (version: string) => version.split('-')[0];

export function cephRecoveryLines(
  { monitors: { names, total }, osds }: CephStatusSummary,
  { name }: CephIdentity,
): string[] {
  let layout = `${name} has ${countOf(osds.total, 'disk')}`;
  if (total > 0) {
    layout += ` and needs ${Math.floor(total / 2) + 1} of its ${countOf(total, 'monitor')}`;
    if (names.length === total) layout += ` (${names.toSorted().join(', ')})`;
  }
  return [
    `${layout}.`,
    'After an outage: the storage network, the monitors, then the disks. Start guests when ceph -s shows all placement groups active.',
    'Never destroy a disk that is down while data cannot be used: it may hold the last copy.',
  ];
}
