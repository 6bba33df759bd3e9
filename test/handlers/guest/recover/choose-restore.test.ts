import { expect, test } from 'vitest';
import { chooseRestore } from '../../../../handlers/guest/recover/choose-restore.ts';
import { planContext } from '../../../support/commands/call-command.ts';
import type { FakeWorld } from '../../../support/commands/fake-cluster-reader.ts';
import {
  AMONG_SEVERAL,
  CONTAINER,
  changeGuest,
  type Outage,
  recovering,
  VM,
  volidOf,
  wordsOf,
  worldAfter,
} from './lost-guest.ts';

async function choose(outage: Outage, more: object = {}) {
  const { world, around } = worldAfter(outage);
  const context = { ...planContext(world, around), ...more };
  return chooseRestore(
    await context.reader.findGuest('117'),
    { vmid: '117' },
    { candidates: ['ovh4'] },
    context as never,
  );
}

const UNSAVED = { ...CONTAINER, mp0: 'local-zfs:subvol-117-disk-1,mp=/data,size=8G' };
const TUN = { ...CONTAINER, lxc0: 'lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file' };
const WITH_CD = { ...VM, ide2: 'local:iso/gone.iso,media=cdrom' };
const mayEmpty = (world: FakeWorld) => world.permissions['/']?.push('VM.Config.CDROM');
const several = { joint: AMONG_SEVERAL };

// biome-ignore format: this is a table
test.each<[string, Outage, object, string]>([
  ['that is whole', {}, several, 'whole'],
  ['that somebody may not restore', {}, { isDenied: () => true }, 'You may not restore it'],
  ['that would lack a disk, alone', { config: UNSAVED }, {}, 'lacks mp0 /data'],
  ['that would lack a disk, among several', { config: UNSAVED }, several, 'recover it alone'],
  ['whose backup may be another’s, among several', { arrange: (world) => Object.assign(world.backups[0]!, { owner: 'unknown' }) }, several, 'recover it alone'],
  ['with a raw line, alone', { config: TUN }, {}, 'lacks lxc.mount.entry'],
  ['with a raw line, among several', { config: TUN }, several, 'root'],
  ['that is privileged', { config: { ...CONTAINER, unprivileged: '0' } }, {}, 'root'],
  ['that is privileged and would lack a disk', { config: { ...UNSAVED, unprivileged: '0' } }, {}, 'root lacks mp0 /data'],
  ['whose CD is missing', { config: WITH_CD, arrange: mayEmpty }, several, 'empties ide2'],
  ['whose CD is missing and cannot be taken out, alone', { config: WITH_CD }, {}, 'lacks local:iso/gone.iso'],
  ['whose CD is missing and cannot be taken out, among several', { config: WITH_CD }, several, 'recover it alone'],
])('a guest %s', async (_, outage, more, expected) => {
  const inWords = choose(outage, more).then(({ whyRoot, lacks, drives }) => {
    const words = [whyRoot && 'root', lacks.length > 0 && `lacks ${lacks.join()}`, drives[0] && `empties ${drives[0].key}`];
    return `<${words.filter(Boolean).join(' ') || 'whole'}>`;
  });
  const outcome = await wordsOf(inWords);
  expect(outcome).toContain(outcome.startsWith('<') ? `<${expected}>` : expected);
});

// biome-ignore format: this is a table
test.each<[string, string[], string[], string[] | undefined, boolean]>([
  ['are those of the backup', ['a', 'b'], ['b', 'a'], undefined, false],
  ['have one more', ['a', 'b'], ['a'], ['a', 'b'], false],
  ['were all removed', [], ['a'], [], false],
  ['have one more that only admins may set', ['a', 'paid'], ['a'], undefined, true],
])('the present tags %s', async (_, tags, inBackup, expected, isNamed) => {
  const arrange = (world: FakeWorld) => {
    changeGuest(world, { tags });
    world.archived = { [volidOf({})]: { tags: inBackup } };
    world.tagRules = { registered: ['paid'] };
  };
  const chosen = await choose({ arrange });
  expect(chosen.tags).toEqual(expected);
  expect(chosen.facts.some(({ label }) => label.includes('tags'))).toBe(isNamed);
});

const withTank = (world: FakeWorld) => world.storages['ovh2']?.push({ ...world.storages['ovh4']![0]!, id: 'tank' });

// biome-ignore format: this is a table
test.each<[string, Outage, string]>([
  ['a new and empty pool takes its guest back', { pool: 'empty' }, 'ovh2 local-zfs'],
  ['another node comes before another storage', { pool: 'failed', arrange: withTank }, 'ovh4 local-zfs'],
  ['a failed pool that is listed as active takes nothing', { pool: 'failed', arrange: withTank, options: { target: 'ovh2' } }, 'ovh2 tank'],
  ['a guest with a hook script stays on its node', { pool: 'failed', arrange: withTank, config: { ...CONTAINER, hookscript: 'local:snippets/a.sh' } }, 'ovh2 tank'],
])('%s', async (_, outage, expected) => {
  const { call, probe } = (await recovering(outage)).steps.find(({ name }) => name === 'restore')!;
  expect(`${Reflect.get(probe, 'node')} ${Reflect.get(call, 'params').storage}`).toBe(expected);
});
