import { expect, test } from 'vitest';
import { generateCloudInitDrive } from '../../../adapters/simulator/cluster/cloud-init-drive.ts';
import { DEFAULT_PVE, type SimulatedPveVersion } from '../../../adapters/simulator/index.ts';
import { DEMO_SITES } from '../../../src/cli/demo-sites.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** The VMs 101 and 102 and the container 104 run on pve2, and are replicated to pve1. */
async function openSite({ ssh = true, pve = DEFAULT_PVE as SimulatedPveVersion } = {}) {
  const site = DEMO_SITES['two-nodes'];
  const world = await openTestWorld({
    ssh,
    automations: [],
    simulator: { ...site.simulate(pve), pve, speed: 0 },
    cluster: { ...site.cluster, alerts: [{ slack: OPS }] },
  });
  const { simulator, alice, nina } = world;
  for (const ugid of ['bascule@pve', 'bascule@pve!operate']) simulator.grant(ugid, '/vms', 'BasculeRollback');
  const cluster = simulator.world;
  const now = () => Math.floor(cluster.clock.now() / 1000);

  async function passes(...steps: number[]) {
    for (const seconds of steps) {
      for (const clock of [world.tasks, world.clock]) clock.passes(seconds * 1000);
      simulator.replicationRound();
      cluster.reports.catchUp();
      await world.bot.poller.poll('off');
      await world.bot.incidents.tick();
    }
  }

  async function approve(words: string) {
    await nina.clicks('Approve', words);
    // The scheduler also acts between two reads of the bot.
    using _scheduler = setInterval(() => simulator.replicationRound(), 50);
    const stateLater = () => passes(6).then(async () => (await world.request()).state);
    await expect.poll(stateLater, { timeout: 40_000, interval: 150 }).not.toMatch(/waiting|approved|running/);
    await world.settled();
    expect(await world.request()).toMatchObject({ state: 'done' });
  }

  function addVolume(vmid: number, name: string, node: string) {
    const volid = `local-zfs:vm-${vmid}-${name}`;
    cluster.dropVolume(volid, node);
    const facts = { storage: 'local-zfs', content: 'images', format: 'raw', size: 4 << 20, used: 0 } as const;
    cluster.volumes.push({ volid, node, vmid, ctime: now(), made: 'by hand', ...facts });
    return volid;
  }

  function snapshot(vmid: number, name: string, { vmstate = false } = {}) {
    const guest = world.guest(vmid)!;
    const config = { ...guest.config, ...(vmstate && { vmstate: addVolume(vmid, `state-${name}`, 'pve2') }) };
    guest.snapshots.push({ name, description: '', snaptime: now(), config, vmstate });
  }

  function giveCloudInit(vmid: number) {
    world.guest(vmid)!.config['ide2'] = `${addVolume(vmid, 'cloudinit', 'pve2')},media=cdrom`;
  }

  /** pve2 loses its power, and root starts the guests from their replicas. */
  async function failOver(vmids: number[], { disable = true } = {}) {
    await simulator.unplug('pve2');
    await passes(60, 60);
    cluster.expect(1);
    await passes(60);
    for (const guest of vmids.map((vmid) => world.guest(vmid)!)) {
      cluster.state.jobs.get(`${guest.vmid}-0`)!.disable = disable;
      cluster.reassign(guest, 'pve1');
      generateCloudInitDrive(cluster, guest);
      Object.assign(guest, { running: true, startedAt: cluster.clock.now() });
    }
    await passes(60, 60);
  }

  const pve2Returns = () => simulator.plug('pve2').then(() => passes(60, 60, 60));
  const answers = (line: string, ...words: string[]) => alice.says(line).then(() => alice.reads(...words));
  const snapshotsOf = (vmid: number) => world.guest(vmid)!.snapshots.map(({ name }) => name);
  await passes(60, 900);
  return {
    world,
    cluster,
    now,
    passes,
    approve,
    addVolume,
    snapshot,
    giveCloudInit,
    failOver,
    pve2Returns,
    answers,
    snapshotsOf,
  };
}

