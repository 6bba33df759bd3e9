import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { DEMO_VM_SETTINGS, demoWorld, withVmSources } from '../../../adapters/simulator/index.ts';
import { QUORUM_OK, RUN_IT } from '../../../src/core/text/common-words.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { withRounds } from '../../support/fakes/replication-rounds.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { everyNth } from '../../support/setup/extent.ts';

/** The five jobs for each kind of guest and site. Each guest, snapshot and backup is made from chat. */

interface SiteKind {
  readonly name: string;
  /** The type of the guests' storage, as storage.cfg names it. */
  readonly storage: 'zfspool' | 'lvmthin' | 'btrfs' | 'dir' | 'rbd' | 'nfs' | 'lvm';
  readonly replication: 'yes' | 'no second node' | 'needs ZFS' | 'not needed';
  readonly hasContainerSnapshots: boolean;
}

const SITE_KINDS: readonly SiteKind[] = [
  { name: 'one host, LVM-thin', storage: 'lvmthin', replication: 'no second node', hasContainerSnapshots: true },
  { name: 'one host, btrfs', storage: 'btrfs', replication: 'no second node', hasContainerSnapshots: true },
  { name: 'cluster, ZFS', storage: 'zfspool', replication: 'yes', hasContainerSnapshots: true },
  { name: 'cluster, directory', storage: 'dir', replication: 'needs ZFS', hasContainerSnapshots: false },
  { name: 'cluster, Ceph RBD', storage: 'rbd', replication: 'not needed', hasContainerSnapshots: true },
  { name: 'cluster, NFS', storage: 'nfs', replication: 'not needed', hasContainerSnapshots: false },
  { name: 'cluster, shared LVM', storage: 'lvm', replication: 'not needed', hasContainerSnapshots: false },
];

const GUEST_KINDS = ['container', 'VM'] as const;
type FileSource = 'snapshot' | 'vzdump file' | 'Backup Server';

function listFileSources(site: SiteKind, guest: (typeof GUEST_KINDS)[number]): readonly FileSource[] {
  if (guest === 'VM') return ['Backup Server'];
  const backups = ['vzdump file', 'Backup Server'] as const;
  return site.hasContainerSnapshots ? ['snapshot', ...backups] : backups;
}

let world: World;

const TEMPLATES = ['debian-13', 'ubuntu-24.04', 'rockylinux-9', 'alpine'];
const WHY_NO_REPLICATION = { 'no second node': /only one node/, 'needs ZFS': /ZFS/, 'not needed': /shared/ };

const RULES = [
  { rules: 'the newest rules', pve: '9.3', asRecorded: false },
  { rules: 'the rules of 8.4', pve: '8.4', asRecorded: true },
  { rules: 'the rules of 9.2 in August 2026', pve: '9.2', asRecorded: true },
] as const;

async function openSite({ storage, replication, pve, asRecorded }: SiteKind & (typeof RULES)[number]): Promise<void> {
  const { nodes, storages, guests = [], users, roles, tokens, acl } = withVmSources(demoWorld(pve));
  const template = guests.find((guest) => guest.template)!;
  const config = { ...template.config, ide2: 'guests:vm-9000-cloudinit,media=cdrom' };
  world = await openWorld({
    pve,
    ssh: true,
    simulator: {
      asRecorded,
      pbs: true,
      world: {
        ...{ users, roles, tokens, acl },
        ...(replication === 'no second node'
          ? { nodes: nodes.slice(0, 1) }
          : { cluster: 'off', nodes: nodes.slice(0, 3) }),
        storages: [
          ...storages.filter(({ type }) => type !== 'zfspool'),
          { id: 'guests', type: storage, content: ['rootdir', 'images'], shared: replication === 'not needed' },
        ],
        guests: [{ ...template, node: 'ovh1', storage: 'guests', config }],
      },
    },
    cluster: { house: { ct: { storage: 'guests' }, vm: DEMO_VM_SETTINGS } },
  });
  world.simulator.allowVms('200');
}

/** Resolves the first new card that is not about progress. */
async function answerTo(act: string | (() => Promise<void>)): Promise<string> {
  // Copies of files are named after the second of their approval.
  world.clock.passes(2000);
  const seen = world.oscar.sees().length;
  await (typeof act === 'string' ? world.oscar.says(act) : act());
  const newCards = () => world.oscar.sees().slice(seen);
  await world.slack.waitFor(() => newCards().some((card) => !/^.*[Oo]pening /.test(card)), 'an answer');
  await world.settled();
  return newCards().join('\n');
}

/** Resolves the card of the result. */
async function carryOut(act: Parameters<typeof answerTo>[0]): Promise<string> {
  const plan = await answerTo(act);
  expect(plan).toMatch(new RegExp(String.raw`\[Approve|\[${RUN_IT}`));
  await (plan.includes('[Approve') ? world.nina.clicks('Approve') : world.oscar.runsIt());
  const hasEnded = async () => ['done', 'failed', 'in-doubt'].includes((await world.request()).state) || undefined;
  await withRounds(world.simulator, world.slack.waitFor(hasEnded, 'the end of the run'));
  await world.settled();
  const { id, state, note } = await world.request();
  expect(state, note).toBe('done');
  return world.oscar.reads(`${id} · `);
}

