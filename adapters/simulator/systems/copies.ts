import { createHash } from 'node:crypto';
import { perObject } from '../../../src/core/per-object.ts';
import type { Guest } from '../cluster/state.ts';
import type { World } from '../cluster/world.ts';
import { allows, rangeOf } from '../node-agent/ranges.ts';
import type { Questions } from './question.ts';

/** Sanoid takes a snapshot of some guests every hour, and syncoid sends it to another node. Times: epoch seconds. */

const HOUR = 3600;
/** As many hourly snapshots as sanoid keeps. */
const KEPT = 100;

interface Syncoid {
  readonly vmids: readonly number[];
  readonly target: string;
  /** It has sent nothing since. */
  stalledAt?: number;
}

const jobsOf = perObject((_: World): { syncoid?: Syncoid } => ({}));
const nowOf = (world: World): number => Math.floor(world.clock.now() / 1000);

/** Without more words it is that of the demo. */
export function addSyncoid(world: World, syncoid: Syncoid = { vmids: [110, 115], target: 'ovh1' }): void {
  jobsOf(world).syncoid ??= { ...syncoid };
}

/** It has been stalled for so many seconds already; undefined lets it run again. */
export function stallSyncoid(world: World, seconds: number | undefined): void {
  const { syncoid } = jobsOf(world);
  if (!syncoid) throw new Error('this cluster has no syncoid');
  syncoid.stalledAt = seconds === undefined ? undefined : nowOf(world) - seconds;
}

export const isSyncoidStalled = (world: World): boolean => jobsOf(world).syncoid?.stalledAt !== undefined;

const guidOf = (text: string): string => String(createHash('sha256').update(text).digest().readBigUInt64BE());

/** Its disks that only its node has. The pool of a ZFS storage has the storage's name, and so has its mount point. */
function disksOf({ config }: Guest, { state }: World) {
  return Object.entries(config).flatMap(([key, value]) => {
    const [source = '', ...options] = String(value).split(',');
    if (!/^(rootfs|(mp|scsi|virtio|sata|ide|efidisk|tpmstate)\d+)$/.test(key)) return [];
    if (options.includes('media=cdrom') || options.includes('shared=1')) return [];
    if (source.startsWith('/')) return [{ key, source, dataset: source.slice(1), mountpoint: source, excluded: true }];
    const storage = state.storages.get(source.split(':')[0]!);
    if (!storage || storage.shared) return [];
    const dataset = storage.type === 'zfspool' ? `${storage.id}/${source.replace(/.*[:/]/, '')}` : undefined;
    return [{ key, source, dataset, ...(options.includes('replicate=0') && { excluded: true }) }];
  });
}

/** The newest comes first. */
const hourly = (dataset: string, until: number, many: number) =>
  Array.from({ length: many }, (_, back) => {
    const at = until - (until % HOUR) - back * HOUR;
    return { guid: guidOf(`${dataset}@${at}`), at };
  });

function told(name: string, node: string, of: string, until: number) {
  const series = {
    'autosnap_--_::_hourly': hourly(of, until, 4)
      .map(({ guid, at }) => `${guid}@${at}`)
      .join(' '),
  };
  return { name, id: guidOf(`${node} ${name}`), series };
}

export const copiesQuestions: Questions = {
  copies: {
    since: '1.4.0',
    answer({ world, node }, _fields, config) {
      const { syncoid } = jobsOf(world);
      const now = nowOf(world);
      const copied = (syncoid?.vmids ?? [])
        .flatMap((vmid) => world.guest(vmid) ?? [])
        .filter(({ vmid }) => allows(config, vmid));
      const datasetsOf = (guest: Guest) => disksOf(guest, world).flatMap(({ dataset }) => dataset ?? []);
      const own = copied
        .filter((guest) => guest.node === node)
        .flatMap(datasetsOf)
        .map((name) => {
          const guids = hourly(name, now, KEPT).map(({ guid }) => guid);
          return { ...told(name, node, name, now), newest: guids[0], unchanged: false, older: guids.join(' ') };
        });
      const received = (syncoid?.target === node ? copied : [])
        .flatMap(datasetsOf)
        .map((name) => told(name.replace(/^[^/]+/, '$&/copies'), node, name, syncoid?.stalledAt ?? now));
      const guests = [...world.state.guests.values()]
        .filter((guest) => guest.node === node && allows(config, guest.vmid))
        .map((guest) => ({ vmid: guest.vmid, disks: disksOf(guest, world) }));
      const suspended = [...(world.node(node).pools ?? [])].flatMap(([pool, is]) => (is === 'SUSPENDED' ? pool : []));
      const datasets = [...own, ...received].filter(({ name }) => !suspended.includes(name.split('/')[0]!));
      return { state: 'ok', facts: { vmids: config.vmids.map(rangeOf), suspended, guests, datasets } };
    },
  },
};
