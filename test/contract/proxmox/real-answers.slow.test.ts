import { afterEach, expect, test } from 'vitest';
import { type Client, container, startClient } from '../../support/fakes/simulator-client.ts';

/** What the API servers of PVE 9.2.11 and 8.4.21 answered to the same calls, where a guess would be wrong. */

let client: Client;
afterEach(() => client.close());

const LXC = '/nodes/ovh1/lxc';
const ends = async (answer: Promise<{ data: string }>) => client.ended((await answer).data);
const task = async (answer: Promise<{ data: string }>) => {
  const { data } = await answer;
  const exit = await client.ended(data);
  return { exit, log: client.simulator.tasks.find(data)?.log ?? [] };
};

/** The replication schedulers' full minute, and the end of what it began. */
async function minute(): Promise<void> {
  const { simulator } = client;
  simulator.replicationRound();
  const busy = () =>
    [...simulator.world.nodes.values()].some(({ replication }) =>
      [...replication.values()].some(({ runningSince }) => runningSince !== undefined),
    );
  while (busy()) await new Promise(setImmediate);
}

const job = (id: string, target = 'ovh3') =>
  client.call('POST', '/cluster/replication', { id, type: 'local', target, schedule: '*/5' });
const state = async (id: string) =>
  (await client.call('GET', '/nodes/ovh1/replication')).data.find((row: { id: string }) => row.id === id);

test('a run that hangs holds up the other jobs of its node, and a requested one is then due in 1970', async () => {
  client = await startClient({ asRecorded: true });
  for (const vmid of [130, 131]) {
    await ends(client.call('POST', LXC, container(vmid)));
    await job(`${vmid}-0`);
  }
  await minute();
  const { simulator } = client;
  const hanging = simulator.world.node('ovh1').replication.get('130-0')!;
  hanging.runningSince = Date.now();
  await client.call('POST', '/nodes/ovh1/replication/131-0/schedule_now');
  simulator.replicationRound();
  expect(await state('131-0')).toMatchObject({ last_try: 0, next_sync: 300 });
  expect(await state('131-0')).not.toHaveProperty('pid');

  hanging.runningSince = undefined;
  await minute();
  expect((await state('131-0')).last_try).toBeGreaterThan(0);
});

test('a destroyed container leaves its copy, and the next one of that number cannot be replicated there', async () => {
  client = await startClient({ asRecorded: true });
  await ends(client.call('POST', LXC, container(130)));
  await job('130-0');
  await minute();
  expect(await state('130-0')).toMatchObject({ fail_count: 0 });
  expect(await ends(client.call('DELETE', `${LXC}/130`, { purge: 1 }))).toBe('OK');
  await minute();
  expect(client.simulator.world.volumes.filter(({ vmid }) => vmid === 130)).toMatchObject([{ node: 'ovh3' }]);

  await ends(client.call('POST', LXC, container(130)));
  await job('130-0');
  await minute();
  expect(await state('130-0')).toMatchObject({
    fail_count: 1,
    last_sync: 0,
    error: expect.stringMatching(
      /^No common base snapshot on volume\(s\) local-zfs:subvol-130-disk-0\nPlease remove the problematic volume\(s\) from the replication target or delete and re-create the whole job 130-0$/,
    ),
  });
  const { data: log } = await client.call('GET', '/nodes/ovh1/replication/130-0/log', { limit: 0 });
  expect(log.at(-1).t).toMatch(/^Please remove the problematic volume/);

  await client.call('DELETE', '/cluster/replication/130-0');
  await minute();
  await job('130-0');
  await minute();
  expect(await state('130-0')).toMatchObject({ fail_count: 0 });
});

test('a job marked for removal stays while its target is off, and each try counts as a failure', async () => {
  client = await startClient({ asRecorded: true });
  client.simulator.unplug(client.simulator.world.state.jobs.get('117-0')!.target);
  await client.call('DELETE', '/cluster/replication/117-0');
  await minute();
  await minute();
  expect(await state('117-0')).toMatchObject({
    remove_job: 'full',
    fail_count: 2,
    error: expect.stringMatching(/pvesr prepare-local-job 117-0 --scan local-zfs .*exit code 255$/),
  });
});