/** Saves the guest in that way, and resolves what a person then types after `from:`. */
async function save(vmid: number, source: FileSource): Promise<string> {
  if (source === 'snapshot') {
    await carryOut(`snapshot create ${vmid} before`);
    return 'before';
  }
  await carryOut(`backup run ${vmid} storage:${source === 'vzdump file' ? 'backups' : 'pbs'}`);
  return world.simulator.world.volumes.findLast(({ content }) => content === 'backup')!.volid;
}

/** Only one kind of site can do all five jobs, so it always meets every set of rules. The others take turns. */
const SITES = [
  ...SITE_KINDS.filter(({ replication }) => replication === 'yes').flatMap((site) =>
    RULES.map((rules) => ({ ...site, ...rules })),
  ),
  ...everyNth(
    3,
    SITE_KINDS.filter(({ replication }) => replication !== 'yes').map((site, index) => ({
      ...site,
      ...RULES[index % 2]!,
    })),
  ),
];

// The tests of a guest build on each other, so a second try of one of them would prove nothing.
describe.each(SITES)('$name, by $rules', { retry: 0 }, (site) => {
  const index = SITES.indexOf(site);
  beforeAll(() => openSite(site));
  afterAll(() => world.close());

  test('quorum says how many nodes may fail', async () => {
    expect(await answerTo('quorum')).toMatch(
      site.replication === 'no second node' ? /host is alone/ : new RegExp(`${QUORUM_OK}.*3 of 3`, 's'),
    );
  });

  describe.each(GUEST_KINDS)('a %s', (kind) => {
    const vmid = kind === 'VM' ? 200 : 100;
    const name = `app${vmid}`;
    const inside = (path: string) => join(world.simulator.disks.root(world.guest(vmid)!).change(), path);
    const textOf = (path: string) => (existsSync(inside(path)) ? readFileSync(inside(path), 'utf8') : '');

    test('is created, and the card is plainly green', async () => {
      const line =
        kind === 'VM'
          ? `vm create ${name} ovh1 image:docker`
          : `ct create ${name} ovh1 template:${TEMPLATES[index % TEMPLATES.length]}`;
      expect(await carryOut(line)).toMatch(/^✅ Created/);
      const { running, config } = world.guest(vmid)!;
      expect([running, config['rootfs'] ?? config['scsi0']]).toEqual([true, expect.stringMatching(/^guests:/)]);
    });

    test('lets a person in with their GitHub key and sudo, until that is revoked', async () => {
      expect(await carryOut(`ssh grant @alice ${name} sudo:yes`)).toContain(`ssh alice-hub@10.1.0.${vmid}`);
      expect(textOf('home/alice-hub/.ssh/authorized_keys')).toContain(ed25519('alice'));
      expect(textOf('etc/sudoers.d/bascule-alice-hub')).toContain('NOPASSWD');
      expect(existsSync(inside('usr/sbin/sshd'))).toBe(true);
      await carryOut(`ssh revoke @alice ${name}`);
      expect([textOf('home/alice-hub/.ssh/authorized_keys'), textOf('etc/sudoers.d/bascule-alice-hub')]).toEqual([
        '',
        '',
      ]);
    });

    test.each(listFileSources(site, kind))('gets a file back from a %s, and that can be undone', async (source) => {
      writeFileSync(inside('etc/app.conf'), `as in the ${source}\n`);
      const from = await save(vmid, source);
      writeFileSync(inside('etc/app.conf'), 'broken\n');
      expect(await answerTo(`file versions ${name} /etc/app.conf`)).toMatch(/\[(Replace|Open)/);
      expect(await answerTo(`file show ${name} /etc/app.conf from:${from}`)).toContain(`as in the ${source}`);
      expect(await carryOut(() => world.oscar.clicks('Replace'))).toMatch(/^✅ Replaced: \/etc\/app.conf/);
      expect(textOf('etc/app.conf')).toBe(`as in the ${source}\n`);
      await carryOut(`file undo ${(await world.request()).id}`);
      expect(textOf('etc/app.conf')).toBe('broken\n');
    });

    test(site.replication === 'yes' ? 'is replicated' : `is not replicated: ${site.replication}`, async () => {
      const line = `replication add ${name} ovh2`;
      if (site.replication === 'yes') await carryOut(line);
      else expect(await answerTo(line)).toMatch(WHY_NO_REPLICATION[site.replication]);
      expect(world.simulator.world.state.jobs.get(`${vmid}-0`)?.target).toBe(
        site.replication === 'yes' ? 'ovh2' : undefined,
      );
    });
  });
});
