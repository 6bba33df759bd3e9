import { expect, test } from 'vitest';
import { planBackToKeptDisks } from '../../../../handlers/guest/recover/back-to-kept-disks.ts';
import { Failed, plainFailure } from '../../../../src/core/failure.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { standbyReport } from '../../../support/commands/fake-copies.ts';
import {
  answering,
  around,
  contextOf,
  failure,
  type Given,
  guest,
  itsJob,
  off,
  scenarioWith,
  ssh,
  underHa,
  world,
} from '../../../support/commands/scenario.ts';
import { keeping, OLD_DISK, setAside } from '../../../support/commands/set-aside.ts';

const PRESENT = 'local-zfs:subvol-103-disk-0';
const node = (old: Record<string, string> = {}, more: Partial<NodeReader> = {}) => {
  const kept = [{ file: '103.conf.kept-1', digest: setAside().digest, config: { rootfs: OLD_DISK, ...old } }];
  return ssh({
    hello: async () => ({ verbs: ['guest.return'] }) as never,
    lostGuest: async () => ({ digest: 'b', config: { rootfs: PRESENT }, kept }) as never,
    dryRun: async () => ({}) as never,
    ...more,
  });
};
const disksOn = (byNode: Record<string, string[]>) => answering({ disksOf: async (at) => byNode[at.node] ?? [] });

function plan(...given: Given[]) {
  const kept = around({ kept: keeping([setAside()], 0, { since: 5, unsaved: [] }) });
  const jobElsewhere = itsJob({ target: 'ovh4', disabled: true });
  const scenario = scenarioWith(jobElsewhere, kept, node(), disksOn({ ovh1: [PRESENT], ovh2: [OLD_DISK] }), ...given);
  return planBackToKeptDisks({ vmid: '103', target: 'ovh2' }, 'lxc', contextOf(scenario));
}

test('replication is paused and the present disks are recorded before the swap', async () => {
  const steps = (await plan(itsJob({ disabled: false })))?.steps ?? [];
  const names = ['pause-103-0', 'shutdown', 'hold', 'contents', 'swap', 'keep', 'forget', 'start'];
  expect(steps.map(({ name }) => name).filter((name) => name !== 'pause-103-1')).toEqual(names);
  expect(steps.find(({ name }) => name === 'contents')?.call).toMatchObject({ value: { since: 5 } });
});

const pools = answering({ zfsPools: async () => new Map([['local-zfs', 'rpool/data']]) });
const dataset = OLD_DISK.replace('local-zfs:', 'rpool/data/');

// biome-ignore format: this is a table
test.each<[string, Given]>([
  ['were recorded as a standby’s', around({ kept: keeping([setAside()], 0, { unsaved: [OLD_DISK], standbyAt: 7 }) })],
  ['are known as the copy of another cluster’s guest', world({ foreignCopies: standbyReport(103, 'ovh2', { dataset, usedBy: undefined }) })],
])('the sender has to be stopped before a guest goes back to disks that %s', async (_, given) => {
  const { observations, risks, steps } = (await plan(pools, given))!;
  expect(risks?.map(({ code }) => code)).toContain('sender-returns');
  expect(observations?.at(-1)?.value).toContain(`zfs hold against-sender ${dataset}@`);
  expect(steps.slice(-2).map(({ name }) => name)).toEqual(['takeover', 'start']);
});

test('a disk that was added after the restore is recorded as an only copy, although backups include it', async () => {
  const added = 'local-zfs:subvol-103-disk-1';
  const { volumes } = parseGuestSetup({ rootfs: PRESENT, mp0: `${added},mp=/new,backup=1` });
  const steps = (await plan(guest(103, { volumes }), disksOn({ ovh1: [PRESENT, added], ovh2: [OLD_DISK] })))?.steps;
  expect(steps?.find(({ name }) => name === 'contents')?.call).toMatchObject({ value: { unsaved: [added] } });
});

// biome-ignore format: this is a table
test.each<[string, RegExp, ...Given[]]>([
  ['one of its old disks is missing', /no longer has all/, node({ mp0: 'local-zfs:subvol-103-disk-8,mp=/srv' })],
  ['all are gone', /no longer has all/, disksOn({})],
  ['their config is gone', /no longer their configuration/, node({}, { lostGuest: async () => ({ config: {} }) as never })],
  ['their node is off', /ovh2/, off('ovh2')],
  ['HA manages it', /HA manages/, underHa(103)],
  ['it is locked', /lock/i, guest(103, { lock: 'backup' })],
  ['the node forbids it, and root gets lines', /pct shutdown 103 && mv .*kept-1 /, node({}, { dryRun: async () => failure('forbidden') })],
  ['its present disks are on a third node', /present disks are on ovh3/, guest(103, { status: 'stopped' }), disksOn({ ovh2: [OLD_DISK], ovh3: [PRESENT] })],
])('a guest does not go back if %s', async (_, why, ...given) => {
  const error: unknown = await plan(...given).catch((thrown) => thrown);
  expect(error instanceof Failed && Object.values(plainFailure(error.failure)).join()).toMatch(why);
});

test('a stopped guest whose present disks are on the target gets those', async () => {
  expect(await plan(guest(103, { status: 'stopped' }), disksOn({ ovh2: [OLD_DISK, PRESENT] }))).toBeUndefined();
});

test.each([
  ['an outage', true, { since: 5 }, setAside().until],
  ['an earlier way back', false, { since: 5 }, 5],
  ['a standby', false, { standbyAt: 7 }, 7],
  ['a twin', false, {}, undefined],
])('on disks that %s has left, the guest lacks its work since they parted', async (_, mayGoHome, contents, since) => {
  const kept = around({ kept: keeping([setAside({ mayGoHome })], 0, { ...contents, unsaved: [] }) });
  const danger = (await plan(kept, guest(103, { status: 'running' })))?.risks?.find(
    ({ code }) => code === 'older-copy',
  );
  expect(danger?.claims?.map((claim) => claim.since)).toEqual([since]);
});
