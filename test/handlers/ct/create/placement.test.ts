import { expect, test } from 'vitest';
import { checkCanBeCreatedOn, withoutHookScript } from '../../../../handlers/guest/placement/new-guest.ts';
import type { Storage } from '../../../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../../../src/core/failure.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { asOptional, awaitAnswer, withDeadline } from '../../../../src/core/waiting/bystanders.ts';
import { fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { all, drained, failure, type Given, node, off, storage, unanswered, world } from '../../../support/commands/scenario.ts';
import {
  answers,
  approved,
  type Context,
  CRASHES,
  config,
  crash,
  create,
  createOnOvh1,
  expectDecision,
  type Row,
  refused,
  right,
  type Typed,
  text,
} from './scenario.ts';

const DEBIAN = 'debian-13-standard_13.1-2_amd64';
const ALPINE = 'alpine-3.22-default_1_amd64';
const volid = (name: string, storage = 'local') => `${storage}:vztmpl/${name}.tar.zst`;
const templates =
  (...names: readonly string[]): Given =>
  ({ world }) => {
    world.templates['ovh1'] = names.map((name) => ({ name, storage: 'local', volid: volid(name) }));
  };
const offered = (...names: readonly string[]) =>
  all(
    right('Datastore.AllocateTemplate'),
    world({ offered: names.map((name) => ({ name, file: `${name}.tar.zst`, from: 'mirror.example' })) }),
  );
const onOvh = (number: number) => ({ node: `ovh${number}` });
const reversed: Given = ({ world }) => void world.nodes.reverse();

// biome-ignore format: this is a table
test.each<Row>([
  ['the most free memory wins', {}, onOvh(4), node('ovh4', { memoryUsed: GIB })],
  ['the name breaks a tie', {}, onOvh(1), node('ovh2', { memoryUsed: 20 * GIB })],
  ['it does so in any order of the list', {}, onOvh(1), node('ovh2', { memoryUsed: 20 * GIB }), reversed],
  ['the approved node stays', {}, onOvh(4), approved({}, { target: { kind: 'guest', id: '100', name: 'newbie', node: 'ovh4' } })],
  ['a drained node is passed over', {}, onOvh(2), drained('ovh1')],
  ['having the template beats a download', {}, onOvh(2), templates(), offered(DEBIAN)],
  ['a download beats a refusal', { template: 'alpine' }, onOvh(1), offered(ALPINE)],
  ['with all nodes off there is none', {}, refused('conflict', 'No node is online'), off('ovh1', 'ovh2', 'ovh3', 'ovh4'), drained('ovh1')],
  ['with all targets off, the way out is named', {}, refused('unavailable', 'choose replicate:ovh2 or replicate:no'), off('ovh3', 'ovh4')],
  ['each node gives its reason', { storage: 'tank' }, refused('conflict', 'No node can', 'ovh4', 'ovh1', 'tank', 'change what does not fit'), drained('ovh4')],
  ['a default that fits nowhere blames the config', {}, refused('conflict', '"storage: local-zfs"'), config({ storage: 'tank' })],
  ['a template that could be downloaded is not blamed', { storage: 'tank' }, refused('conflict', 'change what does not fit'), config({ template: 'alpine' }), offered(ALPINE)],
  ['silence is no conflict', {}, refused('unavailable'), world({ broken: { templates: 'timeout' } })],
  ['a bug is no refusal', {}, CRASHES, answers({ templates: crash })],
])('the node, where none is named: %s', (_name, ...row) => expectDecision(create, ...row));

const FREE = text('Free on local-zfs: 412 GiB');
const MEMORY = text('ovh1: 20/64 GiB');
const noTargets = config({ replicateTo: [] });

// biome-ignore format: this is a table
test.each<Row>([
  ['further disks are backed up and replicated', { disk: '10,/srv=20' }, { diskGiB: 10, mounts: [{ path: '/srv', gib: 20 }], 'sent mp0': 'local-zfs:20,mp=/srv,backup=1' }],
  ['unknown room is not zero', {}, { facts: [text('unknown'), MEMORY] }, storage('local-zfs', { free: undefined })],
  ['the default storage is found in any case', {}, { storage: 'local-zfs' }, config({ storage: 'LOCAL-ZFS' })],
  ['without a usable one the config is not blamed', {}, refused('not-found', /[^\]]$/), config({ storage: 'tank' }), storage('local-zfs', { active: false })],
  ['a typed storage needs no default', { storage: 'local-zfs' }, { storage: 'local-zfs' }, config({ storage: 'tank' })],
  ['a missing replica is news where the config wants one', { replicate: 'no' }, { replicateTo: null, replicationJob: null, schedule: null, facts: [FREE, MEMORY, text('Not replicated', 'ovh1')] }],
  ['elsewhere it is not', {}, { replicateTo: null, facts: [FREE, MEMORY] }, noTargets],
  ['shared storage needs none', {}, { needsNoReplica: 'shared-storage', replicateTo: null, facts: [FREE, MEMORY] }, storage('local-zfs', { shared: true })],
  ['nor does a single node', { replicate: 'no' }, { needsNoReplica: 'single-node' }, world({ nodes: fourNodes().nodes.slice(0, 1) })],
  ['yes needs a target', { replicate: 'yes' }, refused('bad-input', 'names no node'), noTargets],
  ['the node itself is none', {}, refused('bad-input', 'only to ovh1'), config({ replicateTo: ['OVH1'] })],
  ['not even when it is typed', { replicate: 'ovh1' }, refused('bad-input', 'replicate:')],
  ['a target that is off is passed over, and the card says so', {}, { replicateTo: 'ovh4', facts: [FREE, MEMORY, text('Replica on ovh4', 'ovh3 is offline')] }, off('ovh3')],
  ['a later one that is off is no news', {}, { replicateTo: 'ovh3', facts: [FREE, MEMORY] }, off('ovh4')],
  ['the approved target stays when the usual one is back', {}, { replicateTo: 'ovh4' }, approved({ replicateTo: 'ovh4' })],
  ['with all targets off, another node is offered', {}, refused('unavailable', 'ovh3 is offline', 'choose replicate:ovh2 or replicate:no'), off('ovh3', 'ovh4')],
  ['a misspelt target does not get the own node offered', { replicate: 'ovh9' }, refused('not-found', 'node: replicate:ovh2, replicate:ovh3, replicate:ovh4')],
  ['the target needs the storage', { storage: 'tank' }, refused('conflict', 'ovh3'), storage('tank', {}, 'ovh1')],
  ['a broken schedule blames the config', {}, refused('bad-input', 'replicateSchedule'), config({ replicateSchedule: 'often' })],
  ['the right to replicate may come from the pool', {}, { replicateTo: 'ovh3' }, world({ permissions: { '/pool/chatops': ['VM.Replicate'] } })],
  ['unread rights are said', {}, { facts: [FREE, MEMORY, text('not checked: timeout')] }, unanswered('permissions')],
])('disks and replicas: %s', (_name, ...row) => expectDecision(createOnOvh1, ...row));

