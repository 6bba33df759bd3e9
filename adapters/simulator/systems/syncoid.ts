import { createHash } from 'node:crypto';
import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { HOUR } from '../../../src/core/basics/time-units.ts';
import { nowInSeconds as epochSeconds } from '../cluster/clock.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { World } from '../cluster/world.ts';
import { mayTouch, parseVmidRange } from '../node-program/vmid-ranges.ts';
import type { FactsQuestions } from './question.ts';
import { sentVolumesOf } from './sent-snapshots.ts';

/** Sanoid takes a snapshot of some guests every hour, and syncoid sends it to another node. Times: epoch seconds. */

/** As many hourly snapshots as sanoid keeps. */
const KEPT_SNAPSHOTS = 100;

interface Syncoid {
  readonly vmids: readonly number[];
  readonly target: string;
  /** When syncoid stopped sending. */
  stalledAt?: number;
}

const jobsOf = cachePerObject((_: World): { syncoid?: Syncoid } => ({}));
const nowOf = (world: World): number => epochSeconds(world.clock);

/** By default this adds the demo's syncoid job. */
export function addSyncoid(world: World, syncoid: Syncoid = { vmids: [110, 115], target: 'ovh1' }): void {
  jobsOf(world).syncoid ??= { ...syncoid };
}

/** Acts as if syncoid had stalled `seconds` ago. Undefined lets it run again. */
export function stallSyncoid(world: World, seconds: number | undefined): void {
  const { syncoid } = jobsOf(world);
  if (!syncoid) throw new Error('this cluster has no syncoid');
  syncoid.stalledAt = seconds === undefined ? undefined : nowOf(world) - seconds;
}

export const isSyncoidStalled = (world: World): boolean => jobsOf(world).syncoid?.stalledAt !== undefined;

const guidOf = (text: string): string => String(createHash('sha256').update(text).digest().readBigUInt64BE());

/** Lists the guest's local disks. The pool of a ZFS storage has the storage's name, and so has its mount point. */
function disksOf({ config }: SimulatedGuest, { state }: World) {
  return Object.entries(config).flatMap(([key, value]) => {
    const [source = '', ...options] = String(value).split(',');
    if (!/^(rootfs|(mp|scsi|virtio|sata|ide|efidisk|tpmstate)\d+)$/.test(key)) return [];
    if (options.includes('media=cdrom') || options.includes('shared=1')) return [];
    if (source.startsWith('/')) return [{ key, source, dataset: source.slice(1), mountpoint: source, excluded: true }];
    const [storageId = ''] = source.split(':');
    const storage = state.storages.get(storageId);
    if (!storage || storage.shared) return [];
    const dataset = storage.type === 'zfspool' ? `${storage.id}/${source.replace(/.*[:/]/, '')}` : undefined;
    const disk = { key, source, ...(dataset && { dataset }) };
    return [options.includes('replicate=0') ? { ...disk, excluded: true } : disk];
  });
}

/** The newest comes first. */
const hourlySnapshots = (dataset: string, until: number, count: number) =>
  Array.from({ length: count }, (_, back) => {
    const at = until - (until % HOUR) - back * HOUR;
    return { guid: guidOf(`${dataset}@${at}`), at };
  });

function datasetFacts(name: string, node: string, sourceDataset: string, until: number) {
  const series = {
    'autosnap_--_::_hourly': hourlySnapshots(sourceDataset, until, 4)
      .map(({ guid, at }) => `${guid}@${at}`)
      .join(' '),
  };
  return { name, id: guidOf(`${node} ${name}`), series };
}

/** Those of a job between two installations. */
const sentDatasets = (world: World, node: string) =>
  sentVolumesOf(world)
    .filter((sent) => sent.node === node)
    .map(({ dataset: name, id, snapshots }) => ({
      ...{ name, id, newest: snapshots[0]?.guid, unchanged: false },
      series: {
        'syncoid_--:::': snapshots
          .slice(0, 4)
          .map(({ guid, at }) => `${guid}@${at}`)
          .join(' '),
      },
      older: snapshots.map(({ guid }) => guid).join(' '),
    }));

export const copiesQuestions: FactsQuestions = {
  copies: {
    answer({ world, node }, _fields, config) {
      const { syncoid } = jobsOf(world);
      const now = nowOf(world);
      const copied = (syncoid?.vmids ?? [])
        .flatMap((vmid) => world.guest(vmid) ?? [])
        .filter(({ vmid }) => mayTouch(config, vmid));
      const datasetsOf = (guest: SimulatedGuest) => disksOf(guest, world).flatMap(({ dataset }) => dataset ?? []);
      const originals = copied
        .filter((guest) => guest.node === node)
        .flatMap(datasetsOf)
        .map((name) => {
          const guids = hourlySnapshots(name, now, KEPT_SNAPSHOTS).map(({ guid }) => guid);
          return { ...datasetFacts(name, node, name, now), newest: guids[0], unchanged: false, older: guids.join(' ') };
        });
      const received = (syncoid?.target === node ? copied : [])
        .flatMap(datasetsOf)
        .map((name) => datasetFacts(name.replace(/^[^/]+/, '$&/copies'), node, name, syncoid?.stalledAt ?? now));
      const guests = [...world.state.guests.values()]
        .filter((guest) => guest.node === node && mayTouch(config, guest.vmid))
        .map((guest) => ({ vmid: guest.vmid, disks: disksOf(guest, world) }));
      const suspended = [...(world.node(node).pools ?? [])]
        .filter(([, health]) => health === 'SUSPENDED')
        .map(([pool]) => pool);
      const datasets = [...originals, ...received, ...sentDatasets(world, node)].filter(
        ({ name }) => !suspended.some((pool) => `${name}/`.startsWith(`${pool}/`)),
      );
      return { state: 'ok', facts: { vmids: config.vmids.map(parseVmidRange), suspended, guests, datasets } };
    },
  },
};
