import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { checkOf, type Disk, groupsThatAre, type Status } from './answers.ts';
import type { DeadDisk } from './dead-disks.ts';
import { machineOf, type Place } from './place.ts';

/** Ceph's checks in plain words, the gravest first. Its own verdict misleads: unusable data can be a mere HEALTH_WARN. */

export interface Finding {
  /** For a title and `system list`: no figure that changes by the minute. */
  readonly state: string;
  readonly means: string;
  readonly next: string;
  readonly command?: string;
  /** Seconds; as Ceph's own alert rules wait. */
  readonly after: number;
  /** Each new one notifies. */
  readonly parts: readonly string[];
  /** The checks of Ceph that tell of it. */
  readonly codes: readonly string[];
  /** Of Proxmox. */
  readonly nodes?: readonly string[];
  /** Disks or monitors are down. */
  readonly isDown?: true;
  /** Its nodes have only just come back. */
  readonly isStarting?: true;
  /** Its next step is to bring back what is down. */
  readonly needsNodes?: true;
  /** A dead switch does that too. */
  readonly wire?: true;
}

type Check = Status['checks'][number];

const SPACE = 'ceph osd df';
/** Seconds that a disk may take to restart. */
export const DISK_WAIT = 300;

/** The pages of Proxmox show only the Ceph that it runs. */
const onPage = ({ isExternal }: Place, page: string): string => (isExternal ? '' : ` in Proxmox, ${page}`);

function named({ disks, says }: Check, tree: readonly Disk[]): string {
  const hosts = new Map(tree.map(({ name, host }) => [name, host]));
  const names = disks.map(({ disk, host = hosts.get(disk) }) => (host ? `${disk} on ${host}` : disk));
  return names.length > 0 ? someOf(names, 4) : says;
}

/** Why guests cannot read or write. */
export function standstills(status: Status, tree: readonly Disk[], place: Place): Finding[] {
  const [disk, pool, files] = ['OSD_FULL', 'POOL_FULL', 'MDS_ALL_DOWN'].map((code) => checkOf(status, code));
  const full = disk ?? pool;
  return [
    unusable(status, place),
    full && {
      state: `${disk ? 'disk' : 'pool'} FULL, writes stop`,
      means: `Guests hang when they write to a full pool. Full: ${named(full, tree)}.`,
      next: disk
        ? 'add a disk, or delete what is not needed. Do not reboot guests that hang.'
        : 'raise the quota of the pool, or delete what is not needed.',
      command: disk ? SPACE : 'ceph df detail',
      parts: ['full'],
      codes: [full.code],
      after: 0,
    },
    files && {
      state: 'CephFS is DOWN',
      means: 'No metadata server is active: files on CephFS cannot be read or written.',
      next: `start a metadata server${onPage(place, 'Node → Ceph → CephFS')}.`,
      parts: ['CephFS'],
      codes: [files.code],
      after: 0,
    },
    status.flags.some((flag) => flag.startsWith('pause')) && {
      state: 'PAUSED, no reads or writes',
      means: 'Somebody set the flag pause. Guests with disks on Ceph hang.',
      next: 'if the work is done, unset it.',
      command: 'ceph osd unset pause',
      parts: ['pause'],
      codes: [],
      after: 0,
    },
  ].flatMap((one) => one || []);
}

function unusable(status: Status, place: Place): Finding | undefined {
  const isStuck = groupsThatAre(status, 'NOT usable') > 0;
  const isSaid = checkOf(status, 'PG_AVAILABILITY') !== undefined;
  if (!isStuck && !isSaid) return undefined;
  return {
    state: 'some data CANNOT be used',
    means: 'Guests hang when they read or write that data.',
    next: `bring back the disks or ${machineOf(place)}s that are down. Do not destroy a disk: it may hold the last copy.`,
    parts: ['unusable data'],
    codes: ['PG_AVAILABILITY'],
    needsNodes: true,
    // One sign alone also shows for a moment when a disk or a manager restarts.
    after: isStuck && isSaid ? 0 : 100,
  };
}

export function loss(status: Status): Finding | undefined {
  if (!checkOf(status, 'OBJECT_UNFOUND') && groupsThatAre(status, 'with objects MISSING') === 0) return undefined;
  return {
    state: 'some data may be LOST',
    means: 'No running disk has the newest copy of some objects. Guests that need them hang.',
    next: 'bring back every disk that is down, before you mark anything as lost.',
    parts: [],
    codes: ['OBJECT_UNFOUND'],
    needsNodes: true,
    after: 0,
  };
}

function downText(disks: readonly DeadDisk[]): string {
  const names = disks.flatMap(({ name, host }) => (name ? `${name}${host ? ` on ${host}` : ''}` : []));
  const nameless = disks.length - names.length;
  return someOf([...names, ...(nameless > 0 ? [count(nameless, names.length > 0 ? 'other disk' : 'disk')] : [])], 4);
}

export function disksDown(disks: readonly DeadDisk[], { osds, flags }: Status, place: Place): Finding {
  const out = disks.filter(({ isOut }) => isOut).length;
  const which = disks.length === 1 ? 'it' : `${out} of them`;
  const means = [
    `Down: ${downText(disks)}.`,
    ...(out > 0 ? [`Ceph has marked ${which} out, and no longer warns of that.`] : []),
    ...(out < disks.length && flags.includes('noout') ? ['noout is set, so Ceph makes no new copies.'] : []),
  ];
  return {
    state: `${disks.length} of ${count(osds.total, 'disk')} DOWN${out === disks.length ? ' and out' : ''}`,
    means: means.join(' '),
    next: `start or replace the disk${onPage(place, 'Node → Ceph → OSD')}. Stop no other ${machineOf(place)} now.`,
    command: 'ceph osd tree down',
    after: DISK_WAIT,
    parts: disks.map(({ part }) => part),
    codes: ['OSD_DOWN'],
    nodes: place.isExternal ? [] : [...new Set(disks.flatMap(({ host }) => host ?? []))],
    isDown: true,
    wire: true,
  };
}