test('disks and replicas: the config decides', () =>
  expectDecision(
    createOnOvh1,
    {},
    {
      'sent rootfs': 'local-zfs:8',
      mounts: undefined,
      replicateTo: 'ovh3',
      replicationJob: '100-0',
      schedule: '*/5',
      needsNoReplica: undefined,
      facts: [FREE, MEMORY],
      reserves: expect.arrayContaining(['replication/off/100-0']),
      guards: expect.arrayContaining(['node-online:ovh3']),
    },
  ));

test('disks and replicas: the plan rests on the room for all of them', () =>
  expectDecision(
    createOnOvh1,
    { disk: '10,/srv=20', replicate: 'no' },
    {
      guards: [
        'node-online:ovh1',
        `template:ovh1/${volid(DEBIAN)}`,
        'storage:ovh1/local-zfs',
        'free:ovh1/local-zfs>=30GiB',
        'bridge:ovh1/vmbr0',
        'vmid-free:100',
        'hostname-free:newbie',
        'address-free:10.1.0.100',
      ],
    },
  ));

test('disks and replicas: a missing one gets the usable storages, the largest first', () =>
  expectDecision(
    createOnOvh1,
    {},
    refused('not-found', 'of storage:big, storage:local-zfs, storage:small. ', '"storage: big"', '[unfit-default]'),
    config({ storage: 'tank' }),
    storage('small'),
    storage('big', { free: 900 * GIB }),
    storage('dead', { active: false }),
  ));