test('snapshots that were never replicated are named and kept, until node return removes them and the old drive', async () => {
  const { world, answers, snapshot, ...site } = await openSite();
  site.giveCloudInit(101);
  snapshot(101, 'sent');
  await site.passes(900, 5);
  snapshot(101, 'late', { vmstate: true });
  for (const vmid of [102, 104]) snapshot(vmid, 'late');
  await site.failOver([101, 102, 104]);

  await answers('snapshot list 101', '1 UNUSABLE', 'in the config, but not on the disks', 'only to sent');
  await answers('snapshot rollback 104 late', 'was not rolled back', 'not on the disks of pve1 (rootfs)');
  await answers('snapshot delete 102 late', 'pve2 may still have it', 'node return pve2');
  await site.pve2Returns();
  await answers('replication renew 101-0', 'saved memory', 'would delete the copy on pve2, and then fail');

  const before = world.simulator.requests.length;
  await answers('node return pve2 except:102', 'never replicated: late', 'pvesm free local-zfs:vm-101-state-late');
  const lists = world.simulator.requests.slice(before).filter(({ path }) => path.endsWith('local-zfs/content'));
  expect(lists.map(({ path }) => /pve\d/.exec(path)?.[0]).sort()).toEqual(['pve1', 'pve2']);
  await site.approve('pve2 to normal');
  expect([101, 102, 104].map((vmid) => world.guest(vmid)?.node)).toEqual(['pve2', 'pve1', 'pve2']);
  expect([101, 102, 104].map(site.snapshotsOf)).toEqual([['sent'], ['late'], []]);
});

test('without SSH, a job that fails on missing memory is mended, the card has the line for the drive, and no deletion locks', async () => {
  const { world, answers, snapshot, ...site } = await openSite({ ssh: false });
  site.giveCloudInit(101);
  await site.passes(5);
  snapshot(101, 'plain');
  snapshot(101, 'late', { vmstate: true });
  await site.failOver([101], { disable: false });
  await site.pve2Returns();

  await answers('node return pve2', 'Deletes the lost changes of 101', 'pvesm free local-zfs:vm-101-cloudinit');
  await world.alice.reads('Approval needed', 'its snapshots could NOT be checked');
  await site.approve('pve2 to normal');
  await world.alice.reads('only PARTLY');
  for (const vmid of [102, 104]) world.guest(vmid)!.running = true;
  await site.passes(60, 120, 120);
  await world.alice.reads('not all its guests are back', 'Still on another node: 101');
  site.cluster.dropVolume('local-zfs:vm-101-cloudinit', 'pve2');
  await world.alice.says('node return pve2');
  await site.approve('return pve2 to normal');
  await world.alice.says('snapshot delete 101 plain');
  await site.approve('snapshot plain');
  expect(world.guest(101)).toMatchObject({ node: 'pve2', snapshots: [], lock: undefined });
});

test('a VM shows the snapshots of sanoid, and renew, remove and migrate deal with leftovers on the target', async () => {
  const { world, answers, ...site } = await openSite();
  site.snapshot(102, 'before');
  world.guest(102)!.onDisk = [{ name: 'autosnap_hourly', at: site.now() + 1 }];
  await answers('snapshot rollback 102 before', 'autosnap_hourly on scsi0', 'zfs destroy');

  const [foreign] = world.simulator.disks.on('pve1', 101);
  Object.assign(foreign!.volume, { made: 'by an earlier guest', sent: undefined });
  foreign!.drop(() => true);
  await world.alice.says('replication renew 101-0');
  await site.approve('101-0');
  await world.alice.reads('still BLOCKED', 'pvesm free local-zfs:vm-101-disk-0');

  site.giveCloudInit(102);
  site.addVolume(102, 'cloudinit', 'pve1');
  const program = world.simulator.nodeProgram('pve1');
  const { config } = program;
  program.config = { ...config!, verbs: program.known.filter((verb) => verb !== 'vm.cloudinit.remove') };
  await answers('vm migrate 102 pve1', 'was not moved', 'pvesm free local-zfs:vm-102-cloudinit');
  program.config = config;
  await answers('vm migrate 102 pve1', 'its old drive on pve1 is deleted first');
  await site.approve('VM 102');
  await world.alice.reads('Moved: 102 office runs on pve1');

  site.addVolume(102, 'disk-7', 'pve2');
  await world.alice.says('replication remove 102-0');
  await site.approve('102-0');
  await world.alice.reads('Deleted on pve2: local-zfs:vm-102-disk-0', 'Still on pve2: local-zfs:vm-102-disk-7');
});

test('Proxmox VE 8 renames the drive, so there the move is only warned of', async () => {
  const site = await openSite({ ssh: false, pve: '8.4' });
  site.giveCloudInit(102);
  site.addVolume(102, 'cloudinit', 'pve1');
  await site.answers('vm migrate 102 pve1', 'Approval needed', 'may fail or rename the drive');
});

test('an old cloud-init drive stops neither an update nor a drain, which deletes it', async () => {
  const { world, answers, ...site } = await openSite();
  site.giveCloudInit(101);
  await site.failOver([101], { disable: false });
  await site.pve2Returns();
  await site.passes(900, 5);
  await answers('node update pve1', 'Approve');
  expect((await world.request()).plan.steps.map(({ name }) => name).join()).toMatch(/cloud-init-101-pve2.*move-101/);
  await world.alice.cancels();
  await answers('node drain pve1 down:yes', 'drain node pve1');
  await site.approve('drain node pve1');
  expect(world.guest(101)).toMatchObject({ node: 'pve2', running: true });
}, 120_000);
