import { keepFrom, pruned } from '../../../src/core/pve/retention.ts';
import type { Guest, Storage, Volume } from '../cluster/state.ts';
import type { TaskRun } from '../cluster/tasks.ts';
import type { Task } from '../cluster/types.ts';
import { guestName, type World } from '../cluster/world.ts';
import { localTime } from '../cluster/zone.ts';
import { type BackupEnd, type BackupRow, vzdumpNotice } from '../notifications/vzdump.ts';
import { badParameters, type Call, label, need, type Route } from './call.ts';
import { configText } from './file-restore.ts';
import { splitList } from './formats.ts';
import { canSnapshot } from './snapshot-work.ts';
import { flag, format, integer, node, oneOf, optional, text } from './verify.ts';

/** POST /nodes/N/vzdump and what its task does and says (PVE 9.2). One at a time on a node; the others wait. */

function vzdump(call: Call): string {
  const { vmid } = call.params;
  checkNotes(call.params['notes-template']);
  if (vmid === undefined) throw badParameters({ vmid: 'property is missing' });
  const listed = splitList(vmid)
    .map(Number)
    .sort((a, b) => a - b);
  for (const each of listed) need(call, `/vms/${each}`, 'VM.Backup');
  return startBackup(call, listed);
}

/** Guests of the list on other nodes are skipped; with none left nothing is done and the answer is `OK`. */
export function startBackup(call: Call, listed: readonly number[], jobId?: string): string {
  const elsewhere = listed.filter((each) => (call.state.guests.get(each)?.node ?? call.node.name) !== call.node.name);
  const here = listed.filter((each) => !elsewhere.includes(each));
  if (here.length === 0) return 'OK';
  return call.tasks.start(
    { node: call.node.name, type: 'vzdump', id: here.length === 1 ? String(here[0]) : '', caller: call.caller },
    async (run) => {
      const named = call.params.all === '1' ? '' : `${here.join(' ')} `;
      const command = `vzdump ${named}${optionsText(call.params)}`;
      // A storage that cannot be used ends the task before its first line.
      let target: Storage | undefined;
      let complaint: string | undefined;
      try {
        target = storageFor(call, call.params.storage ?? 'local');
        await globalLock(call, run);
        run.log(`INFO: starting new backup job: ${command}`);
        if (elsewhere.length > 0) run.log(`INFO: skip external VMs: ${elsewhere.join(', ')}`);
      } catch (error) {
        complaint = (error as Error).message;
      }
      const began = call.world.clock.now();
      const rows = here.map((each): BackupRow => ({ vmid: each, status: 'todo', seconds: 0, bytes: 0, log: [] }));
      // Sent by the task itself, just before it ends.
      const notify = (error?: string) =>
        tell(call, { rows, command, seconds: secondsSince(call, began), jobId, error });
      try {
        if (!target || complaint !== undefined) throw new Error(complaint);
        for (const row of rows) await backUp(call, row, target, run);
      } catch (error) {
        const { message } = error as Error;
        notify(message === 'received interrupt' ? 'interrupted by signal' : message);
        throw error;
      }
      const failed = rows.some(({ status }) => status === 'err');
      run.log(`INFO: Backup job finished ${failed ? 'with errors' : 'successfully'}`);
      notify();
      if (failed) throw new Error('job errors');
    },
  );
}

/** With `legacy-sendmail` vzdump mails by itself, and no webhook hears of it (PVE 9.2). */
function tell({ world, node, params }: Call, end: Omit<BackupEnd, 'node'>): void {
  if (params['notification-mode'] === 'legacy-sendmail') return;
  for (const listener of world.onNotice) listener(vzdumpNotice({ ...end, node: node.name }));
}

const secondsSince = ({ world }: Call, began: number) => Math.floor((world.clock.now() - began) / 1000);

