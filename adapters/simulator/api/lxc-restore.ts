import type { Guest, Volume } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import { badParameters, broken, type Call, forbidden, guestOf, may, need, needQuorum, on, type Route } from './call.ts';
import {
  allocate,
  configValue,
  create,
  type NewDisk,
  needConfigRights,
  networkText,
  newDisk,
  notConfiguration,
} from './lxc-create.ts';
import { createRules } from './lxc-rules.ts';
import { startContainer } from './power.ts';
import { checkArchive, needBridges, openArchive, sizeIn } from './restore-archive.ts';

/** POST /nodes/N/lxc with `restore=1`: a container out of a backup, as a new one or with `force=1` over the old one. */

/** The container that is written over, if that was asked for. Any other of this number is in the way. */
function replaced(call: Call, vmid: number): Guest | undefined {
  const existing = call.world.state.guests.get(vmid);
  if (!existing) return undefined;
  if (!on(call, 'force') || existing.kind !== 'lxc' || existing.node !== call.node.name)
    throw broken(`${existing.kind === 'lxc' ? 'CT' : 'VM'} ${vmid} already exists on node '${existing.node}'`);
  if (existing.running) throw broken(`can't overwrite running container`);
  if (existing.config.protection === 1) throw broken(`unable to restore CT ${vmid} - protection mode enabled`);
  return guestOf(call, 'lxc');
}

function checkStorage(call: Call): void {
  const id = call.params.storage ?? 'local';
  const storage = call.state.storages.get(id);
  if (!storage) throw broken(`storage '${id}' does not exist`);
  if (!storage.content.includes('rootdir'))
    throw badParameters({ storage: `storage '${id}' does not support container directories` });
  need(call, `/storage/${id}`, 'Datastore.AllocateSpace');
}

function restore(call: Call): string {
  const vmid = Number(call.params.vmid);
  const archive = call.params.ostemplate ?? '';
  needQuorum(call);
  const old = replaced(call, vmid);
  if (!may(call, `/vms/${vmid}`, 'VM.Allocate') && !(old && may(call, `/vms/${vmid}`, 'VM.Backup'))) throw forbidden();
  const keys = Object.keys(call.params).filter((key) => !notConfiguration.has(key));
  needConfigRights(call, keys, call.params.pool);
  checkArchive(call, archive);
  checkStorage(call);
  const guest: Guest = old ?? {
    ...{ vmid, kind: 'lxc', node: call.node.name, config: {}, running: false, snapshots: [], template: false },
  };
  guest.lock = 'create';
  call.state.guests.set(vmid, guest);
  const task = { node: call.node.name, type: 'vzrestore', id: String(vmid), caller: call.caller };
  return call.tasks.start(task, async (run) => {
    try {
      await unpack(call, guest, archive, run);
    } catch (error) {
      // Before the archive was found nothing of an old one was touched.
      if (old && Object.keys(guest.config).length > 0) guest.lock = undefined;
      else call.state.guests.delete(vmid);
      throw new Error(`unable to restore CT ${vmid} - ${(error as Error).message}`);
    }
    const { effects, world, caller } = call;
    if (call.params.pool !== undefined) call.state.pools.get(call.params.pool)?.vms.push(guest.vmid);
    effects.add({ kind: 'restore', id: `${vmid}`, node: guest.node, by: caller.full, at: world.clock.now() });
    if (on(call, 'start')) await startContainer(call, guest, run);
  });
}

