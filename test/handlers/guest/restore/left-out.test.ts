import { describe, expect, test } from 'vitest';
import { rawLinesCheck } from '../../../../handlers/checks/raw-lines.ts';
import { makeCheckedPlan } from '../../../../src/core/changes/checked-plan.ts';
import { changesOfPlan } from '../../../../src/core/changes/step-changes.ts';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { parseGuestConfigFile, parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { commandNamed, parse, planContext, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { backup, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

/** What Proxmox does not restore for a token, from the configuration in a backup to the cards. */

const CT = 'backups:backup/vzdump-lxc-110-2026_11_15-02_30_00.tar.zst';
const VM = 'backups:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst';
const CONTAINER = 'hostname: metabase\nunprivileged: 1\nrootfs: local-zfs:subvol-110-disk-0,size=8G\n';
const MACHINE = 'name: win\nnet0: virtio=BC:24:11:00:02:00,bridge=vmbr0\nscsi0: local-zfs:vm-200-disk-0,size=8G\n';
const TUN = 'lxc.cgroup2.devices.allow = c 10:200 rwm\nlxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file';
const ID_MAP = 'lxc.idmap: u 0 100000 2000\nlxc.idmap: u 2000 2000 1';

/** The fake would fill in what the file does not say from the guest of today. */
function holding(file: string) {
  const archived = parseArchivedConfig(file);
  return { ...archived, setup: { rawLines: [], devices: [], ...archived.setup } };
}

/** `then`: further lines in the backups of CT 110 and VM 200; `now`: those that both have today. */
function worldWith(then: string, now = '') {
  const world = fourNodes();
  world.backups = [backup(110, 11, { volid: CT }), backup(200, 11, { volid: VM })];
  world.archived = { [CT]: holding(CONTAINER + then), [VM]: holding(MACHINE + then) };
  world.guests[1] = { ...world.guests[1]!, ...parseGuestSetup(parseGuestConfigFile(CONTAINER + now)) };
  world.guests[3] = {
    ...world.guests[3]!,
    ...parseGuestSetup(parseGuestConfigFile(MACHINE + now.replaceAll('-110-', '-200-'))),
    status: 'stopped',
  };
  return world;
}

const COPY = { vmid: '110' };
const REPLACE = { vmid: '110', overwrite: 'yes' };

async function cardsOf(name: string, options: Record<string, string>, world: ReturnType<typeof worldWith>) {
  const plan = await planOf(name, options, world);
  const command = commandNamed(name) as ChangeCommand;
  const { lines = [], code = [] } = command.result(plan, { id: 'r-1', state: 'done', steps: [], left: [] });
  return { plan, asked: JSON.stringify([command.preview(plan), plan.risks]), done: [...lines, ...code].join('\n') };
}

describe('raw lxc lines', () => {
  test.each([
    ['ct restore', COPY],
    ['ct restore', REPLACE],
    ['backup test', COPY],
  ])(
    '%s %j names them before and after, without their secrets, and says nothing where there are none',
    async (name, options) => {
      const secret = `${TUN}\nlxc.environment: KEY=hunter2\nlxc.hook.pre-start: /bin/unlock hunter2`;
      const { plan, asked, done } = await cardsOf(name, options, worldWith(secret, secret));
      expect(asked).toContain('lxc.cgroup2.devices.allow: c 10:200 rwm');
      expect(done).toContain('lxc.cgroup2.devices.allow, lxc.mount.entry, lxc.environment, lxc.hook.pre-start');
      expect(JSON.stringify(plan) + asked + done).not.toContain('hunter2');
      const restored = 'lxc.environment.runtime: A=b\n[old]\nlxc.cap.drop: all';
      const plain = await cardsOf(name, options, worldWith(restored, restored));
      expect(plain.asked + plain.done).not.toContain('lxc.');
    },
  );

  test.each([
    [ID_MAP, '', 'The backup has an id map'],
    ['', ID_MAP, 'The guest now has an id map'],
    ['lxc.mount.entry: /tank/photos srv/photos none rbind,create=dir', '', 'mounts in lxc.mount.entry (srv/photos)'],
    ['', 'mp0: /tank/photos,mp=/srv', 'The guest has bind mounts (mp0 /srv)'],
  ])(
    'a replacement is refused with %j in the backup and %j now, and root is told what to type',
    async (then, now, why) => {
      const refusal = await refusalOf('ct restore', REPLACE, worldWith(then, now));
      expect(refusal.why).toContain(why);
      expect(refusal.next).toContain(`as root on ovh1: pct restore 110 ${CT} --storage local-zfs --force 1`);
    },
  );

  test('lines that were added since the backup are named as lost', async () => {
    const { asked } = await cardsOf('ct restore', REPLACE, worldWith(TUN, `${TUN}\nlxc.cap.drop: all`));
    expect(asked).toContain('The guest loses what was added since that backup: lxc.cap.drop.');
  });

  test('a copy does without its id map, which must not be put back', async () => {
    const { asked, done } = await cardsOf('ct restore', COPY, worldWith(`${ID_MAP}\n${TUN}`));
    expect(asked).toContain('The copy gets the standard id map');
    expect(done).toContain('lxc.idmap. Do not add it');
    expect(done).toContain(`| grep -v '^lxc.id_*map' >> /etc/pve/lxc/100.conf`);
  });
});

describe('disks', () => {
  test('the test of a backup says which bind mounts its copy lacks', async () => {
    const { asked, done } = await cardsOf('backup test', COPY, worldWith('mp0: /tank/photos,mp=/srv'));
    for (const card of [asked, done]) expect(card).toContain('Bind mounts that the copy lacks: mp0 /srv');
  });

  test('a replacement says which disk comes back empty', async () => {
    const disk = 'mp0: local-zfs:subvol-110-disk-1,mp=/srv,size=1G';
    const { asked, done } = await cardsOf('ct restore', REPLACE, worldWith(disk, `${disk},backup=1`));
    for (const card of [asked, done])
      expect(card).toContain('These disks are not in the backup, so they are empty after the restore: mp0 /srv');
  });

  test('one without a size is not sent to a storage that needs one', async () => {
    const world = worldWith('mp0: local-zfs:subvol-110-disk-1,mp=/srv,backup=1,size=0T');
    world.storages['ovh1']!.push({ id: 'thin', type: 'lvmthin', content: ['rootdir'], shared: false, active: true });
    const { why } = await refusalOf('ct restore', { ...REPLACE, storage: 'thin' }, world);
    expect(why).toBe('The backup names no size for mp0, and thin (lvmthin) makes no disk without one');
  });
});

describe.each(['local-zfs:vm-200-disk-1', '/dev/sdb'])('a backup without the system disk %s', (volume) => {
  const withoutSystem = () => worldWith(`boot: order=scsi1\nscsi1: ${volume},backup=0,size=8G`);
  const LACKS = 'The backup lacks the system disk scsi1';

  test('is not tested, since the copy would run and pass', async () => {
    expect((await refusalOf('backup test', { vmid: '200' }, withoutSystem())).why).toContain(LACKS);
  });

  test('can be restored as a copy, which is not green', async () => {
    const { plan, asked, done } = await cardsOf('vm restore', { vmid: '200' }, withoutSystem());
    for (const card of [asked, done]) expect(card).toContain(LACKS);
    const run = { id: 'r-1', state: 'done', steps: [], left: [] } as const;
    expect((commandNamed('vm restore') as ChangeCommand).result(plan, run).tone).toBe('warning');
  });
});

test('a backup without a data disk is still tested', async () => {
  const world = worldWith('boot: order=scsi0\nscsi1: local-zfs:vm-200-disk-1,backup=0,size=8G');
  expect((await cardsOf('backup test', { vmid: '200' }, world)).done).toContain('missing after the restore: scsi1');
});

describe('a VM', () => {
  test.each([
    ['hostpci0: mapping=gpu', '/mapping/pci/gpu'],
    ['rng0: source=/dev/hwrng', '/mapping/hwrng'],
  ])('with %s is restored only by a token that may use it', async (line, path) => {
    const world = worldWith(line);
    const options = { vmid: '200', overwrite: 'yes' };
    expect((await refusalOf('vm restore', options, world)).why).toContain(`lacks Mapping.Use on ${path}`);
    world.permissions[path] = ['Mapping.Use'];
    await planOf('vm restore', options, world);
  });

  test('that got a device since its backup could be brought back only by root, and the plan says so', async () => {
    const { asked } = await cardsOf(
      'vm restore',
      { vmid: '200', overwrite: 'yes' },
      worldWith('', 'usb0: host=1a86:7523'),
    );
    expect(asked).toContain(
      'unable to bring the guest’s present state back. The guest has a device of its node (usb0)',
    );
  });

  test('whose args open something on the node is not started as a copy', async () => {
    const tied = worldWith('args: -drive file=/dev/sdb,format=raw');
    expect((await refusalOf('vm restore', { vmid: '200', start: 'yes' }, tied)).why).toContain('would share args');
    expect((await planOf('backup test', { vmid: '200' }, tied)).intent).toMatchObject({ start: false });
    const harmless = worldWith('args: -cpu host,+invtsc');
    expect((await planOf('backup test', { vmid: '200' }, harmless)).intent).toMatchObject({ start: true });
  });

  test('whose copy is connected is said to be so, and nobody is told to just start it', async () => {
    const { asked, done } = await cardsOf('vm restore', { vmid: '200', network: 'yes' }, worldWith(''));
    expect(asked.match(/connected/gi)).toHaveLength(1);
    expect(asked).not.toContain('before you connect it');
    expect(done).toContain('The copy is connected to the network.\nNext: start it only while VM 200 win is off');
  });
});

describe.each<[string, Record<string, string>, boolean]>([
  ['another user', { uid: '1001', gid: '0', cwd: '/' }, false],
  ['another group', { uid: '0', gid: '1001' }, false],
  ['a working folder', { uid: '0', cwd: '/app' }, false],
  ['root and /', { uid: '0', gid: '0', groups: '0,1,2', cwd: '/' }, true],
])('an OCI container with %s', (_, init, isStarted) => {
  const lines = Object.entries(init).map(([key, value]) => `lxc.init.${key}: ${value}`);

  async function ask(name: string, options: Record<string, string>, isGone = false) {
    const world = fourNodes();
    world.backups = [backup(110, 11, { volid: CT })];
    world.archived = { [CT]: holding(CONTAINER + lines.join('\n')) };
    const original = await planContext(world).reader.findGuest('110');
    if (isGone) world.guests = world.guests.filter(({ vmid }) => vmid !== 110);
    const command = commandNamed(name) as ChangeCommand;
    const context = planContext(world);
    const reader = { ...context.reader, findDestroyedGuest: async () => original };
    const wanted = parse(command, { vmid: '110', ...options });
    const plan = await makeCheckedPlan(command, wanted, { ...context, reader }, [rawLinesCheck]);
    const card = command.result(plan, { id: 'r-1', state: 'done', steps: [], left: [] });
    expect(changesOfPlan(plan).some(({ kind }) => kind === 'start')).toBe(isStarted);
    expect(plan.risks.find(({ code }) => code === 'raw-lines')?.says).toContain(
      isStarted ? 'is started without them' : 'is not started: its program needs a user or working folder',
    );
    return card;
  }

  test.each([
    ['as a copy', {}, false],
    ['over itself', { overwrite: 'yes' }, false],
    ['after it was destroyed', { overwrite: 'yes' }, true],
  ])(`is restored %s, and ${isStarted ? 'started' : 'left stopped'}`, async (_how, options, isGone) => {
    const card = await ask('ct restore', { start: 'yes', ...options }, isGone);
    expect(card.title).toContain(isStarted ? 'runs' : 'is stopped');
    expect(card.code).toEqual([expect.stringContaining('pvesm extractconfig')]);
    if (!isStarted) expect(card.tone).toBe('warning');
  });

  test(`has its backup tested ${isStarted ? 'with' : 'without'} a start`, async () => {
    const { lines = [], title } = await ask('backup test', {});
    expect(title).toContain(isStarted ? 'PASSED: CT 110' : 'unpacks, no start tried: CT 110');
    expect(lines[0]).toContain(isStarted ? 'The copy started' : 'No start was tried');
  });
});