const optionsText = ({ vmid: _vmid, ...options }: Record<string, string>): string =>
  Object.entries(options)
    .map(([key, value]) => `--${key} ${/^[\w./:=-]+$/.test(value) ? value : `'${value}'`}`)
    .join(' ');

/** Older ones of this node come first (/var/run/vzdump.lock). */
async function globalLock(call: Call, run: TaskRun): Promise<void> {
  const mine = call.tasks.find(run.upid) as Task;
  const older = (task: Task) => task !== mine && task.type === 'vzdump' && task.status === 'running';
  const ahead = call.tasks.of(call.node.name).filter(older);
  if (ahead.length === 0) return;
  run.log('INFO: trying to get global lock - waiting...');
  while (ahead.some((task) => task.status === 'running')) await run.pass(0.2, 'waiting');
  run.log('INFO: got global lock');
}

/** Without it no guest is even tried. */
function storageFor(call: Call, id: string): Storage {
  const storage = call.state.storages.get(id);
  if (!storage)
    throw new Error(
      `could not activate storage '${id}': storage '${id}' does not exist could not get storage information for '${id}': storage '${id}' does not exist`,
    );
  if (!storage.content.includes('backup'))
    throw new Error(
      `could not get storage information for '${id}': can't use storage '${id}' for backups - wrong content type`,
    );
  if (storage.offline) throw new Error(`could not activate storage '${id}': storage '${id}' is not online`);
  return storage;
}

