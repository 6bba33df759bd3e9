import type { News } from '../../../../core/news.ts';
import type { SystemName, SystemTrouble } from '../../../../core/systems.ts';
import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import type { Trouble } from '../system.ts';
import { type Away, guestKey, type Reboot, shouldRun, storageKey } from './reboots.ts';

/** The one message after a reboot: all is back, or what is not. */

export type Standing = Pick<SystemTrouble, 'key' | 'title' | 'next' | 'since' | 'commands' | 'nodes'> & {
  readonly system: SystemName;
};

/** What is known of a node besides its guests. */
export interface Checked {
  readonly node: string;
  readonly troubles: readonly Standing[];
  /** What should have been read and was not. */
  readonly unknown: readonly string[];
  /** Whether the node itself can be asked. */
  readonly hasAgent: boolean;
  readonly inMaintenance: boolean;
}

/** Each needs those before it. */
const ORDER = {
  network: 'network',
  vpn: 'VPN',
  san: 'SAN',
  storage: 'storage',
  ceph: 'Ceph',
  guests: 'guests',
  kubernetes: 'Kubernetes',
  nodes: 'services',
};
const LINES = 8;

export const isChecked = (system: SystemName): boolean => system in ORDER;

const wordOf = ({ was }: Reboot): string => was ?? 'restart';

type Missing = Pick<Standing, 'key' | 'title' | 'next' | 'commands'> & { readonly part: string };

export const storagesAway = (node: string, away: Away = {}): Standing[] =>
  Object.entries(away).map(([storage, since]) => ({
    system: 'storage',
    key: storageKey(node, storage),
    title: `Storage ${storage} is NOT AVAILABLE`,
    next: `check the disks or the server of ${storage}, and the way there from ${node}.`,
    since,
  }));

export function missingOf(reboot: Reboot, { node, troubles }: Checked): Missing[] {
  const down = downOf(reboot).length;
  const guests = {
    system: 'guests',
    key: 'guests',
    title: 'Guests that should run are DOWN',
    next: `read why in the task list of ${node} in Proxmox, then start ${down === 1 ? 'it' : 'them'}.`,
  };
  const all = [
    // Ceph has one trouble for all its warnings, which is as old as the oldest.
    ...troubles.filter(
      ({ since, key, nodes }) =>
        since >= reboot.leftAt - GOING_DOWN || (/^ceph(\/disks)?$/.test(key) && nodes?.includes(node)),
    ),
    ...(down > 0 ? [guests] : []),
  ]
    // What breaks later has an alert of its own.
    .filter(({ key }) => reboot.missed?.includes(key) ?? true);
  return Object.entries(ORDER).flatMap(([of, part]) =>
    all
      .filter(({ system }) => system === of)
      .map((one) => ({ ...one, part: one.key === `nodes/${node}/clock` ? 'clock' : part })),
  );
}

/** Seconds: a node stops its services while it is still listed. */
const GOING_DOWN = 180;

const downOf = (reboot: Reboot) => reboot.waiting.filter((guest) => shouldRun(reboot, guest));

/** What no alert of another system will tell the end of. */
export function toBeProven(reboot: Reboot, node: string, missing: readonly Missing[]): string[] {
  const keys = missing.map(({ key }) => key);
  return [
    ...keys.filter((key) => key.startsWith(`nodes/${node}/`) || key.startsWith(storageKey(node, ''))),
    ...(keys.includes('guests') ? downOf(reboot).map(({ vmid }) => guestKey(vmid)) : []),
  ];
}

export function notBack(reboot: Reboot, checked: Checked, missing: readonly Missing[]): Trouble {
  const { node } = checked;
  const parts = [...Map.groupBy(missing, ({ part }) => part)].map(([part, { length }]) =>
    part === 'guests'
      ? count(downOf(reboot).length, 'guest')
      : part === 'services'
        ? count(length, 'service')
        : length > 1
          ? `${part} (${length})`
          : part,
  );
  return {
    key: `nodes/${node}/reboot`,
    severity: 'warning',
    title: `NOT back after the ${wordOf(reboot)} of ${node}: ${parts.join(', ')}`,
    means: [
      ...missing.slice(0, LINES).map(({ title }, n) => (missing.length > 1 ? `${n + 1}. ${title}` : title)),
      ...(missing.length > LINES ? [`and ${missing.length - LINES} more`] : []),
      ...unknownOf(reboot, checked),
      ...(checked.inMaintenance ? ['It is still in maintenance mode.'] : []),
    ],
    next: missing[0]!.next,
    commands: missing[0]!.commands,
    nodes: [node],
    guests: { says: 'Not started', all: downOf(reboot) },
    since: reboot.backAt,
    seenAt: reboot.seenAt,
    after: 0,
    parts: missing.map(({ key }) => key),
    subject: `${wordOf(reboot)} of ${node}`,
    over: `What was missing after the ${wordOf(reboot)} of ${node} is back`,
    facts: { missing: parts },
  };
}

function unknownOf(reboot: Reboot, { unknown }: Checked): string[] {
  const { length } = reboot.waiting.filter((guest) => shouldRun(reboot, guest) === undefined);
  return [...unknown, ...(length > 0 ? [`whether ${count(length, 'stopped guest')} should run`] : [])].map(
    (what) => `UNKNOWN: ${what}`,
  );
}

/** No alert, as nothing is known to be wrong; but only what was seen is called back. */
export function allBack(reboot: Reboot, checked: Checked, at: number): Omit<News, 'cluster'> {
  const { node, troubles, hasAgent, inMaintenance } = checked;
  const unknown = unknownOf(reboot, checked);
  const old = troubles.filter(({ system }) => isChecked(system)).map(({ title }) => title);
  const off = reboot.waiting.filter((guest) => shouldRun(reboot, guest) === false).length;
  const but = unknown.length > 0 ? 'NOT all could be checked' : inMaintenance ? 'still in maintenance mode' : undefined;
  const lines = [
    but
      ? `${node} is up after its ${wordOf(reboot)}, but ${but}`
      : `All back after the ${wordOf(reboot)} of ${node}${hasAgent ? '' : ', as far as the API shows'}`,
    ...(unknown.length > 0
      ? unknown
      : [`Checked: ${hasAgent ? 'network, storages, guests, services' : 'storages, guests, services of Proxmox'}.`]),
    ...(hasAgent ? [] : ['Its network, clock and other services need SSH access to be checked.']),
    ...(off > 0 ? [`Stopped, and not set to start: ${count(off, 'guest')}.`] : []),
    ...(old.length > 0 ? [`As before the ${wordOf(reboot)}: ${someOf(old, 2)}`] : []),
    ...(unknown.length > 0 ? ['Next: check that before you reboot another node: {root}system list'] : []),
    ...(inMaintenance ? [`Next: end its maintenance mode: {root}node return node:${node}`] : []),
  ];
  return {
    kind: 'host-back',
    severity: 'info',
    phase: 'note',
    incident: `nodes/${node}/reboot`,
    node,
    at,
    startedAt: reboot.backAt,
    text: lines.map((line) => line.replace(/[\r\n]+/g, ' ')).join('\n'),
    facts: { allBack: but === undefined, overSsh: hasAgent },
  };
}
