import { expect, onTestFinished, test } from 'vitest';
import { Sender, type SenderSpec } from '../../../../../adapters/simulator/fleet/sender.ts';
import { openShells } from '../../../../../adapters/simulator/shell/index.ts';
import { sentVolumesOf } from '../../../../../adapters/simulator/systems/sent-snapshots.ts';
import { labels } from '../../../../support/fakes/somebody.ts';
import { HOST, openSpareWorld, type SpareWorld } from '../../../../support/fakes/spare-world.ts';

const RECOVER = 'recover virt1 cluster:spare seen:"its power supply is dead"';
const ALL = [100, 101, 102];

interface Copies extends Partial<SenderSpec> {
  readonly standbys?: readonly number[];
  readonly hasBackups?: boolean;
  readonly isSeen?: boolean;
}

/** The last copies hold the note "morning", which no backup does. */
async function siteWith({ hasBackups = true, isSeen = true, into = 'local-zfs', standbys = [], vmids = ALL }: Copies) {
  let sender!: Sender;
  const world = await openSpareWorld({
    ...(isSeen && { copyHosts: { prod: 'spare' } }),
    sites: hasBackups ? {} : { prod: { ...HOST, job: false } },
    before({ prod, spare }) {
      sender = new Sender(prod, spare, { vmids, into });
      sender.run();
      for (const vmid of standbys) sender.addStandby(vmid);
    },
  });
  world.writeNote('prod', 101, 'last minutes');
  return { world, sender };
}

const alertsOf = async (world: SpareWorld, kind: string) =>
  (await world.store.incidents({ states: ['open'] })).filter((alert) => alert.kind === kind);
const channelOf = ({ slack }: SpareWorld) => slack.world.messages.map((one) => slack.visibleText(one)).join('\n');

test('one request starts the standbys and restores the rest, once the requester has confirmed that the sender is stopped', async () => {
  const { world, sender } = await siteWith({ vmids: [101, 102], standbys: [101, 102] });
  expect((await world.types('system show copies cluster:prod')).text).toMatch(/101 wiki.*OK.*copy on virt2/);
  expect((await world.types('recovery plan cluster:prod')).text).toMatch(
    /start from their standbys.*101 wiki, 102 frontal/,
  );
  await world.dies('prod');
  expect(channelOf(world)).not.toContain('no backup job');
  expect(channelOf(world)).toContain('ZFS copies or backups');

  const plan = await world.types(RECOVER);
  expect(plan.text).toMatch(/From a backup .*: 100 dns\nFrom standbys .*: 101 wiki, 102 frontal/);
  expect(plan.buttons).toContain('Restore the backups instead…');
  await world.person('nina').clicks('Approve', plan.message);
  await expect.poll(async () => (await world.store.request(plan.request!.id))?.votes).toHaveLength(1);
  await world.passes(1);
  expect(await world.store.request(plan.request!.id)).toMatchObject({ state: 'waiting' });

  const shells = await openShells(world.spare);
  onTestFinished(() => shells.close());
  const blocks = plan.request!.plan.members!.flatMap(({ observations }) =>
    observations.filter(({ isShell }) => isShell),
  );
  await shells.type('virt2', blocks[0]!.value);
  const result = await world.carriesOut(plan);
  expect(result.text).toMatch(
    /These run on virt2: 100 dns, 101 wiki, 102 frontal[\s\S]*switch off the job[\s\S]*syncoid/,
  );
  expect([world.readNote('spare', 100), world.readNote('spare', 101)]).toEqual(['night', 'morning']);

  world.writeNote('spare', 101, 'on the spare');
  await world.passes(3);
  await world.boots('prod', 4);
  sender.run();
  expect(world.readNote('spare', 101)).toBe('on the spare');
  expect(channelOf(world)).toContain('Stale in prod: 100 dns, 101 wiki, 102 frontal');
  expect(await alertsOf(world, 'sender-may-return')).toHaveLength(1);

  expect((await world.types('shutdown 101 aside:yes cluster:prod')).text).toContain(
    'since one was copied from the other',
  );

  const [reminder] = await alertsOf(world, 'sender-may-return');
  await world.carriesOut(`alert silence id:${reminder!.id} reason:"the job is off"`);
  await world.passes(30, 5);
  expect(await alertsOf(world, 'sender-may-return')).toEqual([]);
});