const two = (value: number) => String(value).padStart(2, '0');
const clockText = (seconds: number) =>
  `${two(Math.floor(seconds / 3600))}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;

/** One that may delete none is refused where the storage has as many as it is to keep (PVE 9.2, source). */
function mustHaveRoom({ params, world }: Call, { vmid }: Guest, { id, keep = '' }: Storage): void {
  const limit = [...keep.matchAll(/=(\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0);
  if (limit === 0 || keep.includes('keep-all') || params.remove !== '0') return;
  const own = world.volumes.filter((volume) => volume.content === 'backup' && volume.vmid === vmid);
  if (own.filter((volume) => volume.storage === id && !volume.protected).length < limit) return;
  throw new Error(
    `There is a max backup limit of ${limit} enforced by the target storage or the vzdump parameters. Either increase the limit or delete old backups.`,
  );
}

const defaults = ({ params, state }: Call) => {
  const { storage = 'local' } = params;
  return { storage, 'prune-backups': state.storages.get(storage)?.keep ?? 'keep-all=1' };
};

/** Killed, it never comes back and leaves the lock. */
async function backUp(call: Call, row: BackupRow, storage: Storage, task: TaskRun): Promise<void> {
  const { vmid } = row;
  const began = call.world.clock.now();
  const guest = call.state.guests.get(vmid);
  const kind = guest?.kind ?? 'lxc';
  const log = (line: string) => {
    task.log(line);
    // The times are the task's, not of the guest's own log.
    if (!/^INFO: (Backup started|Backup finished|Failed) at/.test(line))
      row.log.push(`${vmid}: ${localTime(call.world)} ${line}`);
  };
  const run: TaskRun = { ...task, log };
  let locked = false;
  try {
    if (!guest) throw new Error(`unable to find VM '${vmid}'`);
    mustHaveRoom(call, guest, storage);
    run.log(`INFO: Starting Backup of VM ${vmid} (${kind})`);
    run.log(`INFO: Backup started at ${localTime(call.world, began)}`);
    run.log(`INFO: status = ${guest.running ? 'running' : 'stopped'}`);
    if (guest.lock !== undefined) throw new Error(`${label(kind)} is locked (${guest.lock})`);
    guest.lock = 'backup';
    locked = true;
    row.name = guestName(guest);
    const made = await write(call, guest, storage, run, began);
    guest.lock = undefined;
    Object.assign(row, made, { status: 'ok', seconds: secondsSince(call, began) });
    run.log(`INFO: Finished Backup of VM ${vmid} (${clockText(row.seconds)})`);
    run.log(`INFO: Backup finished at ${localTime(call.world)}`);
    const by = call.caller.full;
    call.effects.add({
      kind: 'backup',
      id: `${vmid}`,
      node: guest.node,
      by,
      at: call.world.clock.now(),
      upid: run.upid,
    });
  } catch (error) {
    row.status = 'err';
    if (guest && locked) guest.lock = undefined;
    const { message } = error as Error;
    run.log(`ERROR: Backup of VM ${vmid} failed - ${message}`);
    run.log(`INFO: Failed at ${localTime(call.world)}`);
    if (message === 'received interrupt') {
      run.log('ERROR: Backup job failed - interrupted by signal');
      throw error;
    }
  }
}

/** What a notification says of it. */
async function write(
  call: Call,
  guest: Guest,
  storage: Storage,
  run: TaskRun,
  asked: number,
): Promise<{ readonly bytes: number; readonly file: string }> {
  const { vmid, kind } = guest;
  const began = ownSecond(call.world, guest, asked);
  const mode = announce(call, guest, run);
  if (mode === 'snapshot' && kind === 'lxc') freeze(guest, run);
  const { volid, format: shape, place, file } = archive(call.world, storage, guest, began, call.params.compress);
  run.log(`INFO: creating ${place}`);
  await run.pass(0.6, 'writing');
  const bytes = call.world.volumes
    .filter((volume) => volume.vmid === vmid && volume.node === guest.node && volume.content !== 'backup')
    .reduce((total, volume) => total + volume.used, 0);
  const size = Math.max(1, Math.round(bytes * (call.params.compress === '0' ? 1 : 0.4)));
  if (storage.offline) throw new Error(`unable to open '${place}' at storage '${storage.id}' - Input/output error`);
  if (storage.total - call.world.used(guest.node, storage) < size) {
    run.log('INFO: zstd: error 70 : Write error : cannot write block : No space left on device');
    throw new Error(`command 'set -o pipefail && tar cpf - ... | zstd' failed: exit code 70`);
  }
  run.log(`INFO: Total bytes written: ${bytes} (${sizeText(bytes)})`);
  run.log(`INFO: archive file size: ${sizeText(size)}`);
  const notes = notesOf(call, guest);
  if (notes !== undefined) run.log('INFO: adding notes to backup');
  if (call.params.protected === '1') run.log('INFO: marking backup as protected');
  const backup: Volume = {
    volid,
    storage: storage.id,
    ...(storage.shared ? {} : { node: guest.node }),
    vmid,
    content: 'backup',
    format: shape,
    size,
    used: size,
    ctime: Math.floor(began / 1000),
    config: configText(guest),
    ...(notes === undefined ? {} : { notes }),
    ...(call.params.protected === '1' ? { protected: true } : {}),
  };
  call.world.volumes.push(backup);
  call.disks.backUp(guest, backup);
  prune(call, guest, storage, run);
  // Listed with its notes a little before the lock is gone and the task ends (PVE 8.4).
  await run.pass(0.4, 'written');
  if (mode === 'snapshot' && kind === 'lxc') run.log(`INFO: cleanup temporary 'vzdump' snapshot`);
  return { bytes: size, file };
}

const online = 'INFO: guest is online again after <1 seconds';

/** Says how it is backed up, and what; for a snapshot it has looked at the disks before, and says that first. */
function announce(call: Call, guest: Guest, run: TaskRun): string {
  const wanted = call.params.mode ?? 'snapshot';
  const contents = () => {
    run.log(`INFO: ${label(guest.kind)} Name: ${guestName(guest)}`);
    for (const [key, value] of Object.entries(guest.config).sort(([a], [b]) => order(a) - order(b)))
      mount(key, String(value), run);
  };
  if (guest.running && wanted === 'snapshot') contents();
  const mode = !guest.running ? 'stop' : wanted === 'snapshot' ? backupMode(call, guest, run) : wanted;
  run.log(`INFO: backup mode: ${mode}`);
  run.log('INFO: ionice priority: 7');
  if (mode !== 'snapshot') contents();
  if (guest.running && mode === 'stop') run.log('INFO: stopping virtual guest');
  if (mode === 'suspend') for (const line of ['suspending guest', 'resuming guest']) run.log(`INFO: ${line}`);
  if (mode === 'suspend') run.log(online);
  return mode;
}

const order = (key: string): number => Number(/^mp(\d+)$/.exec(key)?.[1] ?? -1);

/** It stands still for a moment only when several disks must be of the same time. */
function freeze(guest: Guest, run: TaskRun): void {
  const disks = Object.entries(guest.config).filter(
    ([key, value]) => key === 'rootfs' || (/^mp\d+$/.test(key) && /(?:^|,)backup=1/.test(String(value))),
  );
  if (disks.length > 1) run.log('INFO: suspend vm to make snapshot');
  run.log(`INFO: create storage snapshot 'vzdump'`);
  if (disks.length > 1) {
    run.log('INFO: resume vm');
    run.log(online);
  }
}

/** After each backup, as the job or the storage says. */
function prune(call: Call, { vmid, node, kind }: Guest, { id, shared, keep: ofStorage }: Storage, run: TaskRun): void {
  const wanted = call.params['prune-backups'] ?? ofStorage;
  const keep = keepFrom(wanted);
  if (keep === undefined || keep === 'all' || call.params.remove === '0') return;
  run.log(`INFO: prune older backups with retention: ${wanted}`);
  const own = call.world
    .volumesOn(node, id)
    .filter((volume) => volume.vmid === vmid && volume.content === 'backup')
    .filter(({ volid }) => /-lxc-|backup\/ct\//.test(volid) === (kind === 'lxc'))
    .map(({ volid, ctime, protected: isProtected = false }) => ({ volid, at: ctime, protected: isProtected }));
  const old = pruned(own, keep, call.world.zone);
  for (const { volid } of old) {
    run.log(`INFO: removing backup '${volid}'`);
    call.world.dropVolume(volid, shared ? undefined : node);
  }
  run.log(`INFO: pruned ${old.length} backup(s)${old.length > 0 ? ' not covered by keep-retention policy' : ''}`);
}

function mount(key: string, value: string, run: TaskRun): void {
  const [, name] = /^(rootfs|mp\d+)$/.exec(key) ?? [];
  if (!name) return;
  const path = name === 'rootfs' ? '/' : (/(?:^|,)mp=([^,]+)/.exec(value)?.[1] ?? '?');
  if (value.startsWith('/')) run.log(`INFO: excluding bind mount point ${name} ('${path}') from backup (not a volume)`);
  else if (name === 'rootfs' || /(?:^|,)backup=1/.test(value))
    run.log(`INFO: including mount point ${name} ('${path}') in backup`);
  else run.log(`INFO: excluding volume mount point ${name} ('${path}') from backup (disabled)`);
}

function backupMode(call: Call, guest: Guest, run: TaskRun): string {
  if (guest.kind === 'qemu' || canSnapshot(call, guest, true)) return 'snapshot';
  run.log('INFO: mode failure - some volumes do not support snapshots');
  run.log(`INFO: trying 'suspend' mode instead`);
  return 'suspend';
}

/** Backups are called after their second. Real ones take longer than one, so two of a guest never share it. */
function ownSecond({ volumes }: World, { vmid }: Guest, began: number): number {
  const taken = volumes
    .filter((volume) => volume.vmid === vmid && volume.content === 'backup')
    .map(({ ctime }) => ctime);
  let second = Math.floor(began / 1000);
  while (taken.includes(second)) second++;
  return second * 1000;
}

/** A backup server counts in UTC, a file is called after the node's own time. */
function archive(world: World, storage: Storage, { vmid, kind }: Guest, began: number, compress = '0') {
  if (storage.type === 'pbs') {
    const group = `${kind === 'lxc' ? 'ct' : 'vm'}/${vmid}/${new Date(began).toISOString().slice(0, 19)}Z`;
    const shape = kind === 'lxc' ? 'pbs-ct' : 'pbs-vm';
    const place = `Proxmox Backup Server archive '${group}'`;
    return { volid: `${storage.id}:backup/${group}`, format: shape, place, file: group };
  }
  const suffix = { zstd: '.zst', gzip: '.gz', '1': '.lzo', lzo: '.lzo' }[compress] ?? '';
  const shape = `${kind === 'lxc' ? 'tar' : 'vma'}${suffix}`;
  const time = localTime(world, began).replaceAll(/[-:]/g, '_').replace(' ', '-');
  const name = `vzdump-${kind}-${vmid}-${time}.${shape}`;
  const file = `${storage.path ?? `/mnt/pve/${storage.id}`}/dump/${name}`;
  return { volid: `${storage.id}:backup/${name}`, format: shape, place: `vzdump archive '${file}'`, file };
}

/** KB and MB without digits, GB and TB with two, in powers of 1024. */
function sizeText(bytes: number): string {
  if (bytes < 1024 ** 2) return `${Math.round(bytes / 1024)}KB`;
  if (bytes < 1024 ** 3) return `${Math.round(bytes / 1024 ** 2)}MB`;
  if (bytes < 1024 ** 4) return `${(bytes / 1024 ** 3).toFixed(2)}GB`;
  return `${(bytes / 1024 ** 4).toFixed(2)}TB`;
}

/** Checked before the task. */
function checkNotes(template = ''): void {
  const complain = (text: string) => badParameters({ 'notes-template': `${text}\n` });
  if (template.includes('\n')) throw complain('contains a line feed');
  const escapes = [...template.matchAll(/\\(.)/gs)].filter(([, char]) => char !== 'n' && char !== '\\');
  const unknown = [...template.matchAll(/\{\{([^\s{}]+)\}\}/g)].filter(
    ([, name = '']) => !['cluster', 'guestname', 'node', 'vmid'].includes(name),
  );
  const found = [
    ...escapes.map(({ 1: char, index }) => `escape sequence '\\${char}' at char ${index}`),
    ...unknown.map(({ 1: name, index }) => `variable '${name}' at char ${index + 4}`),
  ];
  if (found.length > 0) throw complain(`found unknown: ${found.join(', ')}`);
}

function notesOf(call: Call, guest: Guest): string | undefined {
  const known: Record<string, string> = {
    guestname: guestName(guest),
    node: guest.node,
    vmid: String(guest.vmid),
    cluster: call.world.cluster ?? 'standalone node',
  };
  return call.params['notes-template']?.replaceAll(/\{\{(\w+)\}\}/g, (whole, name: string) => known[name] ?? whole);
}

export const vzdumpRoutes: Route[] = [
  {
    method: 'GET',
    path: '/nodes/{node}/vzdump/defaults',
    run: defaults,
    rules: { node, storage: optional(format('pve-storage-id')) },
  },
  {
    method: 'POST',
    path: '/nodes/{node}/vzdump',
    run: vzdump,
    may: (call) => {
      const id = call.params.storage;
      if (id !== undefined) need(call, `/storage/${id}`, 'Datastore.AllocateSpace');
    },
    rules: {
      node: optional(node),
      vmid: optional(format('pve-vmid-list')),
      storage: optional(format('pve-storage-id')),
      mode: optional(oneOf('snapshot', 'suspend', 'stop')),
      compress: optional(oneOf('0', '1', 'gzip', 'lzo', 'zstd')),
      remove: flag,
      protected: flag,
      quiet: flag,
      bwlimit: optional(integer(0)),
      'notes-template': optional(text({ maxLength: 1024 })),
      'notification-mode': optional(oneOf('auto', 'legacy-sendmail', 'notification-system')),
    },
  },
];
