import type { LostGuest } from '../../node-program/nodes.ts';
import type { PlannedStep, RecordWrite } from '../../plans/plan.ts';
import { parseGuestSetup } from '../../pve/guest-config.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { volumeName } from '../../pve/volume-use.ts';
import { isCdOrCloudInit } from '../../pve/volumes.ts';
import { SET_ASIDE_RECORDS, type SetAside, setAsideKey } from '../../store/set-aside.ts';
import { quoteForShell } from '../../text/shell-word.ts';
import { nodeCall } from '../../verbs/call.ts';
import { storageOfVolume } from '../lookups.ts';
import { nodeProgramStep, nodeProgramUndo } from '../node-verb.ts';
import { recordStep } from '../record.ts';

/** These steps free the number of a failed node's guest for a restore, and delete nothing. */

/** `guest.node` is the node that has the config. */
export function setAsideOf(
  cluster: string,
  { vmid, type, name = '', node }: GuestRef,
  { config, digest }: { readonly config: LostGuest['config']; readonly digest: string },
  until: number,
): SetAside {
  const { mac, networks, volumes } = parseGuestSetup(config);
  const addresses = networks
    .flatMap(({ ip, ip6 }) => [ip, ip6])
    .flatMap((cidr) => /^(.+)\/\d+$/.exec(cidr ?? '')?.[1] ?? []);
  const disks = volumes.filter(({ storage, volid }) => storage !== undefined && !isCdOrCloudInit(volid));
  const volids = disks.map(({ volid }) => volid);
  return {
    cluster,
    vmid,
    type,
    name,
    node,
    digest,
    ...(mac && { mac }),
    addresses,
    volumes: volids,
    until,
    isNumberHeld: true,
    mayGoHome: true,
  };
}

export const setAsideRecord = (aside: SetAside, value: SetAside | null = aside): RecordWrite => ({
  shelf: SET_ASIDE_RECORDS,
  key: setAsideKey(aside),
  value,
});

/** `on` is the node that has the guest now, or would restore it. Its config there is kept in turn. */
export const swapBackCall = ({ cluster, vmid, type, node, digest }: SetAside, on: string) =>
  nodeCall({ cluster, node: on }, 'guest.return', { vmid, type, to: node, aside: digest });

/**
 * The record comes first, so that the bot never sees the number free without knowing why. `on` will have the guest. A node
 * that is up sets its own config aside: `by` is then that node, and so is `from`, which has the config now.
 */
export function setAsideSteps(
  aside: SetAside,
  on: string,
  { by = on, from = aside.node } = {},
): readonly [record: PlannedStep, adopt: PlannedStep] {
  const { cluster, vmid, type, node: home, digest } = aside;
  const args = { vmid, type, from, aside: digest, ...(from !== home && { keepOn: home }) };
  const label = guestLabel(aside);
  return [
    recordStep(setAsideRecord(aside), null, { name: 'hold', says: `Reserving the number of ${label}` }),
    nodeProgramStep(nodeCall({ cluster, node: by }, 'guest.adopt', args), {
      name: 'aside',
      says: `Setting the configuration of ${label} on ${from} aside`,
      undo: [nodeProgramUndo(swapBackCall(aside, on), `Giving ${label} its configuration on ${home} back`)],
    }),
  ];
}

/** It follows the restore. From then on, a guest that is missing was destroyed. */
export const releaseNumberStep = (aside: SetAside): PlannedStep =>
  recordStep(setAsideRecord(aside, { ...aside, isNumberHeld: false }), aside, {
    name: 'keep',
    says: `Recording that ${aside.node} keeps the old disks of ${guestLabel(aside)}`,
  });

/** What root types on a node that is up. It names the files as the node program does, and overwrites none. */
export function setAsideLine(guests: readonly Pick<GuestRef, 'vmid' | 'type' | 'node'>[]): string {
  const configs = guests.map(({ node, type, vmid }) => `${node}/${type === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}`);
  const number = 'n=1; while [ -e $g.conf.kept-$n -o -e $g.conf.kept-$n.fw ]; do n=$((n+1)); done; k=$g.conf.kept-$n';
  const keep = 'cat ../firewall/$(basename $g).fw >$k.fw 2>/dev/null; mv -n $g.conf $k';
  return `cd /etc/pve/nodes && for g in ${configs.join(' ')}; do ${number}; ${keep}; done`;
}

/**
 * What root types to delete a disk. If a config names it, a kept one or a snapshot included, the line prints that and
 * deletes nothing. `node` has the disk, and is undefined on shared storage, where the configs of all nodes count.
 */
export function freeUnlessNamedLine(volid: string, node: string | undefined): string {
  // A linked clone is written with or without its base.
  const pattern = quoteForShell(`${storageOfVolume(volid)}:.*${volumeName(volid)}`);
  return `grep -sw ${pattern} /etc/pve/nodes/${node ?? '*'}/*/*.conf* || pvesm free ${quoteForShell(volid)}`;
}
