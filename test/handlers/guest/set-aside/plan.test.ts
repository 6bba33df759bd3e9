import { expect, test } from 'vitest';
import { planSetAside, type SetAsideRequest } from '../../../../handlers/guest/set-aside/plan.ts';
import type { Twin } from '../../../../src/core/twins/twin.ts';
import {
  all,
  answering,
  contextOf,
  disks,
  failure,
  type Given,
  guest,
  inContext,
  scenarioWith,
  ssh,
  world,
} from '../../../support/commands/scenario.ts';
import { PBS } from './sample-routes.ts';

const twin = (stale: Twin['stale'], more: Partial<Twin> = {}) =>
  answering({
    twinsOf: async () => [
      { cluster: 'spare', node: 'virt2', state: 'runs', stale, isConnected: true, isAccepted: false, ...more },
    ],
  });
const lostGuest = async () => ({ config: {}, digest: 'a'.repeat(40) }) as never;
const open = ssh({ lostGuest, dryRun: async () => ({}) as never });
const closed = ssh({ lostGuest, dryRun: async () => failure('forbidden') });

const pending = world({ settings: { 103: { memory: { now: '512', next: '1024' } } } });

const stopped = guest(103, { status: 'stopped' });
const after = (...types: string[]) =>
  answering({ tasks: async () => ({ tasks: types.map((type, start) => ({ type, start, exit: 'OK' })) }) as never });

async function plannedFor(wanted: SetAsideRequest, ...given: Given[]) {
  const context = contextOf(scenarioWith(guest(103, { onboot: true }), ...given));
  return planSetAside(await context.reader.findGuest('103'), wanted, context as never);
}
const planned = (...given: Given[]) => plannedFor({}, ...given);

// biome-ignore format: this is a table
test.each<[string, string, string[], ...Given[]]>([
  ['a stale twin that runs gets a danger', 'aside', ['newer-copy'], twin('here'), open],
  ['the pending settings of a stopped guest change nothing', 'aside', [], twin('here'), open, pending, guest(103, { status: 'stopped' })],
  ['a standby copy that never ran has written nothing', 'aside', [], twin(undefined), open, stopped, after('vzrestore')],
  ['one that has run gets a danger', 'aside', ['newer-copy'], twin(undefined), open, stopped, after('vzrestore', 'vzstart')],
  ['a twin that may be the newer one gets a danger', 'aside', ['newer-copy'], twin(undefined), open],
  ['a twin that runs is warned of its disk that no backup holds', 'aside', ['newer-copy', 'not-in-backup'], twin('here'), open, disks(103, { mp0: 'local-zfs:subvol-103-disk-1,mp=/srv' })],
  ['a guest that is closed to the node program no longer starts at boot', 'start-at-boot', ['newer-copy'], twin('here'), closed],
  ['nor does one whose shutdown applies pending settings', 'start-at-boot', ['newer-copy'], twin('here'), open, pending],
  ['nor does one without the node program', 'start-at-boot', ['newer-copy'], twin('here')],
])('%s', async (_, lastStep, dangers, ...given) => {
  const { also = [], risks = [], steps } = await planned(...given);
  expect([steps.at(-1)?.name, risks.map(({ code }) => code)]).toEqual([lastStep, dangers]);
  expect(also.map(({ action }) => action)).toEqual(lastStep === 'aside' ? [] : ['ct.restore']);
});

// biome-ignore format: this is a table
test.each<[string, Partial<Twin>, RegExp]>([
  ['was restored', { lastRestore: { of: 'there', at: 1000 } }, /^Only this copy .* since the backup from which its twin was restored .* kept disks\.$/],
  ['was a standby', { lastRestore: { of: 'there', at: 1000, isStandby: true } }, /^Only this copy .* since one was copied from the other\. /],
  ['is the older one', { lastRestore: { of: 'here', at: 1000 } }, /^Only this copy .* since its restore of .* kept disks\.$/],
  ['may still run', { state: 'ran-when-last-seen' }, /kept disks\.$/],
  ['is stopped', { state: 'stopped' }, /unless you add backup:yes/],
])('the danger says what only this copy has, where its twin %s', async (_, other, says) => {
  expect((await planned(twin(undefined, other), open)).risks).toMatchObject([{ says: expect.stringMatching(says) }]);
});

// biome-ignore format: this is a table
test.each<[string, string, ...Given[]]>([
  ['on a site with one cluster', 'no copy in another cluster', open],
  ['if the bot runs in it', 'Bascule seems to run', twin('here'), open, inContext(({ bot }) => ({ bot: { ...bot, host: 'robotoff' } }))],
  ['if only root’s line is left to do', 'does not start at boot', twin('here'), guest(103, { status: 'stopped', onboot: false })],
])('a guest is refused %s', async (_, why, ...given) => {
  await expect(planned(...given)).rejects.toMatchObject({ why: expect.stringContaining(why) });
});

