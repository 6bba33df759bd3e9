import { expect, test } from 'vitest';
import { describeNowhere, findGuestsNowhere } from '../../../../src/core/alerts/guests-nowhere.ts';
import type { LastSeenGuest } from '../../../../src/core/cluster/last-seen.ts';
import { AWAY_RECORDS, type SetAside, setAsideKey } from '../../../../src/core/store/set-aside.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';

const ledger = { vmid: 310, type: 'lxc', name: 'ledger' } as const;
const MAC = 'bc:24:11:00:03:10';
const aside: SetAside = {
  ...ledger,
  cluster: 'north',
  node: 'alder',
  digest: 'd',
  mac: MAC,
  addresses: [],
  volumes: [],
  until: 100,
  isNumberHeld: true,
  mayGoHome: false,
};

interface Site {
  readonly records?: readonly SetAside[];
  readonly north?: readonly Partial<LastSeenGuest>[];
  readonly south?: readonly Partial<LastSeenGuest>[] | 'never seen';
  /** The record is that of a restore in its own cluster, whose request is in this state. */
  readonly restore?: string;
  /** The cluster that has written its record after the other. */
  readonly last?: string;
  /** Requests that are done, the earliest first. A shutdown says who sets the guest aside. */
  readonly done?: readonly (readonly [cluster: string, command: string, asideBy?: string])[];
}

function find({ records = [aside], north = [], south = [], restore, last, done = [] }: Site) {
  const entries = async (shelf: string) =>
    (shelf === AWAY_RECORDS && restore ? [] : records).map((value) => ({
      shelf,
      key: setAsideKey(value),
      value,
      run: 'r',
      at: value.cluster === last ? 500 : 0,
    }));
  const intent = { wasRunning: true, onward: { cluster: 'south' } };
  return findGuestsNowhere('north', {
    clusters: ['north', 'south'],
    kept: { entries } as never,
    request: async () => ({ state: restore ?? 'done', plan: { intent } }) as never,
    requests: async ({ commands }) =>
      done.flatMap(([cluster, command, asideBy], n) => {
        const target = { id: '310', vmid: 310, name: 'ledger', identity: MAC };
        const plan = { target, intent: { asideBy, type: 'lxc', node: 'alder', until: 100 } };
        return commands?.includes(command) ? ({ id: 'r', cluster, endedAt: 600 + n, plan } as never) : [];
      }),
    lastSeen(name) {
      const guests = name === 'north' ? north : south;
      return guests === 'never seen' ? undefined : ({ guests } as never);
    },
    now: 1000,
  });
}

// biome-ignore format: one case on each line
test.each<[string, boolean, Site]>([
  ['no cluster has it', true, {}],
  ['its config is not set aside yet', false, { north: [ledger] }],
  ['it was restored in the other cluster', false, { south: [ledger] }],
  ['it is being restored there', false, { south: [{ ...ledger, name: 'CT310', lock: 'create' }] }],
  ['it was renamed there', false, { south: [{ ...ledger, name: 'books', macs: [MAC] }] }],
  ['a stranger has its number there', true, { south: [{ ...ledger, name: 'books', macs: ['bc:24:11:ff:ff:ff'] }] }],
  ['a stranger has its name there', true, { south: [{ ...ledger, vmid: 7 }] }],
  ['the other cluster was never listed', false, { south: 'never seen' }],
  ['the other cluster has set it aside since', false, { records: [aside, { ...aside, cluster: 'south', until: 200 }] }],
  ['the other cluster had set it aside before', true, { records: [aside, { ...aside, cluster: 'south', until: 50 }] }],
  ['both had planned that at once, and the other did it last', false, { records: [aside, { ...aside, cluster: 'south' }], last: 'south' }],
  ['the older copy was set aside while its move waited', true, { records: [aside, { ...aside, cluster: 'south', until: 200 }], last: 'north' }],
  ['its number was released', false, { records: [{ ...aside, isNumberHeld: false }] }],
  ['a recovery is restoring it', false, { restore: 'running' }],
  ['that recovery has failed', true, { restore: 'failed' }],
  ['that was left to root', true, { records: [], done: [['north', 'ct shutdown', 'root']] }],
  ['root has not typed its line yet', false, { records: [], north: [ledger], done: [['north', 'ct shutdown', 'root']] }],
  ['it was only shut down', false, { records: [], done: [['north', 'ct shutdown']] }],
  ['that was left to root, and it was destroyed since', false, { records: [], done: [['north', 'ct shutdown', 'root'], ['south', 'ct destroy']] }],
  ['that was left to root after an earlier destroy', true, { records: [], done: [['north', 'ct destroy'], ['north', 'ct shutdown', 'root']] }],
  ['root has set it aside in the other cluster since', false, { done: [['south', 'ct shutdown', 'root']] }],
])('if %s, a guest that was set aside is named: %s', async (_, isNamed, site) => {
  expect((await find(site)).map(({ vmid }) => vmid)).toEqual(isNamed ? [310] : []);
});

test('guests that went the same way share the way on, and have the way back', async () => {
  const found = await find({ records: [aside, { ...aside, vmid: 311, name: 'wiki', mac: undefined }] });
  expect(describeNowhere(found).map(cardTextAsString)).toEqual([
    'These are set aside on alder, and exist in no cluster: 310 ledger, 311 wiki. Details has the way back. ' +
      'To restore them from a backup: {root}restore vmid:310,311 overwrite:yes start:yes cluster:south',
    'To take 310 ledger back as it is: {root}recover vmid:310 target:alder cluster:north',
  ]);
});

test('only root can take back a guest that was left to root', async () => {
  const found = await find({ records: [], done: [['north', 'ct shutdown', 'root']] });
  expect(describeNowhere(found).map(cardTextAsString)).toEqual([
    expect.stringMatching(/^310 ledger was left for root to set aside on alder.*restore vmid:310 .* cluster:south$/),
    expect.stringContaining('/etc/pve/nodes/alder/lxc/310.conf.kept-N'),
  ]);
});
