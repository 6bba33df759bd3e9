import { test } from 'vitest';
import { checkCanBeCreatedOn, withoutHookScript } from '../../../../handlers/guest/placement/new-guest.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { off, storage, unanswered } from '../../../support/commands/scenario.ts';
import { answers, type Context, expectDecision, type Row, right, type Typed, text } from '../../ct/create/scenario.ts';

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
