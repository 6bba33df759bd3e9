import { randomUUID } from 'node:crypto';
import { devicesOf } from '../cluster/needs.ts';
import type { Guest, Volume } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import {
  ApiError,
  badParameters,
  broken,
  type Call,
  forbidden,
  has,
  may,
  need,
  needQuorum,
  on,
  type Route,
} from './call.ts';
import { configValue, macAddress } from './lxc-create.ts';
import { startContainer } from './power.ts';
import { checkArchive, findArchive, needBridges, openArchive, sizeIn } from './restore-archive.ts';
import { flag, format, integer, node, optional, type Rules, text, vmid } from './verify.ts';

/** POST /nodes/N/qemu with `archive`: a VM out of a backup, as a new one (qemu-server 9.1, source). */

const rules: Rules = {
  ...{ node, vmid, archive: optional(text({ maxLength: 255 })), force: flag, unique: flag, start: flag },
  storage: optional(format('pve-storage-id')),
  pool: optional(format('pve-poolid')),
  bwlimit: optional(integer(0)),
  name: optional(format('dns-name')),
  description: optional(text({ maxLength: 8192 })),
  'net[n]': optional(text()),
  'scsi[n]': optional(text()),
  'virtio[n]': optional(text()),
  onboot: flag,
  protection: flag,
  tags: optional(format('pve-tag-list')),
};

const notConfiguration = new Set(['node', 'vmid', 'archive', 'force', 'unique', 'start', 'storage', 'pool', 'bwlimit']);
const DISK = /^(ide|sata|scsi|virtio|efidisk|tpmstate)\d+$/;

function restore(call: Call): string {
  const { archive, pool, storage } = call.params;
  const id = Number(call.params.vmid);
  if (archive === undefined) throw new ApiError(501, 'the simulator makes VMs out of backups only');
  needQuorum(call);
  if (storage !== undefined) need(call, `/storage/${storage}`, 'Datastore.AllocateSpace');
  if (!may(call, `/vms/${id}`, 'VM.Allocate') && !(pool !== undefined && may(call, `/pool/${pool}`, 'VM.Allocate')))
    throw forbidden();
  const drive = Object.keys(call.params).find((key) => DISK.test(key));
  if (drive) throw badParameters({ [drive]: `option conflicts with option 'archive'` });
  checkArchive(call, archive);
  findArchive(call, archive, call.node.name);
  if (has(call, 'net0')) need(call, `/vms/${id}`, 'VM.Config.Network');
  if (has(call, 'onboot') || has(call, 'description')) need(call, `/vms/${id}`, 'VM.Config.Options');
  const emsg = `unable to restore VM ${id} -`;
  const there = call.state.guests.get(id);
  if (there && (!on(call, 'force') || there.kind !== 'qemu' || there.node !== call.node.name))
    throw broken(`${emsg} ${there.kind === 'lxc' ? 'CT' : 'VM'} ${id} already exists on node '${there.node}'`);
  const guest: Guest = there ?? {
    ...{ vmid: id, kind: 'qemu', node: call.node.name, config: {}, lock: 'create', running: false, snapshots: [] },
    template: false,
  };
  guest.lock = 'create';
  call.state.guests.set(id, guest);
  const task = { node: call.node.name, type: 'qmrestore', id: String(id), caller: call.caller };
  return call.tasks.start(task, (run) => work(call, guest, archive, run));
}