test('the record of a guest that is set aside on purpose does not let it go home', async () => {
  const calls = (await planned(twin('here'), open)).steps.map(({ call }) => call);
  const records = calls.flatMap((call) => (call as { value?: { mayGoHome?: boolean } }).value?.mayGoHome ?? []);
  expect(new Set(records)).toEqual(new Set([false]));
});

const SHARED_PLACE = { ...PBS, id: 'backups' };
/** A spare that reads the storage `backups`, and has nothing against the guest. */
const spare = all(
  world({ settings: { 103: { rootfs: { now: 'local-zfs:subvol-103-disk-0,size=8G' }, unprivileged: { now: '1' } } } }),
  answering({ backupStorages: async () => [SHARED_PLACE] }),
  inContext(({ clusters }) => {
    const empty = contextOf(scenarioWith(world({ guests: [] }))).everything;
    const reader = {
      ...empty,
      name: 'spare',
      backupStorages: async () => [SHARED_PLACE],
      permissions: async () => new Map(),
    };
    return { clusters: [...clusters, { name: 'spare', reader } as never] };
  }),
);
const underHa = (requested: string) =>
  world({ services: [{ sid: 'ct:103', node: 'ovh2', state: 'started', crmState: 'started', requested }] });
const MOVE = { backup: true };
const APPROVED = inContext(() => ({ previous: { intent: { until: 7, onward: { cluster: 'earlier' } } } as never }));
const LEFT_OUT = disks(103, { rootfs: 'local-zfs:subvol-103-disk-0', mp0: 'local-zfs:subvol-103-disk-1,mp=/srv' });

// biome-ignore format: this is a table
test.each<[string, SetAsideRequest, Given[], object]>([
  ['starts it again after a failure, if its twin is stopped', {}, [twin(undefined, { state: 'stopped' })], { shutdown: { undo: [{}] } }],
  ['does not start it again beside a twin that runs', {}, [twin('here')], { shutdown: expect.not.objectContaining({ undo: expect.anything() }) }],
  ['gives the shutdown the time that was typed', { timeout: 7 }, [twin('here')], { shutdown: { call: { params: { timeout: 7 } } } }],
  ['disables it in HA', {}, [twin('here'), underHa('started')], { disable: {} }],
  ['does not disable it twice', {}, [twin('here'), underHa('disabled')], { disable: undefined }],
  ['locks it, and keeps what the cards need', {}, [twin('here')], { locks: ['guest/off/103'], guards: ['guest:running'], intent: { asideBy: 'bot', wasRunning: true, onward: { cluster: 'spare', way: 'fetch' } } }],
  ['keeps its place in the order of starts', {}, [twin('here'), guest(103, { startup: 3 as never })], { intent: { startOrder: 3 } }],
  ['keeps the time and the way on that were approved', {}, [twin('here'), APPROVED], { intent: { until: 7, onward: { cluster: 'earlier' } } }],
  ['leaves the rest to a second request if settings are pending', {}, [twin('here'), pending], { intent: { asideBy: 'second-request' } }],
  ['leaves the rest to root if the node refuses', {}, [twin('here'), closed], { intent: { asideBy: 'root' } }],
  ['backs it up where the spare can read it', MOVE, [spare], { intent: { storage: 'backups', onward: { cluster: 'spare', way: 'restore' } }, dangers: [] }],
  ['warns of a disk that the backup leaves out', MOVE, [spare, LEFT_OUT], { dangers: ['not-in-backup'] }],
])('the plan %s', async (_, wanted, given, expected) => {
  const plan = await plannedFor(wanted, open, ...given);
  const step = (name: string) => plan.steps.find((one) => one.name === name);
  const dangers = plan.risks?.map(({ code }) => code);
  expect({ ...plan, shutdown: step('shutdown'), disable: step('disable'), dangers }).toMatchObject(expected);
});

test.each<[string, Twin['diskKeys'], string[]]>([
  ['lacks a disk', ['rootfs'], ['mp0']],
  ['has all disks', ['rootfs', 'mp0'], []],
  ['does not answer', undefined, []],
])('beside a twin that %s, the plan names the disks that stay behind whole', async (_, diskKeys, expected) => {
  const dataDisk = disks(103, { mp0: 'local-zfs:subvol-103-disk-1,mp=/srv,backup=1' });
  const { risks = [] } = await planned(twin('here', { diskKeys }), open, dataDisk);
  expect(risks.flatMap(({ claims = [] }) => claims.flatMap(({ disk }) => disk ?? []))).toEqual(expected);
  expect(risks[0]?.says.includes('Its twin lacks mp0.')).toBe(expected.length > 0);
});