/** A finding of one check. Its part is its state, unless it has others. */
type Worded = Omit<Finding, 'parts' | 'codes'> & Partial<Pick<Finding, 'parts'>>;

interface Context {
  readonly status: Status;
  readonly tree: readonly Disk[];
  readonly place: Place;
}

function monitorsDown(_: Check, { status, place }: Context): Worded {
  const { names, quorum, total } = status.monitors;
  const away = names.filter((name) => !quorum.includes(name));
  const spare = quorum.length - Math.floor(total / 2) - 1;
  const margin =
    spare > 0 ? `Ceph can lose ${count(spare, 'more monitor')}.` : 'If one more monitor fails, Ceph stops.';
  return {
    state: `${total - quorum.length} of ${count(total, 'monitor')} DOWN`,
    means: `${away.length > 0 ? `Monitor down: ${someOf(away, 3)}. ` : ''}${margin}`,
    next: `start the monitor${onPage(place, 'Node → Ceph → Monitor')}.`,
    after: 300,
    // They are counted, since Ceph's own status does not name those that are down.
    parts: Array.from({ length: Math.max(1, total - quorum.length) }, (_, number) => `monitor ${number + 1}`),
    nodes: place.isExternal ? [] : away,
    isDown: true,
    wire: true,
  };
}

const KNOWN: readonly (readonly [RegExp, (check: Check, context: Context) => Worded])[] = [
  [/^MON_DOWN$/, monitorsDown],
  [
    /^(PG_DAMAGED|OSD_SCRUB_ERRORS)$/,
    () => ({
      state: 'copies are DAMAGED',
      means: 'Some copies of the same data differ. A disk may be failing.',
      next: 'find the disk and check its SMART values, then repair the placement group.',
      after: 0,
    }),
  ],
  [
    /^(OSD|POOL|PG)_(NEAR|BACKFILL|RECOVERY)_?FULL$/,
    (check, { tree }) => ({
      state: 'nearly full',
      means: `Nearly full: ${named(check, tree)}. Writes stop as soon as one disk is full.`,
      next: 'add a disk, or delete what is not needed.',
      command: SPACE,
      after: 0,
    }),
  ],
  [
    /^(SLOW_OPS|REQUEST_(SLOW|STUCK)|MDS_SLOW_\w+|OSD_SLOW_PING_\w+)$/,
    ({ says }, { place }) => ({
      state: 'slow requests',
      means: `Guests may be slow or hang. Ceph says: ${says}`,
      next: `check the disks that Ceph names, and ${place.isExternal ? 'its network.' : 'the storage network: {root}system show network'}`,
      after: 100,
      wire: true,
    }),
  ],
  [
    /^MGR_DOWN$/,
    (_, { place }) => ({
      state: 'no manager',
      means: 'Guests do not need a manager, but without one the figures of Ceph are out of date.',
      next: `start a manager${onPage(place, 'Node → Ceph → Monitor')}.`,
      after: 300,
    }),
  ],
  [
    /^PG_DEGRADED$/,
    (_, { place }) => ({
      state: 'copies are missing',
      means: 'Another failure could stop guests.',
      next: `stop no ${machineOf(place)} until all copies are back. Progress: {root}system show ceph`,
      after: 900,
    }),
  ],
];

/** Dead disks, standstills, losses, flags and advice say these. */
const ELSEWHERE =
  /^(OSD_DOWN|PG_AVAILABILITY|(OSD|POOL)_FULL|MDS_ALL_DOWN|OBJECT_UNFOUND|OSD(MAP)?_FLAGS|OSD_UPGRADE_FINISHED|DAEMON_OLD_VERSION)$/;
const OF_DISKS_DOWN = /^(PG_DEGRADED|OSD_[A-Z]+_DOWN)$/;

/** What is wrong while guests go on. A check that Bascule does not know is shown in Ceph's words. */
export function weaknesses(status: Status, tree: readonly Disk[], place: Place, isDown: boolean): Finding[] {
  const checks = status.checks.filter(({ code }) => !ELSEWHERE.test(code) && !(isDown && OF_DISKS_DOWN.test(code)));
  const known = KNOWN.flatMap(([codes, finding]) => {
    const matching = checks.filter(({ code }) => codes.test(code));
    if (!matching[0]) return [];
    const worded = finding(matching[0], { status, tree, place });
    return [{ parts: [worded.state], ...worded, codes: matching.map(({ code }) => code) }];
  });
  const isUnexplained = status.health !== 'HEALTH_OK' && status.checks.length + status.muted.length === 0;
  const others = isUnexplained
    ? [{ code: status.health, says: status.health, isError: status.health === 'HEALTH_ERR' }]
    : checks.filter(({ code }) => !KNOWN.some(([codes]) => codes.test(code)));
  return [
    ...known,
    ...others.map(({ code, says, isError }) => ({
      state: code.slice(0, 30),
      means: `Ceph says: ${says}`,
      next: place.isExternal ? 'read the details of this check.' : 'check it in Proxmox, Datacenter → Ceph.',
      parts: [code],
      codes: [code],
      after: isError ? 0 : 900,
    })),
  ];
}