/** One that fails leaves a configuration without disks, lock and notes. */
async function work(call: Call, guest: Guest, archive: string, run: TaskRun): Promise<void> {
  const { caller, effects, params, world } = call;
  const made: Volume[] = [];
  try {
    await run.pass(0.1, 'locked');
    if (guest.config.protection === 1) throw new Error(`unable to restore VM ${guest.vmid} - protection mode enabled`);
    if (guest.running) throw new Error(`unable to restore VM ${guest.vmid} - vm is running`);
    const { backup, config: then } = openArchive(call, guest, archive);
    needBridges(call, then);
    needDevices(call, { ...guest, config: then });
    const held = Object.entries(then).filter(([key, value]) => DISK.test(key) && !/media=cdrom|backup=0/.test(value));
    // Only disks that the backup holds are deleted; others stay, and become unused.
    const old = Object.entries(guest.config).flatMap(([key, value]) =>
      DISK.test(key) ? [[key, String(value).split(',')[0]!] as const] : [],
    );
    for (const [key, volid] of old) if (held.some(([one]) => one === key)) world.dropVolume(volid, guest.node);
    const unused = old.filter(([key]) => !held.some(([one]) => one === key));
    Object.assign(guest, { config: { memory: 128 }, lock: undefined, snapshots: [], parent: undefined });
    const disks = held.map(([key, value], index) => [key, diskOf(call, guest, value, index, made)] as const);
    run.log(`restore vma archive: vma extract -v -r /var/tmp/vzdumptmp1.fifo ${archive}`);
    await run.pass(0.7, 'unpacking');
    const [root] = made;
    if (root) root.used = Math.min(root.size, backup.used * 2.5);
    guest.config = { ...merged(call, then), ...Object.fromEntries(disks) };
    for (const [index, [, volid]] of unused.entries()) guest.config[`unused${index}`] = volid;
    await run.pass(0.2, 'complete');
  } catch (error) {
    for (const { volid, node } of made) world.dropVolume(volid, node);
    guest.lock = undefined;
    run.log(
      `error before or during data restore, some or all disks were not completely restored. VM ${guest.vmid} state is NOT cleaned up.`,
    );
    throw error;
  }
  if (params.pool !== undefined) call.state.pools.get(params.pool)?.vms.push(guest.vmid);
  effects.add({ kind: 'restore', id: `${guest.vmid}`, node: guest.node, by: caller.full, at: world.clock.now() });
  if (on(call, 'start')) await startContainer(call, guest, run);
}

const MAPPINGS: Readonly<Record<string, string>> = { hostpci: 'pci', usb: 'usb', virtiofs: 'dir' };

function needDevices(call: Call, archived: Guest): void {
  for (const { key, mapping } of devicesOf(archived)) {
    const kind = MAPPINGS[key.replace(/\d+$/, '')];
    if (kind === undefined) continue;
    if (mapping === undefined)
      throw new Error(`only root can set '${key}' config for ${kind === 'usb' ? 'real' : 'non-mapped'} devices`);
    need(call, `/mapping/${kind}/${mapping}`, 'Mapping.Use');
  }
}

function diskOf(call: Call, guest: Guest, value: string, index: number, made: Volume[]): string {
  const [before = '', ...options] = value.split(',');
  const id = call.params.storage ?? before.split(':')[0] ?? 'local';
  const storage = call.state.storages.get(id);
  if (!storage?.content.includes('images'))
    throw new Error(`Content type 'images' is not available on storage '${id}'`);
  const volid = `${id}:vm-${guest.vmid}-disk-${index}`;
  made.push({
    ...{ volid, storage: id, vmid: guest.vmid, content: 'images', format: 'raw', used: 0, made: randomUUID() },
    ...(storage.shared ? {} : { node: guest.node }),
    size: sizeIn(options),
    ctime: Math.floor(call.world.clock.now() / 1000),
  });
  call.world.volumes.push(made.at(-1)!);
  return [volid, ...options].join(',');
}

/** What was given wins, here also over `unique=1`, which makes new MACs and a new UUID. */
function merged(call: Call, then: Record<string, string>): Guest['config'] {
  const fresh = (text: string) => text.replace(/^(\w+)(=[0-9A-Fa-f:]{17})?(?=,|$)/, `$1=${macAddress()}`);
  const not = /^(digest|lock|parent|unused\d+)$/;
  const kept = Object.entries(then).filter(([key]) => !not.test(key) && !DISK.test(key));
  const old = kept.map(
    ([key, value]) => [key, on(call, 'unique') && /^net\d+$/.test(key) ? fresh(value) : value] as const,
  );
  const given = Object.entries(call.params).filter(([key]) => !notConfiguration.has(key));
  const isCard = (key: string) => /^net\d+$/.test(key);
  return Object.fromEntries([
    ...old.map(([key, value]) => [key, isCard(key) ? value : configValue(key, value)] as const),
    ...given.map(([key, value]) => [key, isCard(key) ? fresh(value) : configValue(key, value)] as const),
    ...(on(call, 'unique') ? [['smbios1', `uuid=${randomUUID()}`] as const] : []),
  ]);
}

export const qemuRestoreRoutes: Route[] = [{ method: 'POST', path: '/nodes/{node}/qemu', rules, run: restore }];
