import { expect, test } from 'vitest';
import { planSetAside } from '../../../../handlers/guest/set-aside/plan.ts';
import type { Twin } from '../../../../src/core/twins/twin.ts';
import {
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

async function planned(...given: Given[]) {
  const context = contextOf(scenarioWith(guest(103, { onboot: true }), ...given));
  return planSetAside(await context.reader.findGuest('103'), {}, context as never);
}

// biome-ignore format: this is a table
test.each<[string, string, string[], ...Given[]]>([
  ['a stale twin that runs gets a danger', 'aside', ['newer-copy'], twin('here'), open],
  ['the pending settings of a stopped guest change nothing', 'aside', [], twin('here'), open, pending, guest(103, { status: 'stopped' })],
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
