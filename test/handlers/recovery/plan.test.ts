import { expect, test } from 'vitest';
import { readRecoveryState } from '../../../handlers/recovery/forecast/cluster-state.ts';
import { recoveryPlanCard } from '../../../handlers/recovery/page/card.ts';
import { recoveryEntries } from '../../../handlers/recovery/page/changes.ts';
import { buildRecoveryPlan } from '../../../handlers/recovery/page/page.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import { answerOf, BOT, planContext, refusalOf } from '../../support/commands/call-command.ts';
import {
  anywhere,
  backup,
  type FakeGuest,
  type FakeWorld,
  fourNodes,
  job,
  NOW,
} from '../../support/commands/fake-cluster-reader.ts';
import { alertsWith, sentDisk } from '../../support/commands/fake-copies.ts';

const disk = (vmid: number, key = 'rootfs') => [
  { key, storage: 'local-zfs', volid: `local-zfs:${vmid}-disk-0`, replicate: true },
];

/** 103 is replicated, 104 is as well and under HA, 117 has a backup only, 200 has nothing. */
function world(): FakeWorld {
  const four = fourNodes();
  const [robotoff, , wiki, win] = four.guests as [FakeGuest, FakeGuest, FakeGuest, FakeGuest];
  const sync = four.states[0]!;
  return {
    ...four,
    guests: [
      { ...robotoff, volumes: disk(103) },
      { ...robotoff, vmid: 104, name: 'shop', volumes: disk(104) },
      { ...wiki, volumes: disk(117) },
      { ...win, volumes: disk(200, 'scsi0') },
    ],
    jobs: [job('103-0', 'ovh1', 'ovh3'), job('104-0', 'ovh1', 'ovh3')],
    states: [sync, { ...sync, id: '104-0', guest: 104 }],
    services: [{ sid: 'ct:104', node: 'ovh1', state: 'started', requested: 'started' }],
    homes: [{ ...anywhere('ct:104'), nodes: [{ name: 'ovh3', priority: 1 }], strict: true }],
    backups: [backup(117, 10)],
  };
}