test('disks and replicas: only nodes with the storage are offered', () =>
  expectDecision(
    createOnOvh1,
    { storage: 'tank', replicate: 'ovh3' },
    refused('unavailable', 'choose replicate:ovh4 or replicate:no'),
    off('ovh3'),
    storage('tank', {}, 'ovh1'),
    storage('tank', {}, 'ovh4'),
  ));

const SIX = [1, 2, 3, 4, 5, 6].map((number) => `own${number}_1.0`);
const nas = (parts: Partial<Storage> = {}) => storage('nas', { content: ['vztmpl'], ...parts });

// biome-ignore format: this is a table
test.each<Row>([
  ['a sure match needs no list of downloads', {}, { 'sent ostemplate': volid(DEBIAN), downloadFrom: undefined }, answers({ offeredTemplates: crash })],
  ['it does not stand in for a stock template', {}, { templateName: DEBIAN }, templates('debian-13-mail'), offered(DEBIAN)],
  ['unless another is wanted by now', {}, { templateName: DEBIAN, downloadFrom: undefined }, templates(DEBIAN, ALPINE), approved({ template: volid(ALPINE), downloadFrom: 'mirror.example' })],
  ['it may be on an unread storage', { template: 'alpine' }, refused('unavailable', 'nas could not be read'), nas({ active: false })],
  ['the config is not blamed for that', {}, refused('unavailable', /[^\]]$/), nas({ active: false }), templates(ALPINE)],
  ['a typo gets the similar names', { template: 'alpime' }, refused('not-found', 'offers none', new RegExp(`of template:${ALPINE}$`)), offered(ALPINE)],
  ['another name gets five of the node', { template: 'gentoo' }, refused('not-found', 'gentoo. Next', /own5_1.0, or download it there$/), templates(...SIX)],
  ['a node without any gets the command', {}, refused('not-found', /pveam download local debian-13…$/), templates()],
  ['another processor is named as the cause', { template: 'gentoo_1_arm64' }, refused('not-found', 'for arm64', 'are for amd64. '), templates(DEBIAN, 'own')],
  ['the same processor is not', { template: 'gentoo_1_amd64' }, refused('not-found', 'has no template')],
  ['nor is an unknown one', { template: 'gentoo_1_arm64' }, refused('not-found', 'has no template'), templates('own')],
  ['a missing default gets a line without the version', {}, refused('not-found', 'download it there. For', '"template: own1"', '[unfit-default]'), templates(...SIX)],
])('the template: %s', (_name, ...row) => expectDecision(createOnOvh1, ...row));

test('the template: a home-made one serves where nothing better is offered', () =>
  expectDecision(
    createOnOvh1,
    {},
    { templateName: 'debian-13-mail' },
    templates('debian-13-mail'),
    answers({ offeredTemplates: async () => failure('no-privilege') }),
  ));

test('the template: the approved one stays', () =>
  expectDecision(
    createOnOvh1,
    {},
    { templateName: 'debian-13-mail', downloadFrom: undefined, steps: 'create, start, replicate' },
    templates(DEBIAN, 'debian-13-mail'),
    approved({ template: volid('debian-13-mail') }),
  ));

