import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { APPROVAL_NEEDED, WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { installReleased } from '../../compatibility/node-programs/install.ts';
import { hasHistory } from '../../compatibility/node-programs/programs.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { CONF, everything, OLD, openFilesWorld } from './files-world.ts';

describe('bad input', () => {
  let world: World;
  let place: (path: string) => string;
  const restore = `file restore vmid:103 path:${CONF} from:${OLD}`;
  const writer = () => world.simulator.nodeProgram('ovh2');

  /** Types a line that must be refused in these words, and looks whether anything changed. */
  async function refused(what: string, line: string, says: readonly string[]): Promise<void> {
    const before = [await world.asItStands(), everything(world.simulator.files(103))];
    const seen = world.oscar.sees().length;
    await world.oscar.says(line);
    // An alert about the same trouble may come first.
    const told = (text: string) => [...says, 'Next:'].every((part) => text.includes(part));
    await world.slack.waitFor(() => world.oscar.sees().slice(seen).some(told), `an answer to ${what}: ${says}`);
    await world.settled();
    expect([await world.asItStands(), everything(world.simulator.files(103))], what).toEqual(before);
  }

  // biome-ignore format: this is a table
  const typed: readonly (readonly [string, string, ...string[]])[] = [
    ['a path with ..',               `file restore vmid:103 path:/etc/../root/x from:${OLD}`,     `file restore ${WAS_NOT_RUN}`, '. or ..'],
    ['a path that is not absolute',  'file show vmid:103 path:etc/passwd',                        `file show ${WAS_NOT_RUN}`, 'must begin with /'],
    ['a path into .zfs',             'file show vmid:103 path:/.zfs/snapshot/x/etc',              `file show ${WAS_NOT_RUN}`, 'name the snapshot in from:'],
    ['a path that is nowhere',       'file versions vmid:103 path:/etc/nope',                     'No versions found', 'has no /etc/nope'],
    ['no such version',              `file restore vmid:103 path:${CONF} from:nope`,              'was not restored', 'no snapshot nope', 'file versions'],
    ['a version misspelt',           `file restore vmid:103 path:${CONF} from:manual-by-adm`,     'was not restored', 'did you mean from:manual-by-admin?'],
    ['a version that cannot be one', `file restore vmid:103 path:${CONF} from:"a;b"`,             `file restore ${WAS_NOT_RUN}`, 'is not a version'],
    ['live as the version',          `file restore vmid:103 path:${CONF} from:live`,              'was not restored', 'That is the current version'],
    ['a version without the file',   'file restore vmid:103 path:/etc/nope from:manual-by-admin', 'was not restored', 'There is no /etc/nope in manual-by-admin'],
    ['no such container',            `file show vmid:999 path:${CONF}`,                           'No guest with the number 999 was found'],
    ['a VM',                         `file versions vmid:201 path:${CONF}`,                       'only from a Backup Server', 'backup list'],
    ['no such backup',               `file show vmid:103 path:${CONF} from:pbs:2020-01-01T00:00:00Z`, 'was not shown', 'no such backup', 'the newest is from:pbs:'],
    ['a run that is none',           'file undo id:nope',                                        'There is no request nope'],
  ];

  test('of what is typed is answered with what is meant, and changes nothing', async () => {
    ({ world, place } = await openFilesWorld());
    for (const [what, line, ...says] of typed) await refused(what, line, says);
  });

  interface Trouble {
    readonly line?: string;
    readonly spoil: () => unknown;
    readonly mend?: () => unknown;
    readonly says: readonly string[];
  }
  const troubles: Readonly<Record<string, Trouble>> = {
    'a path through a link': {
      line: 'file versions vmid:103 path:/srv/link/nginx.conf',
      spoil: () => symlinkSync('/etc/nginx', place('/srv/link')),
      mend: () => rmSync(place('/srv/link')),
      says: ['goes through a symbolic link', 'use the real path: path:/etc/nginx/nginx.conf'],
    },
    'a link in the way of a restore': {
      spoil: () => {
        renameSync(place('/etc/nginx'), place('/srv/real'));
        symlinkSync('/srv/real', place('/etc/nginx'));
      },
      mend: () => {
        rmSync(place('/etc/nginx'));
        renameSync(place('/srv/real'), place('/etc/nginx'));
      },
      says: ['was not restored', 'goes through a symbolic link', '/srv/real'],
    },
    'a volume mounted below what would go aside': {
      line: `file restore vmid:103 path:/etc from:${OLD} overwrite:yes`,
      spoil: () =>
        Object.assign(world.guest(103)!.config, { mp0: 'local-zfs:subvol-103-disk-1,mp=/etc/nginx,size=1G' }),
      mend: () => Object.assign(world.guest(103)!.config, { mp0: undefined }),
      says: ['/etc was not restored', '/etc/nginx is mounted below it (mp0)', 'beside'],
    },
    'a locked container': {
      spoil: () => Object.assign(world.guest(103)!, { lock: 'backup' }),
      mend: () => Object.assign(world.guest(103)!, { lock: undefined }),
      says: ['was not restored', 'locked (backup)'],
    },
    'a program that is missing': {
      spoil: () => Object.assign(writer(), { helper: 'missing' }),
      says: ['was not restored', 'cannot be started on ovh2', 'bascule setup node'],
    },
    'sudo that refuses': {
      spoil: () => Object.assign(writer(), { helper: 'no-sudo' }),
      mend: () => Object.assign(writer(), { helper: 'there' }),
      says: ['was not restored', 'sudo on ovh2 does not allow'],
    },
    'a disk that is full': {
      spoil: () => world.simulator.fillStorage('ovh2', 'local-zfs', 10),
      says: ['was not restored', 'The volume is full', 'free some space'],
    },
    'a node that does not allow it': {
      spoil: () => Object.assign(writer().config!, { verbs: ['hello', 'file.versions', 'file.stat'] }),
      says: ['was not restored', 'This node does not allow file.restore', '/etc/bascule-node.json'],
    },
    'a host key that changed': {
      spoil: () => {
        world.simulator.sshd('ovh2').changeHostKey();
        world.simulator.sshd('ovh2').cut();
      },
      says: ['was not restored', 'host key'],
    },
    'a node that is down': {
      spoil: () => world.simulator.unplug('ovh2'),
      says: ['was not restored', 'ovh2 is offline'],
    },
  };

  test('of the world is told before anybody is asked, and changes nothing', async () => {
    ({ world, place } = await openFilesWorld());
    for (const [what, { line = restore, spoil, mend, says }] of Object.entries(troubles)) {
      await spoil();
      await refused(what, line, says);
      await mend?.();
    }
  });

  test('without any node access, backups still tell and show, and the rest says what is missing', async () => {
    ({ world, place } = await openFilesWorld({ ssh: false }));
    await world.oscar.says(`file versions vmid:103 path:${CONF}`);
    const card = await world.oscar.reads(`${CONF} in CT 103`, 'the bot has no SSH access to it');
    const backup = /^(pbs:\S+) /m.exec(card)![1]!;
    await world.oscar.says(`file show vmid:103 path:${CONF} from:${backup}`);
    await world.oscar.reads('worker_connections', 'Not compared with the current one');
    await refused('a restore without access', restore, [
      'was not restored',
      'The bot has no SSH access to the nodes of off',
    ]);
    await refused('a restore from a backup', `${restore.replace(OLD, backup)}`, [
      'The bot has no SSH access to ovh2, which a restore needs',
      'File Restore, download',
      'pct push 103',
    ]);
  });
});

/** CT 104 on ovh2, replicated to ovh1, with its root on rpool and its data on tank: both are subvol-104-disk-0. */
describe('with two volumes of one name', () => {
  let world: World;
  afterEach(() => world.close());

  const MIB = 1024 ** 2;
  const NAME = 'subvol-104-disk-0';
  const OLD = 'before upgrade';
  const REPLICATED = '__replicate_104-0_1__';

  async function open(version?: string): Promise<void> {
    world = await openWorld({ ssh: true, simulator: { speed: 0 } });
    if (version === '1.2.0')
      installReleased(version, world.simulator.nodeProgram('ovh1'), world.simulator.nodeProgram('ovh2'));
    const at = Math.floor(world.clock.now() / 1000);
    world.guest(104)!.onDisk = ['nightly', OLD].map((name, index) => ({ name, at: at - 100 + index }));
  }

  const diskOn = (node: string, storage: string) =>
    world.simulator.disks.on(node, 104).find(({ volume }) => volume.storage === storage)!;

  function addSecondPool(): void {
    const { state, volumes } = world.simulator.world;
    state.storages.set('tank', { ...state.storages.get('local-zfs')!, id: 'tank' });
    const root = diskOn('ovh2', 'local-zfs').volume;
    for (const node of ['ovh1', 'ovh2']) volumes.push({ ...root, node, storage: 'tank', volid: `tank:${NAME}` });
    world.guest(104)!.config['mp0'] = `tank:${NAME},mp=/srv/data,size=1G`;
  }

  function put(root: string, path: string, text: string): void {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }

  /** Both disks have an etc/x.conf of their own, now and in each snapshot. */
  function putNamesakes(): void {
    for (const storage of ['local-zfs', 'tank']) {
      const disk = diskOn('ovh2', storage);
      put(disk.change(), 'etc/x.conf', `${storage} now`);
      for (const snapshot of disk.snapshots) {
        snapshot.folder = disk.scratch();
        put(snapshot.folder, 'etc/x.conf', `${storage} then`);
      }
    }
  }

  const namesakes = () =>
    ['local-zfs', 'tank'].map((storage) => readFileSync(join(diskOn('ovh2', storage).live(), 'etc/x.conf'), 'utf8'));

  async function answer(line: string, ...parts: string[]): Promise<string> {
    await world.oscar.says(line);
    return world.oscar.reads(...parts);
  }

  const restore = (from: string) => `file restore vmid:104 path:/srv/data/etc/x.conf from:"${from}" overwrite:yes`;

  test('of two volumes of one name, the one that holds the path is read and restored, also on the replica', async () => {
    await open();
    addSecondPool();
    putNamesakes();
    await answer('snapshot list 104', OLD, 'hidden; rootfs, mp0');
    await answer('file versions 104 /srv/data/etc/x.conf', 'versions of /srv/data/etc/x.conf', OLD, 'from:"older 1"');
    await answer(restore(OLD), APPROVAL_NEEDED);
    await world.nina.clicks('Approve');
    await world.becomes('done', 'file restore');
    expect(namesakes()).toEqual(['local-zfs now', 'tank then']);

    const replica = diskOn('ovh1', 'tank');
    put(replica.change(), 'orders.csv', 'only on the replica');
    replica.add(REPLICATED, 1, 'job');
    await answer(`file show vmid:104 path:/srv/data/orders.csv from:ovh1:${REPLICATED}`, 'only on the replica');
    await answer(`file show vmid:104 path:/srv/data/etc/shadow from:ovh1:${REPLICATED}`, 'shadow was not shown');
  });

  test.runIf(hasHistory)('a program before 1.5.0 takes the one for the other, so the bot does not let it', async () => {
    await open('1.2.0');
    addSecondPool();
    putNamesakes();
    const args = { vmid: 104, path: '/srv/data/etc/x.conf', from: 'live' };
    const told = await world.simulator
      .nodeProgram('ovh2')
      .answer(Buffer.from(JSON.stringify({ v: 1, id: 'a', verb: 'file.show', args })));
    expect(told.stdout).toContain('local-zfs now');

    const why = [`local-zfs:${NAME} and tank:${NAME} have the same name`, 'bascule node update'];
    await answer('file show 104 /srv/data/etc/shadow', 'shadow was not shown', 'program on ovh2', ...why);
    await answer(
      'file show vmid:104 path:/srv/data/a from:ovh1:nightly',
      '/a was not shown',
      'program on ovh1',
      ...why,
    );
    await answer(restore('nightly'), 'x.conf was not restored', ...why);
    await answer('snapshot list 104', 'hidden; rootfs, mp0', 'does not see snapshots with a blank');
    await answer('file show 103 /etc/hostname', '/etc/hostname in CT 103', 'nutrition');
    expect(namesakes()).toEqual(['local-zfs now', 'tank now']);
  });

  test.runIf(hasHistory)('a copy that sorts before the disk is no disk of the guest', async () => {
    await open();
    put(
      world.simulator.disks.copy(diskOn('ovh2', 'local-zfs'), 'ovh2', 'rpool/backup').change(),
      'etc/motd',
      'the copy',
    );
    put(world.simulator.files(104), 'etc/motd', 'the disk');
    await answer('file show 104 /etc/motd', 'the disk');
    installReleased('1.2.0', world.simulator.nodeProgram('ovh2'));
    world.clock.passes(60_000);
    await answer('file show 104 /etc/motd', `rpool/backup/${NAME} and rpool/data/${NAME} have the same name`);
    expect(await answer('snapshot list 104', 'nightly', 'hidden; rootfs')).not.toContain('rootfs, ');
  });

  test.runIf(hasHistory)(
    'an old program that may not list snapshots still shows files, but none of a copy',
    async () => {
      await open('1.2.0');
      const agent = world.simulator.nodeProgram('ovh2');
      agent.config = { ...agent.config!, verbs: agent.known.filter((verb) => verb !== 'zfs.snapshots') };
      put(world.simulator.files(104), 'etc/motd', 'the disk');
      await answer('file show 104 /etc/motd', 'the disk');
      put(
        world.simulator.disks.copy(diskOn('ovh2', 'local-zfs'), 'ovh2', 'rpool/backup').change(),
        'etc/motd',
        'the copy',
      );
      await answer('file show 104 /etc/motd', `rpool/backup/${NAME} only has the name of local-zfs:${NAME}`);
    },
  );

  test.runIf(hasHistory).for(['the program of today', '1.2.0'])(
    'what is on a suspended pool is unknown, and not absent, with %s',
    async (version) => {
      await open(version);
      world.simulator.world.node('ovh2').pools = new Map([['local-zfs', 'SUSPENDED']]);
      await answer('file show 104 /etc/hostname', 'was not shown', 'suspended');
      await answer('snapshot list 104', 'cannot be read', 'suspended');
    },
  );

  test('a snapshot with a blank in its name blocks a rollback, and the line that deletes it can be pasted', async () => {
    await open();
    const guest = world.guest(104)!;
    guest.snapshots = [{ name: 'good', description: '', snaptime: guest.onDisk![0]!.at - 1, config: guest.config }];
    guest.onDisk = guest.onDisk!.slice(1);
    for (const ugid of ['bascule@pve', 'bascule@pve!operate']) world.simulator.grant(ugid, '/vms', 'BasculeRollback');
    await world.alice.says('snapshot rollback 104 good');
    await world.alice.reads(`${OLD} on rootfs`, `zfs destroy 'rpool/data/${NAME}@${OLD}'`);
  });

  test.runIf(hasHistory)(
    'space that snapshots share is theirs, and is not called the disk’s where that is unknown',
    async () => {
      await open();
      diskOn('ovh2', 'local-zfs').volume.sharedBySnapshots = 1500 * MIB;
      const card = await answer('storage space ovh2 local-zfs', 'free only when all that hold it are deleted');
      expect(card).toMatch(/1\.[56] GiB\W+3 snapshots of 104/);
      expect(await answer('snapshot list 104', 'made with zfs (at least')).toMatch(/All together\W+1\.[56] GiB/);
      installReleased('1.2.0', world.simulator.nodeProgram('ovh2'));
      world.clock.passes(60_000);
      const unsure = await answer('storage space ovh2 local-zfs', 'Disks of 104 mongodb, and what its snapshots share');
      expect(unsure).toMatch(/at least \d+ MiB\W+2 snapshots of 104/);
    },
  );
});