test('the backups can be chosen instead, and no card then offers to delete the standby', async () => {
  const { world } = await siteWith({ vmids: [101], standbys: [101] });
  await world.dies('prod');
  const first = await world.types(RECOVER);
  expect(first.buttons).toContain('Restore the backups instead…');
  await world.person('alice').fills('Restore the backups instead…', { seen: 'still dead' });
  const waiting = () => world.store.requests({ states: ['waiting'] });
  await expect.poll(async () => (await waiting()).map(({ options }) => options['from'])).toEqual(['latest']);
  await expect.poll(() => channelOf(world)).toContain('has a newer ZFS copy');
  const [request] = await waiting();
  expect(request!.plan.members).toHaveLength(3);
  const message = world.slack.world.messages.findLast((one) => labels(one).includes('Approve'))!;
  const text = world.slack.visibleText(message);
  expect(text).toContain('101 wiki has a newer ZFS copy');
  expect(text).not.toMatch(/Only virt1|sender/);

  await world.carriesOut({ text, buttons: [], message, request });
  await world.passes(12);
  expect(world.readNote('spare', 101)).toBe('night');
  expect(channelOf(world)).toContain('The standby has newer data');
  expect(channelOf(world)).not.toMatch(/Delete old disks|pvesm free/);
  expect(await alertsOf(world, 'sender-may-return')).toEqual([]);

  const back = await world.types('recover vmid:101 target:virt2 cluster:spare');
  expect(back.text).toContain('its data until Tue 09:00');
  expect(back.buttons).toContain('Confirm: sender is stopped');
  await world.carriesOut(back);
  await world.passes(3);
  expect(world.readNote('spare', 101)).toBe('morning');
  expect(await alertsOf(world, 'sender-may-return')).toHaveLength(1);
});

test('on a spare whose copies are not seen, only a twin that no job can have sent is offered for deletion', async () => {
  const { world, sender } = await siteWith({ isSeen: false, vmids: [101], standbys: [101] });
  await world.restoresInProxmox('spare', 100, { start: false });
  // Somebody has tried the standby, and the job has written to it again since.
  await world.power('spare', 101, 'start');
  await world.power('spare', 101, 'stop');
  sender.run();
  await world.passes(2);
  await world.dies('prod');
  await world.carriesOut(RECOVER);
  await world.passes(12);

  const said = channelOf(world);
  expect(said).toMatch(/Perhaps the only copy.*subvol-101-disk-0/);
  expect(said).toContain('Delete old disks of 100');
  expect(said).not.toMatch(/Only virt1|Delete old disks of 101|pvesm free \S*-101-|101 wiki wrote/);
});

test('the kept disks of a stalled standby are dated by its last copy', async () => {
  const { world } = await siteWith({ vmids: [101], standbys: [101] });
  await world.passes(10, 5);
  world.prod.backups.addRunOfEachJob(Math.floor(world.now() / 1000));
  await world.passes(10, 5);
  await world.dies('prod');
  await world.carriesOut(RECOVER);
  await world.passes(12);

  expect(channelOf(world)).toMatch(/The standby has nothing newer[\s\S]*has its data of [^,]*09:00/);
  expect(channelOf(world)).not.toContain('101 wiki wrote');
});

