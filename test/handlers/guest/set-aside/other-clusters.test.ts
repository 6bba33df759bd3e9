import { expect, test } from 'vitest';
import { besideOtherGuests, readRestoreRoutes } from '../../../../handlers/guest/set-aside/other-clusters.ts';
import { fail } from '../../../../src/core/failure.ts';
import { parseGuestConfigFile } from '../../../../src/core/pve/guest-config.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';
import { contextOf, scenarioWith } from '../../../support/commands/scenario.ts';
import { CONTAINER } from '../recover/on-spare/lost-host.ts';
import { PBS } from './sample-routes.ts';

const GUEST = { vmid: 150, type: 'lxc', name: 'wiki', node: 'virt1', status: 'running' };
const settingsWith = (more: Record<string, object> = {}) => {
  const usual = Object.entries(parseGuestConfigFile(CONTAINER)).map(([key, now]) => [key, { now }] as const);
  return { settings: new Map<string, object>([...usual, ...Object.entries(more)]) };
};
const SAVED = backup(150, 6, { storage: 'pbs', volid: 'pbs:backup/ct/150/night' });
const THEIRS = { ...PBS, id: 'of-prod' };
const SPARE = {
  backupStorages: [THEIRS],
  vmidFree: true,
  permissions: new Map(),
  contents: [{ volid: 'of-prod:backup/ct/150/night' }],
  findDestroyedGuest: GUEST,
};
const PROD = { backupStorages: [PBS], storages: [{ id: 'pbs', active: true }], backupJobs: [], storedBackups: [SAVED] };

const answering = (answers: object) =>
  Object.fromEntries(
    Object.entries(answers).map(([name, answer]) => [
      name,
      async () =>
        answer === 'fails' ? fail('unavailable', { what: 'No answer', why: 'it is off', next: '' }) : answer,
    ]),
  );

interface Site {
  readonly spare?: object;
  readonly prod?: object;
  readonly guest?: object;
  readonly twins?: string[];
}

function routesOn({ guest, prod, spare, twins = [] }: Site) {
  const reader = { ...contextOf(scenarioWith()).everything, ...answering({ ...SPARE, ...spare }) };
  const clusters = [{ name: 'prod' }, { name: 'spare', reader }];
  const context = {
    clusters,
    reader: { name: 'prod' },
    everything: answering({ ...PROD, ...settingsWith(), ...prod }),
  };
  return readRestoreRoutes({ ...GUEST, ...guest } as never, twins, context as never);
}

const PENDING_MOUNT = settingsWith({ mp0: { next: '/srv/data,mp=/data' } });
const ENCRYPTED = { backupStorages: [{ ...PBS, encrypted: true }] };

// biome-ignore format: this is a table
test.each<[string, Site, string | undefined]>([
  ['reads the backup under another id', {}, undefined],
  ['has another namespace', { spare: { backupStorages: [{ ...PBS, settings: { ...PBS.settings, namespace: 'x' } }] } }, 'lacks-storage'],
  ['has the storage disabled', { spare: { backupStorages: [{ ...THEIRS, nodes: [] }] } }, 'lacks-storage'],
  ['has no key', { prod: ENCRYPTED }, 'lacks-key'],
  ['has another key', { prod: ENCRYPTED, spare: { ...ENCRYPTED, findDestroyedGuest: 'fails' } }, 'lacks-key'],
  ['has another guest under the number', { spare: { vmidFree: false } }, 'does-not-fit'],
  ['has a twin under it', { spare: { vmidFree: false, findDestroyedGuest: undefined }, twins: ['spare'] }, undefined],
  ['would need root', { prod: settingsWith({ unprivileged: { now: '0' } }) }, 'needs-root'],
  ['would need root for what the shutdown applies', { prod: PENDING_MOUNT }, 'needs-root'],
  ['would not, where that stays pending', { prod: PENDING_MOUNT, guest: { status: 'stopped' } }, undefined],
  ['lists no backup of another owner', { spare: { contents: [] } }, 'sees-no-backup'],
  ['lists none because there is none yet', { spare: { contents: [] }, prod: { storedBackups: [] } }, undefined],
  ['does not let the asker restore it', { spare: { findDestroyedGuest: undefined } }, 'not-allowed'],
  ['does not answer', { spare: { nodes: 'fails' } }, 'silent'],
])('the other cluster %s', async (_, site, expected) => {
  expect((await routesOn(site)).map(({ obstacle }) => obstacle?.kind)).toEqual([expected]);
});

test.each([
  ['a storage that no job writes to is passed over', [{ storage: 'own', vmids: [], exclude: [] }], ['own']],
  ['without jobs each storage on a server counts', [], ['pbs', 'own']],
])('%s', async (_, backupJobs, expected) => {
  const backupStorages = [PBS, { ...PBS, id: 'own' }, { ...PBS, id: 'local', settings: {} }];
  const storages = backupStorages.map(({ id }) => ({ id, active: true }));
  expect((await routesOn({ prod: { backupStorages, storages, backupJobs } })).map(({ place }) => place.id)).toEqual(
    expected,
  );
});

test.each<[string, string, string | undefined]>([
  ['take its room', 'spare', 'does-not-fit'],
  ['go to a third cluster', 'lab', undefined],
])('a guest fits alone, and the earlier ones of its request %s', async (_, cluster, expected) => {
  const [route] = await routesOn({ prod: { storedBackups: [] } });
  const filling = route!.places!.map(({ disks, node }) => ({
    cluster,
    claim: { node, memory: 0, disks: disks.map((disk) => ({ ...disk, least: disk.storage.free })) },
  }));
  const joint = { inTurn: (choose: (earlier: object[]) => unknown) => choose(filling) };
  expect((await besideOtherGuests({ type: 'lxc' }, route!, joint as never)).obstacle?.kind).toBe(expected);
});
