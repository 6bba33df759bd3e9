import type { CardText } from '../../../src/core/chat/card.ts';
import { SYSTEM_NAMES, type SystemName } from '../../../src/core/systems/systems.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { defineOption, quoteTyped } from '../../options/index.ts';

interface SystemDescription {
  readonly title: string;
  /** Other words that people type for it, with blanks between them. */
  readonly words: string;
  /** The card shows this when monitoring has not found the system. */
  readonly foundBy: CardText;
}

const NEEDS_SSH = 'The bot needs the node account for that: shell: in its config.';

export const SYSTEM_DESCRIPTIONS: Readonly<Record<SystemName, SystemDescription>> = {
  ceph: {
    title: 'Ceph',
    words: 'osd osds rbd cephfs',
    foundBy:
      'This system is found where Proxmox manages it and the bot’s token has Sys.Audit, or where a storage has monhost.',
  },
  san: {
    title: 'SAN',
    words: 'iscsi multipath fc lun luns lvm thin',
    foundBy: `This system is found where a node has multipath, iSCSI sessions or LVM. ${NEEDS_SSH}`,
  },
  network: {
    title: 'Network',
    words: 'net bond bonds lacp ovs openvswitch switch mtu corosync',
    foundBy: `Bonds and Corosync links are read on the nodes. ${NEEDS_SSH}`,
  },
  vpn: {
    title: 'VPN',
    words: 'wireguard wg openvpn tunnel tunnels',
    foundBy: `This system is found where a node itself runs WireGuard or OpenVPN, not a guest. ${NEEDS_SSH}`,
  },
  storage: {
    title: 'Storage',
    words: 'zfs zpool pool pools drive drives smart ssd nfs cifs smb share shares mounts',
    foundBy: `ZFS pools and drives are found through Proxmox. NFS and CIFS mounts are read on the nodes. ${NEEDS_SSH}`,
  },
  kubernetes: {
    title: 'Kubernetes',
    words: 'k8s k3s kube pod pods etcd',
    foundBy:
      'This system cannot be found by itself: the config needs its address and a read-only token, in systems.kubernetes.',
  },
  nodes: {
    title: 'Nodes',
    words: 'node host hosts clocks ntp updates kernel',
    foundBy: `Services, clocks and kernels are read on the nodes. ${NEEDS_SSH}`,
  },
  backups: {
    title: 'Backups',
    words: 'backup',
    foundBy: cardText`These are the backups that Proxmox does not make. Those of guests: ${asCode('{root}backup list')}`,
  },
  space: {
    title: 'Space',
    words: 'df du full fill quota',
    foundBy: 'How full storages, pools and disks are is read through Proxmox, with Datastore.Audit and VM.Audit.',
  },
  web: {
    title: 'Web sites',
    words: 'site sites ports certificates',
    foundBy: 'They are those of house.proxy, which needs the node account, and the addresses in systems.web.',
  },
  services: {
    title: 'Services',
    words: 'service units systemd oom memory',
    foundBy: `Services in containers, and processes killed for lack of memory, are read on the nodes. ${NEEDS_SSH}`,
  },
  copies: {
    title: 'Copies',
    words: 'copy syncoid sanoid',
    foundBy: `Copies by syncoid or zfs send are found by the snapshots that two machines share. ${NEEDS_SSH}`,
  },
};

const SYSTEM_BY_WORD = new Map(
  SYSTEM_NAMES.flatMap((name) =>
    [name, ...SYSTEM_DESCRIPTIONS[name].words.split(' ')].map((word) => [word, name] as const),
  ),
);

export const systemOption = defineOption<SystemName>({
  summary: 'Which one; storage is ZFS and shares',
  example: 'system:ceph',
  choices: SYSTEM_NAMES,
  read(text) {
    const value = SYSTEM_BY_WORD.get(text.toLowerCase());
    if (value) return { value };
    return { problem: `system is one of ${SYSTEM_NAMES.join(', ')}, not ${quoteTyped(text)}` };
  },
});