test('a site without copies is asked nothing about them for a start or a recovery', async () => {
  const world = await openSpareWorld();
  const callsFor = async (simulator: SpareWorld['prod'], line: string) => {
    const before = simulator.requests.length;
    expect((await world.types(line)).request).toBeDefined();
    return simulator.requests.slice(before).map(({ path }) => path);
  };
  await world.power('prod', 100, 'shutdown');
  await world.passes(1);
  const start = await callsFor(world.prod, 'start 100 cluster:prod');
  await world.dies('prod');
  const recover = await callsFor(world.spare, RECOVER);
  // These plans took as many calls before the sender was looked for in present configs.
  expect(start.length).toBeLessThanOrEqual(21);
  expect(recover.length).toBeLessThanOrEqual(30);
});

test('a plain start of a standby has the danger, and its reminder ends when the guest has left those disks', async () => {
  const { world, sender } = await siteWith({ standbys: [101] });
  await world.carriesOut('shutdown 101 cluster:prod');
  sender.run();

  const plan = await world.types('start 101 cluster:spare');
  expect(plan.text).toMatch(/Stop the sender first[\s\S]*zfs hold/);
  expect(plan.buttons).toContain('Confirm: sender is stopped');
  await world.carriesOut(plan);
  await world.passes(3);
  expect(world.readNote('spare', 101)).toBe('last minutes');
  expect(await alertsOf(world, 'sender-may-return')).toHaveLength(1);
  expect(channelOf(world)).toContain('1 guest has no backup job: 101 wiki');

  await world.carriesOut('shutdown 101 aside:yes cluster:spare');
  await world.passes(5);
  expect(await alertsOf(world, 'sender-may-return')).toEqual([]);
});

test('a standby whose original was set aside still has a sender, and asks for that until it has run', async () => {
  const { world } = await siteWith({ standbys: [101] });
  await world.carriesOut('shutdown 101 aside:yes cluster:prod');
  await world.passes(30, 10);

  const plan = await world.types('start 101 cluster:spare');
  expect(plan.buttons).toContain('Confirm: sender is stopped');
  await world.carriesOut(plan);
  await world.passes(3);
  expect(await alertsOf(world, 'sender-may-return')).toHaveLength(1);

  await world.power('spare', 101, 'shutdown');
  await world.passes(1);
  expect((await world.types('start 101 cluster:spare')).buttons).toContain('Run it');
});

test('a run of the job just before the host dies is not denied, although the host never showed its snapshot', async () => {
  const { world, sender } = await siteWith({ vmids: [101], standbys: [101] });
  sender.run();
  // As syncoid does by default.
  for (const sent of sentVolumesOf(world.spare.world)) sent.snapshots = sent.snapshots.slice(0, 1);
  await world.dies('prod', 8);

  const { text } = await world.types(RECOVER);
  expect(text).toContain('From a standby of Tue 09:00');
  expect(text).not.toContain('Only virt1');
});

test('a newer copy without a config is named, with the lines for a clone', async () => {
  const { world } = await siteWith({ into: 'rpool/copies' });
  expect((await world.types('recovery plan cluster:prod')).text).toContain('newer ZFS copies in rpool/copies on virt2');
  await world.dies('prod');

  const { text } = await world.types(RECOVER);
  expect(text).toMatch(/each have a newer ZFS copy, which is not used: in rpool\/copies on virt2, of /);
  expect(text).toMatch(/zfs clone .*refquota=8G .*subvol-101-disk-100/);
  expect(text).not.toContain('Only virt1');
});

test('without backups a standby starts, and root must write the config of a plain copy', async () => {
  const { world } = await siteWith({ hasBackups: false, standbys: [101, 102] });
  await world.dies('prod');

  const plan = await world.types(RECOVER);
  expect(plan.text).toMatch(
    /100 dns stays down\. It has a ZFS copy of .* in local-zfs on virt2, and root must write its config/,
  );
  expect(plan.buttons).not.toContain('Restore the backups instead…');
  await world.carriesOut(plan);
  expect(world.readNote('spare', 101)).toBe('morning');
});