const markdownOf = ({ files = [] }: Card): string => files.find(({ name }) => name.endsWith('.md'))!.text;
const partOf = (markdown: string, heading: string): string =>
  markdown.split(/^(?=## )/m).find((part) => part.startsWith(`## ${heading}`)) ?? '';
const linesIn = (markdown: string): readonly string[] =>
  [...markdown.matchAll(/```sh\n(.*?)\n```/gs)].map(([, lines]) => lines!);

test('the page says for every node what starts by itself, which lines start the rest, and what must wait', async () => {
  const card = await answerOf('recovery plan', {}, world());
  expect(card.title).toBe('Recovery plan: cluster off');
  expect(card.lines?.[0]).toBe(
    'If their node fails, HA starts 1 guest, you start 1 by hand, 2 must wait for the node or a backup.',
  );
  expect(card.table?.rows).toEqual([
    ['ovh1', '1', '1', '0'],
    ['ovh2', '0', '0', '1'],
    ['ovh3', '0', '0', '1'],
    ['ovh4', '0', '0', '0'],
  ]);
  expect(card.files?.map(({ name }) => name)).toEqual(['recovery-plan-off.html', 'recovery-plan-off.md']);
  await expect(markdownOf(card)).toMatchFileSnapshot('../../fixtures/golden/recovery-plan.md');
});

test('its lines are those that `ct recover` gives where the bot has no SSH access', async () => {
  const four = world();
  const page = partOf(markdownOf(await answerOf('recovery plan', {}, four)), 'If ovh1 fails');
  const down = {
    ...four,
    nodes: four.nodes.map((node) => (node.name === 'ovh1' ? { ...node, online: false } : node)),
  };
  const { next } = await refusalOf('ct recover', { vmid: '103', seen: 'the power cable lies on the floor' }, down);
  const [lines = ''] = linesIn(page);
  expect(next).toContain(`on ovh3: ${lines.replaceAll(/\s*\n\s*/g, ' ')}`);
});

test.each([
  ['another node', 'ovh4'],
  ['a machine outside the cluster', 'vault'],
])('a copy by syncoid on %s starts a guest, also when its node is away already', async (_, host) => {
  const four = world();
  const alerts = alertsWith({ 117: { node: 'ovh2', disks: [sentDisk(117, host)] } });
  const down = { ...four, nodes: four.nodes.map((node) => (node.name === 'ovh2' ? { ...node, online: false } : node)) };
  const newest = `"$(zfs list -H -t snapshot -s createtxg -o name 'rpool/copies/ct 117' | tail -n 1)"`;
  const brings =
    host === 'vault'
      ? `ssh root@192.0.2.9 'zfs send ${newest.replaceAll("'", "'\\''")}' | zfs receive -o acltype=posixacl -o xattr=sa`
      : `zfs clone -o acltype=posixacl -o xattr=sa ${newest}`;
  for (const cluster of [four, down]) {
    const page = partOf(markdownOf(await answerOf('recovery plan', {}, cluster, { alerts })), 'If ovh2 fails');
    expect(page).toContain(`(ZFS copy in ${host}:rpool/copies/ct 117, made Sun 15 Nov 13:02) First switch off the job`);
    expect(linesIn(page)[0]).toContain(
      `${brings} rpool/data/subvol-117-disk-0 &&\n  mv /etc/pve/nodes/ovh2/lxc/117.conf`,
    );
  }
});

test('the page says when the copy of a guest that must wait was made, but a newer copy is no change of the plan', async () => {
  const disks = [{ ...sentDisk(117, 'ovh4'), mountpoint: '/' }];
  const systems = await alertsWith({ 117: { node: 'ovh2', disks } }).systems('off');
  const plan = await buildRecoveryPlan(
    await readRecoveryState({ ...planContext(world()), sites: [], bot: BOT }, systems),
  );
  const why = 'no other node can start it as it is; it has a ZFS copy in ovh4:rpool/copies/ct 117';
  expect(markdownOf(await recoveryPlanCard(plan))).toContain(`${why}, made Sun 15 Nov 13:02.`);
  expect((await recoveryEntries(plan))['CT 117 wiki']?.says).toBe(`on ovh2; if that fails, must wait, since ${why}`);
});

test('a site that fails takes the copies within it along, and perhaps the quorum', async () => {
  const sites = [
    { name: 'Paris', nodes: ['ovh1', 'ovh3'] },
    { name: 'Lyon', nodes: ['ovh2', 'ovh4'] },
  ];
  const page = markdownOf(await answerOf('recovery plan', {}, world(), { sites }));
  const paris = partOf(page, 'If all of Paris fails: ovh1, ovh3');
  expect(paris).toContain('**The other nodes lose quorum** (2 of 3 needed votes).');
  expect(paris).toContain(
    '**CT 103 robotoff**: no other node has a replica of its disks, and copies by zfs send are unknown. No backup was found.',
  );
  expect(paris).toContain('**CT 104 shop**: HA may run it on no other node that is up.');
});

test('guests are started in the order in which their node would start them', async () => {
  const four = world();
  const shared = [{ key: 'rootfs', storage: 'backups', volid: 'backups:x', replicate: true }];
  const guest = (vmid: number, startup?: number): FakeGuest => ({
    ...{ vmid, name: `g${vmid}`, node: 'ovh1', status: 'running', volumes: shared },
    ...(startup === undefined ? {} : { startup }),
  });
  four.nodes = four.nodes.slice(0, 2);
  four.storages['ovh2'] = four.storages['ovh2']!.map((storage) => ({ ...storage, content: ['rootdir'] }));
  four.guests = [guest(101), guest(102, 2), guest(103, 1), guest(105)];
  const page = partOf(markdownOf(await answerOf('recovery plan', {}, four)), 'If ovh1 fails');
  expect([...page.matchAll(/pct start (\d+)/g)].map(([, vmid]) => vmid)).toEqual(['103', '102', '101', '105']);
});

test('a copy that is not kept current says of when it is', async () => {
  const four = world();
  four.states = [{ ...four.states[0]!, failCount: 3, lastSync: NOW / 1000 - 86_400 }];
  const page = partOf(markdownOf(await answerOf('recovery plan', {}, four)), 'If ovh1 fails');
  expect(page).toContain('**CT 103 robotoff** (late: last copied Sat 14 Nov 14:02)');
});

test('while a node is away the page knows what replication and HA say of its guests, and says what it does not know', async () => {
  const four = world();
  four.nodes = four.nodes.map((node) => (node.name === 'ovh1' ? { ...node, online: false } : node));
  four.broken = { guestDetail: 'No route to host' };
  const card = await answerOf('recovery plan', {}, four);
  expect(card.lines?.[0]).toBe('Away now: ovh1. While the bot works, start its guests with /pve ct recover.');
  const page = partOf(markdownOf(card), 'If ovh1 fails');
  expect(page).toContain('**CT 104 shop** on ovh3 (copied every 5 min if all went well).');
  expect(page).toContain('Whether its disks are there could not be checked.');
  expect(linesIn(page)).toEqual([
    expect.stringContaining('pct start 103'),
    'pvesh set /cluster/replication/104-0 --disable 1',
  ]);
});

test('names stay text on the page and in Markdown', async () => {
  const four = world();
  four.guests[0] = { ...four.guests[0]!, name: '<img src=x>**x**`y`' };
  const { files = [] } = await answerOf('recovery plan', {}, four);
  const [html, markdown] = files.map(({ text }) => text) as [string, string];
  expect(html).toContain('&lt;img src=x&gt;**x**`y`');
  expect(html).not.toContain('<img');
  expect(markdown).toContain('\\<img src=x\\>\\*\\*x\\*\\*\\`y\\`');
});

test('whoever sees some guests only gets a page that says so', async () => {
  const page = markdownOf(await answerOf('recovery plan', {}, world(), { sees: (vmid) => vmid === 103 }));
  expect(page).toContain('with the guests that Alice may see');
  expect(page).not.toContain('wiki');
});

test('on a single node it leads to the backups, and says nothing of quorum or HA', async () => {
  const { nodes, guests, ...rest } = fourNodes();
  const single = { ...rest, nodes: nodes.slice(0, 1), guests: guests.slice(0, 2), jobs: [], states: [], services: [] };
  const card = await answerOf('recovery plan', {}, single);
  expect(card.lines?.[0]).toContain('There is one node. If it fails, its guests wait for it');
  expect(markdownOf(card)).toContain('Newest backups when this was written');
  expect(JSON.stringify(card)).not.toMatch(/quorum|\bHA\b|replica/);
});

test('a job that has not run since a failover leaves old disks, from which HA may start the guest', async () => {
  const reversed = world();
  reversed.states = reversed.states.map((state) => ({ ...state, lastSync: 0 }));
  expect(markdownOf(await answerOf('recovery plan', {}, reversed))).toContain(
    'has not finished a copy yet. HA moves it all the same, and there it starts with old data, or not at all.',
  );
});

test('no start is promised under an HA rule that is not understood', async () => {
  const unclear = { ...world(), homes: [{ ...anywhere('ct:104'), unknown: 'of a new rule' }] };
  const card = await answerOf('recovery plan', {}, unclear);
  expect(card.lines?.[0]).toContain('HA starts 0 guests');
  expect(markdownOf(card)).toContain('it is not known whether HA starts it, because of a new rule');
});

test('a team without root logins reaches a root shell through its own login', async () => {
  const context = planContext(world());
  const defaults = { ...context.defaults, adminLogin: 'nina' };
  const state = await readRecoveryState({ ...context, defaults, sites: [], bot: BOT });
  const page = markdownOf(await recoveryPlanCard(await buildRecoveryPlan(state)));
  expect(page).toMatch(/`ssh -t nina@[\w.]+ sudo -i`/);
  expect(page).not.toContain('ssh root@');
});

test('a backup on a USB disk is listed, but no other node is told to restore from its own disk', async () => {
  const usb = world();
  for (const [node, own] of Object.entries(usb.storages))
    usb.storages[node] = own.map((one) => ({
      ...one,
      shared: false,
      disabled: one.id === 'backups' && node !== 'ovh2' ? true : undefined,
    }));
  const page = markdownOf(await answerOf('recovery plan', {}, usb));
  expect(page).toContain('| 117 wiki | Sun 15 Nov 04:02 in backups, attached to ovh2 |');
  expect(page).toContain('It was backed up only to local storage: backups on ovh2.');
  expect(page).not.toContain('pct restore');
});

test('a cluster without HA gets a plan that does not speak of it', async () => {
  const sites = [{ name: 'Paris', nodes: ['ovh1', 'ovh3'] }];
  const card = await answerOf('recovery plan', {}, { ...world(), services: [], homes: [] }, { sites });
  expect(card.lines?.[0]).toContain('you start 2 guests by hand');
  expect(JSON.stringify(card)).not.toMatch(/\bHA\b/);
});