test('the template: an approved download stays when somebody else has done it', () =>
  expectDecision(
    createOnOvh1,
    {},
    { template: volid(DEBIAN), downloadFrom: 'mirror.example' },
    approved({ template: volid(DEBIAN), downloadFrom: 'mirror.example' }),
  ));

test('the template: a default that may not be downloaded gets a line without the version', () =>
  expectDecision(
    createOnOvh1,
    {},
    refused('no-privilege', 'pveam download local', 'ovh1 has template:own1', 'own5_1.0. For'),
    templates(...SIX),
    offered(DEBIAN),
    world({ permissions: {} }),
  ));

const goesTo = (id: string) => ({ template: volid(DEBIAN, id) });
const isUnread = (id: string) =>
  answers({
    templates: async () => ({ found: [], unread: [{ ...fourNodes().storages['ovh1']![1]!, id, why: 'timeout' }] }),
  });

// biome-ignore format: this is a table
test.each<Row>([
  ['the download comes first', {}, { ...goesTo('local'), steps: text(/^[^,]+, create/), guards: expect.arrayContaining([`template-offered:ovh1/${DEBIAN}.tar.zst`]) }],
  ['more room wins', {}, goesTo('nas'), nas()],
  ['less room loses', {}, goesTo('local'), nas({ free: 2 * GIB })],
  ['a shared one wins with 1 GiB', {}, goesTo('nas'), nas({ shared: true, free: GIB })],
  ['but not with less', {}, goesTo('local'), nas({ shared: true, free: GIB - 1 })],
  ['unknown room is tried', {}, goesTo('nas'), nas({ shared: true, free: undefined })],
  ['a disabled one is passed over', {}, goesTo('local'), nas({ active: false, disabled: true })],
  ['so is an unread one', {}, goesTo('local'), nas(), isUnread('nas')],
  ['so is one that the token may not fill', { replicate: 'no' }, goesTo('local'), nas(), world({ permissions: { '/storage/local': ['Datastore.AllocateTemplate'] } })],
  ['the only one must answer', {}, refused('unavailable', 'local could not'), isUnread('local')],
  ['it must have room', {}, refused('conflict', '512 MiB', 'local'), storage('local', { free: GIB / 2 })],
  ['there must be one', {}, refused('not-found', 'no storage that takes'), storage('local', { content: ['iso'] })],
])('the storage for a download: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, templates(), offered(DEBIAN), ...given),
);

async function verdict({ given = {}, archive }: { given?: Typed; archive?: Typed }, { everything }: Context) {
  const creation = { type: 'qemu', given, archived: archive && parseGuestSetup(archive), starts: true } as const;
  const verdicts = await checkCanBeCreatedOn(['ovh1', 'ovh2'], creation, everything);
  const { against, risks } = verdicts.get('ovh1')!;
  return { nodes: [...verdicts.keys()], codes: [...against, ...risks].map(({ code }) => code), why: against[0]?.why };
}
const FITS = { codes: [] };
const nic = (bridge: string) => `virtio=BC:24:11:00:00:01,bridge=${bridge}`;
const ON_TANK = { scsi0: 'tank:vm-120-disk-0,size=8G' };