test('unused disks and those that only a snapshot has are replicated, and spoil the job where they cannot be', async () => {
  client = await startClient({ asRecorded: true });
  await ends(
    client.call('POST', LXC, container(130, { mp0: 'local-zfs:1,mp=/data', mp1: 'local-zfs:1,mp=/x,replicate=0' })),
  );
  await client.call('PUT', `${LXC}/130/config`, { delete: 'mp0' });
  const guest = client.simulator.world.guest(130)!;
  expect(guest.config).toMatchObject({ unused0: 'local-zfs:subvol-130-disk-1' });
  await job('130-0');
  await minute();
  const copies = client.simulator.world.volumes.filter(({ vmid, node }) => vmid === 130 && node === 'ovh3');
  expect(copies.map(({ volid }) => volid)).toEqual(['local-zfs:subvol-130-disk-0', 'local-zfs:subvol-130-disk-1']);
  guest.config['unused1'] = 'local:130/vm-130-disk-9.raw';
  expect((await job('130-1', 'ovh2')).reason).toBe("missing replicate feature on volume 'local:130/vm-130-disk-9.raw'");
});

test('a rollback sends replication back to the snapshot that both sides have', async () => {
  client = await startClient({ asRecorded: true });
  await ends(client.call('POST', LXC, container(130)));
  await ends(client.call('POST', `${LXC}/130/snapshot`, { snapname: 'before' }));
  await job('130-0');
  await minute();
  await ends(client.call('POST', `${LXC}/130/snapshot/before/rollback`));
  await client.call('POST', '/nodes/ovh1/replication/130-0/schedule_now');
  await minute();
  const { data: log } = await client.call('GET', '/nodes/ovh1/replication/130-0/log', { limit: 0 });
  expect(log.map(({ t }: { t: string }) => t).join('\n')).toMatch(
    /incremental sync '.*' \(before => __replicate_130-0_/,
  );
});

test('what is not there is refused in the task of some calls, and at once by others', async () => {
  client = await startClient({ asRecorded: true });
  const missing = "Configuration file 'nodes/ovh1/lxc/999.conf' does not exist";
  expect(await ends(client.call('POST', `${LXC}/999/status/start`))).toBe(missing);
  expect(await ends(client.call('POST', `${LXC}/999/snapshot`, { snapname: 'v1' }))).toBe(missing);
  expect(await ends(client.call('DELETE', `${LXC}/999/snapshot/v1`))).toBe(missing);
  expect((await client.call('POST', `${LXC}/999/status/stop`)).reason).toBe('CT 999 not running');
  expect((await client.call('DELETE', `${LXC}/999`)).reason).toBe(missing);
  const machine = "unable to find configuration file for VM 999 on node 'ovh1'";
  expect(await ends(client.call('POST', '/nodes/ovh1/qemu/999/status/stop'))).toBe(machine);
  expect((await client.call('POST', '/nodes/ovh1/qemu/999/status/reboot')).reason).toBe(machine);
});

test('a taken number is said before anything else that is wrong', async () => {
  client = await startClient({ asRecorded: true });
  const wrong = { pool: 'none', 'ssh-public-keys': 'nonsense', rootfs: 'none:8' };
  expect((await client.call('POST', LXC, container(103, wrong))).reason).toMatch(/^CT 103 already exists on node/);
  expect((await client.call('POST', LXC, container(130, wrong))).reason).toBe('SSH public key validation error');
  expect(await client.call('POST', LXC, container(130, { pool: 'none' }))).toMatchObject({
    status: 403,
    reason: "Permission check failed (pool 'none' does not exist)",
  });
});

test('a backup says its mode first for a guest that is off, and stops a running one only for several disks', async () => {
  client = await startClient({ asRecorded: true });
  await ends(client.call('POST', LXC, container(130, { mp0: 'local-zfs:1,mp=/data,backup=1' })));
  const backUp = () =>
    task(client.call('POST', '/nodes/ovh1/vzdump', { vmid: 130, storage: 'backups', mode: 'snapshot' }));
  const off = await backUp();
  expect(off.exit).toBe('OK');
  expect(off.log.indexOf('INFO: backup mode: stop')).toBeLessThan(off.log.indexOf('INFO: CT Name: ct130'));
  await ends(client.call('POST', `${LXC}/130/status/start`));
  expect((await backUp()).log).toContain('INFO: suspend vm to make snapshot');
});

test('a backup to a storage that takes none ends without a line of any guest', async () => {
  client = await startClient({ asRecorded: true });
  const { exit, log } = await task(client.call('POST', '/nodes/ovh1/vzdump', { vmid: 117, storage: 'local-zfs' }));
  expect(exit).toMatch(/can't use storage 'local-zfs' for backups - wrong content type$/);
  expect(log).toEqual([`TASK ERROR: ${exit}`]);
});

test('notes of a backup with an unknown variable are refused at once', async () => {
  client = await startClient({ asRecorded: true });
  const answer = await client.call('POST', '/nodes/ovh1/vzdump', {
    vmid: 117,
    storage: 'backups',
    'notes-template': 'a {{foo}}',
  });
  expect(answer).toMatchObject({
    status: 400,
    errors: { 'notes-template': "found unknown: variable 'foo' at char 6\n" },
  });
});

test('destroying with purge takes the guest out of HA and of backup jobs, and says only the first', async () => {
  client = await startClient({ asRecorded: true });
  const { state: world } = client.simulator.world;
  const before = [...world.backupJobs.values()].flatMap(({ vmid }) => vmid.split(','));
  expect(before).toContain('103');
  client.simulator.world.guest(103)!.config['protection'] = 0;
  const { node } = client.simulator.world.guest(103)!;
  const { log } = await task(client.call('DELETE', `/nodes/${node}/lxc/103`, { purge: 1, force: 1 }));
  expect(log).toContain('NOTE: removed CT 103 from HA resource configuration.');
  expect([...world.backupJobs.values()].flatMap(({ vmid }) => vmid.split(','))).not.toContain('103');
});

test('which versions are installed can be read with Sys.Audit, and what apt would install with Sys.Modify only', async () => {
  client = await startClient({ asRecorded: true });
  client.simulator.world.node('ovh1').updates = ['pve-manager', 'curl'];
  const watch = { token: 'bascule@pve!watch' };
  expect((await client.call('GET', '/nodes/ovh1/apt/update', undefined, watch)).status).toBe(403);
  const { data } = await client.call('GET', '/nodes/ovh1/apt/versions', undefined, watch);
  const newer = data.filter((row: { OldVersion: string; Version: string }) => row.OldVersion !== row.Version);
  const { version } = (await client.call('GET', '/version')).data;
  expect(newer).toMatchObject([{ Package: 'pve-manager', OldVersion: version }]);
});

test('a container restored over itself from a damaged archive is gone, with its snapshots and its disk', async () => {
  client = await startClient({ asRecorded: true });
  await ends(client.call('POST', LXC, container(130)));
  await ends(client.call('POST', '/nodes/ovh1/vzdump', { vmid: 130, storage: 'backups', mode: 'snapshot' }));
  const ostemplate = client.simulator.world.volumes.find(
    ({ vmid, content }) => vmid === 130 && content === 'backup',
  )!.volid;
  const restore = (vmid: number, more = {}) =>
    client.call('POST', LXC, { vmid, ostemplate, restore: 1, storage: 'local-zfs', ...more });
  expect((await restore(130)).reason).toBe("CT 130 already exists on node 'ovh1'");
  expect(await ends(restore(131, { unique: 1 }))).toBe('OK');
  const [first, second] = [130, 131].map((vmid) => client.simulator.world.guest(vmid)!.config);
  expect(second).toMatchObject({ hostname: first!['hostname'], rootfs: expect.stringContaining('subvol-131-disk-0') });
  expect(second!['net0']).not.toBe(first!['net0']);

  client.simulator.onTask({ type: 'vzrestore' }, { stage: 'unpacking', fail: 'tar: Unexpected EOF in archive' });
  expect(await ends(restore(130, { force: 1 }))).toMatch(/^unable to restore CT 130 - tar/);
  expect(client.simulator.world.guest(130)).toBeUndefined();
  expect(client.simulator.world.volumes.filter(({ vmid }) => vmid === 130)).toMatchObject([{ content: 'backup' }]);
});

test('a container moves to its replica with the rest only, and its job turns round', async () => {
  client = await startClient({ asRecorded: true });
  const job = client.simulator.world.state.jobs.get('117-0')!;
  const { target } = job;
  const { exit, log } = await task(client.call('POST', `${LXC}/117/migrate`, { target, restart: 1 }));
  expect(exit).toBe('OK');
  expect(log.join('\n')).toMatch(/incremental sync 'local-zfs:subvol-117-disk-0'/);
  expect(client.simulator.world.guest(117)).toMatchObject({ node: target, running: true });
  expect(job).toMatchObject({ source: target, target: 'ovh1' });
  expect((await client.call('POST', `${LXC}/117/migrate`, { target, restart: 1 })).reason).toMatch(/does not exist$/);
});

test('HA says what is wrong with a guest that it does not take, and keeps its lists in order', async () => {
  client = await startClient({ asRecorded: true });
  const root = { token: 'root@pam!root' };
  const ask = async (method: string, path: string, params?: Record<string, string | number>) =>
    (await client.call(method, `/cluster/ha/${path}`, params, root)).reason;
  expect(await ask('POST', 'resources', { sid: 'ct:201' })).toBe(
    "resource 'ct:201' - guest with ID 201 is not a container",
  );
  expect(await ask('PUT', 'resources/ct:777', { state: 'started' })).toBe(
    "update resources config failed: no such resource 'ct:777'",
  );
  expect(await ask('POST', 'resources/ct:117/migrate', { node: 'ovh2' })).toBe("resource 'ct:117' is not HA managed");
  // Nobody looks whether the node exists.
  expect(await ask('POST', 'resources/ct:103/migrate', { node: 'ovh9' })).toBe('OK');
  const type = 'node-affinity';
  await ask('POST', 'resources', { sid: 'ct:117', state: 'started' });
  await ask('POST', 'rules', { rule: 'home', type, resources: 'ct:117', nodes: 'ovh4:2,ovh1:1' });
  expect(client.simulator.world.state.ha.rules.get('home')).toMatchObject({ nodes: 'ovh1:1,ovh4:2' });
});

test('8.4 puts a VM under HA as a container, if it is told so', async () => {
  client = await startClient({ pve: '8.4' });
  const answer = client.call('POST', '/cluster/ha/resources', { sid: 'ct:200' }, { token: 'root@pam!root' });
  expect(await answer).toMatchObject({ status: 200 });
});

test('a backup job keeps its last guest, and a retention that contradicts itself is refused', async () => {
  client = await startClient({ asRecorded: true });
  const root = { token: 'root@pam!root' };
  const job = (method: string, params?: Record<string, string>) =>
    client.call(method, '/cluster/backup/only', params, root);
  await client.call('POST', '/cluster/backup', { id: 'only', storage: 'backups', schedule: '21:00', vmid: 103 }, root);
  const last = { status: 500, message: '400 Parameter verification failed.\nvmid: property is missing\n' };
  expect(await job('PUT', { vmid: '' })).toMatchObject(last);
  expect(await job('PUT', { delete: 'vmid' })).toMatchObject(last);
  expect(await job('PUT', { 'prune-backups': 'keep-all=1,keep-daily=1' })).toMatchObject({
    status: 400,
    errors: { 'prune-backups': 'invalid format - keep-all cannot be set together with other options.\n' },
  });
  expect(await job('PUT', { 'prune-backups': 'keep-never=1' })).toMatchObject({ status: 400 });
  expect(client.simulator.world.state.backupJobs.get('only')).toMatchObject({ vmid: '103', pruneBackups: undefined });
  await job('DELETE');
  expect((await job('DELETE')).message).toBe("400 Parameter verification failed.\nid: No such job 'only'\n");
});

test('a backup of a VM that is gone is refused at once, and leaves no VM behind', async () => {
  client = await startClient({ asRecorded: true });
  const archive = 'backups:backup/vzdump-qemu-200-2026_12_01-02_00_00.vma.zst';
  const answer = await client.call('POST', '/nodes/ovh1/qemu', { vmid: 230, archive, storage: 'local-zfs' });
  expect(answer).toMatchObject({ status: 500, reason: `volume '${archive}' does not exist` });
  expect(client.simulator.world.guest(230)).toBeUndefined();
});

test('an option that no container has cannot be deleted either', async () => {
  client = await startClient({ asRecorded: true });
  expect(await client.call('PUT', `${LXC}/117/config`, { delete: 'nonsense' })).toMatchObject({
    status: 400,
    errors: { delete: "unknown option 'nonsense'" },
  });
});
