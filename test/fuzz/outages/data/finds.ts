import type { Breach } from './judge.ts';
import type { Story } from './stories.ts';

/** The shortest story of each fault that the generated ones have found. A failure prints one in this form. */

export interface Find extends Story {
  /** What went wrong. */
  readonly fault: string;
  /** It is not mended yet, so the story is expected to fail in this way. Any other story may then do so too. */
  readonly stillFails?: readonly `${string} ${Breach}`[];
}

export const FINDS: readonly Find[] = [
  {
    fault: 'the newest disks of a guest whose restore never started were offered for deletion',
    site: { is: 'a cluster', guests: [{ isVm: true, isTiedToNode: true }] },
    steps: [
      ['a node is lost', 'pve1'],
      ['she acts', 'button vm recover 101 in off'],
      ['a node boots', 'pve1'],
      ['she acts', 'paste on pve1'],
    ],
  },
  {
    fault: 'a VM came home without its data disk',
    site: { is: 'a host and its spare', guests: [{ isVm: true, dataDisk: 'left out' }] },
    steps: [
      ['she moves a guest', '101 in off'],
      ['she acts', 'button restore 101 in spare'],
      ['she moves a guest', '101 in spare'],
      ['she acts', 'button restore 101 in off'],
    ],
  },
  {
    fault: 'a disabled storage led to the data of last night',
    site: { is: 'a cluster', guests: [{ isVm: true }] },
    steps: [
      ['a storage is disabled', 'tank in off'],
      ['she starts a guest', '101 in off'],
      ['she acts', 'type vm recover 101'],
    ],
  },
  {
    fault: 'production was set aside as stale, without a word about its data',
    site: { is: 'a host and its spare', guests: [{ cover: 'standby copy' }] },
    steps: [
      ['a node is lost', 'pve1'],
      ['a standby copy starts', '101 in off'],
      ['a node boots', 'pve1'],
      ['she acts', 'button shutdown 101 in off'],
    ],
  },
  {
    fault: 'a twin was set aside without a word about its disk that no backup holds',
    site: { is: 'a host and its spare', guests: [{ dataDisk: 'left out', cover: 'standby copy' }] },
    steps: [
      ['she starts a guest', '101 in spare'],
      ['she acts', 'button shutdown 101 in off'],
    ],
  },
  {
    fault: 'a guest went back to kept disks without a word about the disk that they lack',
    site: { is: 'a cluster', guests: [{ dataDisk: 'left out' }] },
    steps: [
      ['a disk is added', '101 in off'],
      ['a node is lost', 'pve1'],
      ['she acts', 'button ct recover 101 in off'],
      ['she acts', 'start 101 in off'],
      ['a node boots', 'pve1'],
      ['she acts', 'type ct recover 101'],
      ['she moves a guest', '101 in off'],
      ['she acts', 'type ct recover 101'],
    ],
  },
  {
    fault: 'the plan that deletes two old disks of a VM named only the first',
    site: { is: 'a host and its spare', guests: [{ isVm: true, dataDisk: 'in backups' }] },
    steps: [
      ['a standby copy starts', '101 in off'],
      ['she acts', 'button shutdown 101 in off'],
      ['she moves a guest', '101 in spare'],
      ['she acts', 'button restore 101 in off'],
      ['she acts', 'button disk remove 101 in off'],
    ],
  },
  {
    fault: 'a card started a guest without a word about what its twin had written on a spare that was down',
    site: { is: 'a host and its spare', guests: [{ cover: 'standby copy' }] },
    steps: [
      ['a node is lost', 'pve1'],
      ['a standby copy starts', '101 in off'],
      ['a start will fail', '101 in off'],
      ['a node boots', 'pve1'],
      ['two hours pass', 'all'],
      ['a node is lost', 'spare1'],
      ['she acts', 'button ct start 101 in off'],
    ],
  },
  {
    fault: 'a restore said only in words that the twin of its backup has other data',
    site: { is: 'a host and its spare', guests: [{ isVm: true, cover: 'standby copy' }] },
    steps: [
      ['a node is lost', 'pve1'],
      ['a standby copy starts', '101 in off'],
      ['a node boots', 'pve1'],
      ['a day passes', 'all'],
      ['she moves a guest', '101 in spare'],
      ['she acts', 'button shutdown 101 in off'],
      ['she acts', 'type ct restore 101'],
    ],
  },
  {
    fault: 'production was set aside without a word about a disk that its standby lacks',
    site: { is: 'a host and its spare', guests: [{ cover: 'hourly standby' }] },
    steps: [
      ['a disk is added', '101 in off'],
      ['she moves a guest', '101 in spare'],
      ['a standby copy starts', '101 in off'],
      ['she acts', 'button shutdown 101 in off'],
    ],
  },
  {
    fault: 'a recovery on a spare said only in words that it skips a newer backup',
    site: { is: 'a host and its spare', guests: [{ isVm: true, dataDisk: 'in backups', cover: 'hourly standby' }] },
    steps: [
      ['a disk is replaced', '101 in spare'],
      ['two hours pass', 'all'],
      ['a node is lost', 'pve1'],
      ['she acts', 'button backup run 101 in spare'],
      ['she acts', 'button recover off in spare'],
    ],
  },
  {
    fault: 'a disk that no backup holds was offered for deletion, since an old one had its key',
    site: { is: 'a cluster', guests: [{ isVm: true }], onlyRootDeletes: true },
    steps: [
      ['a disk is added', '101 in off'],
      ['a node is lost', 'pve1'],
      ['she acts', 'button vm recover 101 in off'],
      ['she acts', 'start 101 in off'],
      ['a disk is added', '101 in off'],
      ['a node boots', 'pve1'],
      ['she acts', 'type ct recover 101'],
      ['she deletes what a card offers to delete', 'paste on pve2'],
    ],
  },
  {
    fault: 'a VM came home without a word about the disk that its twin never had',
    site: { is: 'a host and its spare', guests: [{ isVm: true }] },
    steps: [
      ['a disk is added', '101 in off'],
      ['a standby copy starts', '101 in off'],
      ['she acts', 'button shutdown 101 in off'],
      ['she moves a guest', '101 in spare'],
      ['she acts', 'button restore 101 in off'],
    ],
  },
  {
    fault: 'old disks were offered for deletion with the time of a backup that was made of other disks',
    site: { is: 'a cluster', guests: [{}], onlyRootDeletes: true },
    steps: [
      ['a node is lost', 'pve1'],
      ['she acts', 'button ct recover 101 in off'],
      ['a day passes', 'all'],
      ['a node boots', 'pve1'],
      ['she acts', 'type ct recover 101'],
      ['she acts', 'paste on pve2'],
      ['a node is lost', 'pve1'],
      ['she acts', 'button ct recover 101 in off'],
      ['a node boots', 'pve1'],
      ['she deletes what a card offers to delete', 'paste on pve1'],
    ],
  },
  {
    fault: 'a guest that HA had stranded went back to its first node, and only words said where its newer data is',
    site: {
      is: 'a cluster',
      guests: [
        { isVm: true, cover: 'replica and HA' },
        { isVm: true, dataDisk: 'left out', cover: 'replica and HA' },
      ],
    },
    steps: [
      ['a node is lost', 'pve1'],
      ['she acts', 'button vm recover 102 in off'],
      ['she acts', 'button replication keep in off'],
      ['a node boots', 'pve1'],
      ['a node is lost', 'pve2'],
      ['she acts', 'start 102 in off'],
      ['she acts', 'button vm recover 102 in off'],
    ],
  },
  {
    fault: 'a card started the old copy at home without a word, while its twin was on its way there',
    site: { is: 'a host and its spare', guests: [{}] },
    steps: [
      ['a node is lost', 'pve1'],
      ['a standby copy starts', '101 in off'],
      ['a start will fail', '101 in off'],
      ['a node boots', 'pve1'],
      ['she moves a guest', '101 in spare'],
      ['she acts', 'button ct start 101 in off'],
    ],
  },
  {
    fault: 'a guest went back to the disks of its twin, and the plan named only the work since those were set aside',
    site: { is: 'a host and its spare', guests: [{}, { cover: 'hourly standby' }] },
    steps: [
      ['she starts a guest', '102 in spare'],
      ['two hours pass', 'all'],
      ['she acts', 'button shutdown 102 in spare'],
      ['she acts', 'button shutdown 102 in off'],
      ['she acts', 'button restore 102 in spare'],
      ['she acts', 'type ct recover 102'],
    ],
  },
];