// biome-ignore format: this is a table
test.each<Row<{ given?: Typed; archive?: Typed }>>([
  ['only the named nodes that are up are judged', {}, { nodes: ['ovh1'] }, off('ovh2')],
  ['disks may fill their storage', { given: { scsi0: 'local-zfs:400', scsi1: 'local-zfs:12', scsi2: 'tank:100' } }, FITS, storage('tank')],
  ['together they may not need more', { given: { scsi0: 'tank:60', scsi1: 'tank:41' } }, { codes: ['room:tank'], why: text('101 GiB', 'tank of ovh1', '100 GiB') }, storage('tank')],
  ['unknown room refuses nothing', { given: { scsi0: 'tank:101' } }, FITS, storage('tank', { free: undefined })],
  ['nor do unread storages', { given: { scsi0: 'tank:101' } }, { why: undefined }, unanswered('storages')],
  ['a missing storage is not called full', { given: { scsi0: 'tank:101' } }, { codes: ['storage:tank'] }],
  ['a restore is not measured by its disks', { given: { scsi0: 'local-zfs:900' }, archive: ON_TANK }, FITS],
  ['its disks need their old storage', { archive: ON_TANK }, { codes: ['storage:tank'] }],
  ['or the given one', { archive: ON_TANK, given: { storage: 'pond' } }, { codes: ['storage:pond'] }],
  ['an ISO image stays where it is', { archive: { ide2: 'isos:iso/a.iso,media=cdrom' }, given: { storage: 'local-zfs' } }, { why: text('isos') }],
  ['it must still be there', { archive: { ide2: 'local:iso/a.iso,media=cdrom' } }, { why: text('a.iso') }],
  ['a given card replaces only its own', { archive: { net0: nic('old'), net1: nic('lan') }, given: { net0: nic('vmbr0') } }, { codes: ['bridge:lan'] }, right('SDN.Use')],
  ['only a bridge that exists needs a right', { given: { net0: nic('vmbr0'), net1: nic('lan') } }, { codes: ['right:vmbr0', 'bridge:lan'] }, right('SDN.Audit')],
  ['the memory of the backup counts', { archive: { memory: '900000' } }, { codes: [text('memory')] }],
  ['so do its cores', { archive: { cores: '64' } }, { why: text('64') }],
  ['given sizes replace them', { archive: { memory: '900000', cores: '64' }, given: { memory: '512', cores: '1' } }, FITS],
])('whether a new VM can run on ovh1: %s', (_name, ...row) => expectDecision(verdict, ...row));

test('whether a new VM can run on ovh1: the right to a vnet is that of its zone', () =>
  expectDecision(
    verdict,
    { given: { net0: nic('vmbr0') } },
    { why: text('/sdn/zones/dmz/') },
    right('SDN.Audit'),
    answers({ vnetZones: async () => new Map([['vmbr0', 'dmz']]) }),
  ));

// biome-ignore format: this is a table
test.each<Row>([
  ['only the hook script goes', { hookscript: 'local:snippets/a.sh', cicustom: 'user=local:snippets/b.yml' }, ['cicustom']],
  ['there may be none', {}, []],
])('the snippets of a copy: %s', (_name, ...row) =>
  expectDecision(
    (settings: Typed) => withoutHookScript(parseGuestSetup(settings)).snippets?.map(({ key }) => key) ?? [],
    ...row,
  ),
);

/** A bystander that is known to hang must answer a ping first, while a node that the plan needs is simply asked. */
async function nodesWaitedFor(typed: Typed, context: Context) {
  const waitedFor = new Set(['ovh1', 'ovh2', 'ovh3', 'ovh4']);
  await withDeadline(async () => {
    await unlessFailed(() => create(typed, context));
    for (const name of waitedFor) {
      const hanging = { cluster: 'off', node: name, isKnownToHang: true, ping: async () => waitedFor.delete(name) };
      await asOptional(() => awaitAnswer(hanging, async () => {}));
    }
  });
  return [...waitedFor];
}

// biome-ignore format: this is a table
test.each<Row>([
  ['it waits for the chosen one and that of the replica', {}, ['ovh1', 'ovh3']],
  ['it waits for the only candidate, fit or not', { storage: 'tank' }, ['ovh4'], off('ovh1', 'ovh2', 'ovh3')],
  ['it waits for the approved one, fit or not', { storage: 'tank' }, ['ovh2'], approved({}, { target: { kind: 'guest', id: '100', name: 'newbie', node: 'ovh2' } })],
])('the nodes that a plan waits for: %s', (_name, ...row) => expectDecision(nodesWaitedFor, ...row));