/** The old disks and snapshots are deleted before the archive is unpacked: one that is damaged leaves nothing. */
async function unpack(call: Call, guest: Guest, archive: string, run: TaskRun): Promise<void> {
  const { world } = call;
  run.log(`recovering backed-up configuration from '${archive}'`);
  await run.pass(0.1, 'locked');
  const { backup, config: then } = openArchive(call, guest, archive);
  needBridges(call, then);
  const isPrivileged = guest.config.rootfs !== undefined && !Number(guest.config.unprivileged);
  if (then['unprivileged'] !== '1' && !isPrivileged && !may(call, '/', 'Sys.Modify'))
    throw new Error('Permission check failed (/, Sys.Modify)');
  const made: Volume[] = [];
  const volumes = disksOf(call, then).map((disk) => {
    const volume = allocate(call, guest.vmid, disk);
    made.push(volume);
    return [disk.key, [volume.volid, ...disk.options, `size=${disk.gib}G`].join(',')] as const;
  });
  const before = Object.values(guest.config).map((value) => String(value).split(',')[0] ?? '');
  for (const volid of before) if (volid.includes(':')) world.dropVolume(volid, guest.node);
  Object.assign(guest, { config: {}, snapshots: [], parent: undefined });
  try {
    run.log(`restoring '${archive}' now..`);
    const storage = call.state.storages.get(backup.storage);
    run.log(`extracting archive '${storage?.path ?? ''}/dump/${archive.split('/').at(-1)}'`);
    await run.pass(0.6, 'unpacking');
  } catch (error) {
    for (const { volid, node } of made) world.dropVolume(volid, node);
    throw error;
  }
  const [root] = made;
  if (root) root.used = Math.min(root.size, backup.used * 2.5);
  run.log(`Total bytes read: ${root?.used ?? 0} (${Math.round((root?.used ?? 0) / 1024 ** 2)}MiB, 237MiB/s)`);
  run.log('merging backed-up and given configuration..');
  guest.config = { ...merged(call, withoutRawLines(then, run)), ...Object.fromEntries(volumes) };
  call.disks.restore(backup, guest);
  guest.lock = undefined;
  await run.pass(0.2, 'complete');
}

/** Only root@pam gets them back, and a token never is that. The runtime's environment counts as a setting like others. */
function withoutRawLines({ lxc = '', ...settings }: Record<string, string>, run: TaskRun): Record<string, string> {
  const lines = lxc.split('\n').filter(Boolean);
  const kept = lines.filter((line) => line.startsWith('lxc.environment.runtime'));
  const skipped = lines.filter((line) => !kept.includes(line)).map((line) => line.replace(/(:|\s*=)\s*/, ': '));
  if (skipped.length > 0) {
    const rule = '-'.repeat(32);
    run.warn(['skipping custom lxc options, restore manually as root:', rule, ...skipped, rule].join('\n'));
  }
  return kept.length > 0 ? { ...settings, lxc: kept.join('\n') } : settings;
}

/** Those that were asked for; else as the backup has them, where folders of the node are for root alone. */
function disksOf(call: Call, then: Record<string, string>): readonly NewDisk[] {
  const isDisk = ([key]: readonly [string, string]) => /^(rootfs|mp\d+)$/.test(key);
  const given = Object.entries(call.params).filter(isDisk);
  if (given.length > 0) return given.map(([key, text]) => newDisk(call, key, text));
  return Object.entries(then)
    .filter(isDisk)
    .map(([key, value]) => {
      if (value.startsWith('/')) throw new Error(`restoring '${key}' to bind mount is only possible for root`);
      const options = value.split(',').slice(1);
      const size = sizeIn(options) / 1024 ** 3;
      return newDisk(call, key, [`${call.params.storage ?? 'local'}:${size}`, ...options].join(','));
    });
}

/**
 * What was given wins, but with `unique=1` over network cards, which are the old ones with other MACs. Without it, the
 * copy has that of the original unless told otherwise.
 */
function merged(call: Call, then: Record<string, string>): Guest['config'] {
  const not = /^(digest|lock|parent|template|unused\d+|rootfs|mp\d+)$/;
  const kept = Object.entries(then).filter(([key]) => !not.test(key));
  const given = Object.entries(call.params).filter(([key]) => !notConfiguration.has(key));
  const config = Object.fromEntries([...kept, ...given].map(([key, value]) => [key, configValue(key, value)]));
  if (!on(call, 'unique')) return config;
  const cards = kept.filter(([key]) => /^net\d+$/.test(key));
  for (const [key, value] of cards) config[key] = networkText(value.replace(/,?hwaddr=[^,]+/, ''));
  return config;
}

export const createRoutes: Route[] = [
  {
    method: 'POST',
    path: '/nodes/{node}/lxc',
    rules: createRules,
    run: (call) => (on(call, 'restore') ? restore(call) : create(call)),
  },
];
