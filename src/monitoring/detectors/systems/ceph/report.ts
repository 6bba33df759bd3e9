import type { Table } from '../../../../core/card.ts';
import type { SystemAdvice } from '../../../../core/systems.ts';
import { count, duration, percent, size } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { checkOf, type Disk, groupsThatAre, type Status } from './answers.ts';
import { machineOf, type Place } from './place.ts';

/** What `system show ceph`, `rules check` and `recovery plan` say besides the troubles. */

export const isDataKnown = (status: Status): boolean =>
  status.manager?.active !== false && groupsThatAre(status, 'not reported', 'starting') === 0;

/** While nothing stands still. */
export function dataNow(status: Status): string {
  if (!isDataKnown(status)) return 'Ceph does not report now whether all data can be used.';
  const lacks = checkOf(status, 'PG_DEGRADED') || groupsThatAre(status, 'with copies missing') > 0;
  return lacks ? 'All data can be used, but some has fewer copies.' : 'All data can be used.';
}

export function linesOf(status: Status, rate: number): string[] {
  const { osds, monitors, manager, files, space, flags, muted, toCopy } = status;
  const groups = [...new Set(status.groups.map(({ are }) => are))].map((are) => `${groupsThatAre(status, are)} ${are}`);
  const isCopying = toCopy > 0 && status.rate > 0 && isDataKnown(status);
  return [
    isCopying && `All copies are back in about ${duration(Math.ceil(toCopy / rate / 60) * 60)}, at this speed.`,
    `Disks (OSDs): ${osds.up} of ${osds.total} up, ${osds.in} in`,
    space.total &&
      `Space, all copies counted: ${space.used === undefined ? 'unknown' : size(space.used)} of ${size(space.total)}`,
    monitors.total && `Monitors: ${monitors.quorum.length} of ${monitors.total} in quorum`,
    manager && `Manager: ${manager.active ? 'active' : 'NONE active'}, ${manager.spares ?? 'unknown'} on standby`,
    files?.ranks.length && `CephFS: ${someOf(files.ranks, 3)}, ${files.spares} on standby`,
    groups.length && `Placement groups: ${groups.join(', ')}`,
    flags.length && `Flags: ${flags.join(', ')}`,
    checkOf(status, 'OSD_FLAGS') && 'Single disks or hosts have flags.',
    muted.length && `Muted in Ceph: ${someOf(muted, 4)}`,
  ].flatMap((line) => line || []);
}

/** The fullest disk decides when writes stop, not the average. */
export function tableOf(disks: readonly Disk[]): Table {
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
      percent(fullest < 0 ? undefined : fullest),
    ]),
  };
}

export function adviceOf(status: Status, disks: readonly Disk[], place: Place): SystemAdvice[] {
  const { key, name: ceph } = place;
  const running = disks.filter(({ up, runs }) => up && runs);
  const versions = [...new Set(running.map(({ runs }) => runs!))].sort();
  const old = running
    .filter(({ runs, installed }) => installed && release(runs!) !== release(installed))
    .map(({ name }) => name);
  const { total } = status.monitors;
  return [
    total > 0 &&
      total < 3 && {
        key: `${key}/few-monitors`,
        says: `${ceph} has ${count(total, 'monitor')}: it stops when one fails.`,
        next: `run monitors on three ${machineOf(place)}s.`,
      },
    status.manager?.spares === 0 && {
      key: `${key}/one-manager`,
      says: `${ceph} has no manager on standby.`,
      next: `create one on another ${machineOf(place)}.`,
    },
    (versions.length > 1 || checkOf(status, 'DAEMON_OLD_VERSION')) && {
      key: `${key}/versions`,
      says: `${ceph} runs in several versions${versions.length > 1 ? `: ${someOf(versions, 3)}` : ''}.`,
      next: 'finish the upgrade in this order: monitors, managers, disks, metadata servers.',
    },
    old.length > 0 && {
      key: `${key}/restart`,
      says: `Not restarted since Ceph was updated: ${someOf(old, 4)}.`,
      next: 'restart them node by node, each time when Ceph is OK.',
    },
    checkOf(status, 'OSD_UPGRADE_FINISHED') && {
      key: `${key}/release`,
      says: `${ceph} lacks the last step of its upgrade.`,
      next: 'run ceph osd require-osd-release with the name of the new release.',
    },
  ].flatMap((one) => one || []);
}

/** `19.2.3` of `19.2.3-pve1`. */
const release = (version: string) => version.split('-')[0];

export function recoveryOf({ monitors: { names, total }, osds }: Status, { name }: Place): string[] {
  const which = names.length === total ? ` (${names.toSorted().join(', ')})` : '';
  return [
    `${name} has ${count(osds.total, 'disk')}${total > 0 ? ` and needs ${Math.floor(total / 2) + 1} of its ${count(total, 'monitor')}${which}` : ''}.`,
    'After an outage: the storage network, the monitors, then the disks. Start guests when ceph -s shows all placement groups active.',
    'Never destroy a disk that is down while data cannot be used: it may hold the last copy.',
  ];
}
