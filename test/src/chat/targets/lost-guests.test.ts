import { expect, test } from 'vitest';
import { selectLostGuests, toRecoveryOnSpare } from '../../../../src/chat/targets/lost-guests.ts';
import type { LastSeenGuest } from '../../../../src/core/cluster/last-seen.ts';
import { MAX_GUESTS_PER_REQUEST } from '../../../../src/core/commands/guest-selection.ts';
import { commandNamed } from '../../../support/commands/call-command.ts';
import { orRefusal, silent } from '../../../support/commands/outcomes.ts';

const guest = (vmid: number, more: Partial<LastSeenGuest> = {}): LastSeenGuest => ({
  ...{ vmid, type: 'lxc', name: `g${vmid}`, node: 'virt1', status: 'running', tags: [], template: false },
  ...{ wasRunning: true, ...more },
});
const guests = [guest(100), guest(101, { startup: 1, tags: ['db'] }), guest(102, { wasRunning: false })];
const lost = { name: 'prod', nodes: [{ name: 'virt1', online: true }], guests };

test.each([
  ['virt1', 1, [101, 100]],
  ['prod', 3, [101, 100]],
  ['g102', 3, [102]],
  ['tag:db,101', 1, [101]],
])('%s, of a cluster with %i nodes, selects %j', (terms, nodes, vmids) => {
  expect(selectLostGuests(lost, terms.split(','), nodes).guests.map(({ vmid }) => vmid)).toEqual(vmids);
});

test.each([
  ['virt1', /one of 3 nodes/],
  ['g999', /No guest g999/],
])('%s is refused for a cluster with three nodes', (term, why) => {
  expect(() => selectLostGuests(lost, [term], 3)).toThrow(why);
});

const tooMany = Array.from({ length: MAX_GUESTS_PER_REQUEST + 1 }, (_, n) => guest(100 + n, { tags: ['db'] }));

// biome-ignore format: this is a table
test.each<[string, string, LastSeenGuest[], RegExp]>([
  ['leaves the stopped guests out, and says so', 'prod', guests, /^2: Left out: 102 g102, stopped[^;]*$/],
  ['takes one of which that is unknown, and says so', 'prod', [guest(100, { wasRunning: undefined })], /^1: It is unknown whether 100/],
  ['takes as many as one request may', 'prod', tooMany, new RegExp(`^${MAX_GUESTS_PER_REQUEST}: Left out: .*one request takes`)],
  ['is refused if none ran', 'prod', guests.slice(2), /^Left out: 102/],
  ['takes all with a tag', 'tag:db', tooMany.slice(0, 2), /^2: $/],
  ['is refused if those are too many', 'tag:db', tooMany, /^One request takes at most/],
  ['is refused for a name that two guests have', 'g100', [guest(100), guest(101, { name: 'g100' })], /^Several guests/],
  ['does not take a node in a list for the whole cluster', 'virt1,g100', guests, /^No guest virt1/],
])('a recovery on a spare %s', async (_, terms, seen, expected) => {
  const select = () => {
    const { guests, notes } = selectLostGuests({ ...lost, guests: seen }, terms.split(','), 1);
    return `${guests.length}: ${notes.join('; ')}`;
  };
  expect(await orRefusal(select, ({ why }) => why)).toMatch(expected);
});

const DISK = 'tank:subvol-100-disk-0';

interface Site {
  readonly options?: Record<string, string>;
  readonly visible?: string[];
  readonly silent?: string[];
  /** What the cluster that is asked has, or that it does not answer. */
  readonly own?: LastSeenGuest[] | 'no answer';
  readonly sharesBackups?: boolean;
  readonly has?: 'node down' | 'failed pool' | 'empty pool';
}

/** Somebody asks the cluster `spare`, whose node is virt2. `prod` and `lab` have the same guests. */
function read(
  terms: string,
  { options, visible = ['prod', 'spare'], silent: down = ['prod'], own = [], sharesBackups = true, has }: Site,
) {
  const nodes = own === 'no answer' ? silent : async () => [{ name: 'virt2', online: has !== 'node down' }];
  const view = {
    name: 'spare',
    nodes,
    guests: async () => (own === 'no answer' ? [] : own.map((one) => ({ ...one, node: 'virt2' }))),
    guestDetailFromConfig: async () => ({ volumes: [{ key: 'rootfs', volid: DISK, storage: 'tank', owner: 100 }] }),
    disksOf: has === 'failed pool' ? silent : async () => (has === 'empty pool' ? [] : [DISK]),
  };
  const place = { type: 'nfs', takesBackups: sharesBackups, settings: { server: 'nas' } };
  const parts = {
    registry: { commands: new Map([['ct recover', commandNamed('ct recover')]]) },
    clusters: new Map(),
    judge: { allows: () => true, ignoresResource: () => true },
    planning: { visibleClusters: () => visible, scene: () => SCENE, nodes: () => ({ has: () => false }) },
    memories: {
      isSilent: (name: string) => down.includes(name),
      lastSeen: (name: string) => ({ ...lost, name, replicas: [], storages: [], updates: [] }),
      remoteStorages: () => [place],
    },
  };
  const ask = async () => {
    const parsed = await toRecoveryOnSpare(
      { options: options ?? {} } as never,
      terms.split(','),
      { asker: SCENE, view, root: '/pve ' } as never,
      parts as never,
    );
    return parsed ? `${parsed.options['vmid']} of ${parsed.options['lost']}` : 'its own';
  };
  return orRefusal(ask, ({ why }) => why);
}

const SCENE = {
  person: { id: 'oscar', roles: [], pools: [] },
  place: { platform: 'slack', channel: 'C1' },
  now: 0,
  zone: 'UTC',
};
const THREE = ['lab', 'prod', 'spare'];
const OWN = /^its own$/;

// biome-ignore format: this is a table
test.each<[string, string, Site, RegExp]>([
  ['the name of a lost cluster means the guests that ran there', 'prod', {}, /^101,100 of prod$/],
  ['so does its only node', 'virt1', {}, /^101,100 of prod$/],
  ['one that answers is left to the plan to refuse', 'prod', { silent: [] }, /of prod$/],
  ['a cluster that the asker may not see is never meant', 'prod', { visible: ['spare'] }, OWN],
  ['a guest that only the lost cluster has is meant', 'g100', {}, /^100 of prod$/],
  ['but not while that answers', 'g100', { silent: [] }, OWN],
  ['nor beside one that it lacks', 'g100,g999', {}, OWN],
  ['nor with a target, which is for kept disks', 'g100', { options: { target: 'virt2' } }, OWN],
  ['nor with a backup', 'g100', { options: { from: 'latest' } }, OWN],
  ['so is one whose twin here needs no recovery', 'g100', { own: [guest(100)] }, /^100 of prod$/],
  ['a guest that this cluster has too is its own if its node is down', 'g100,g101', { own: [guest(100)], has: 'node down' }, OWN],
  ['or its pool has failed', 'g100', { own: [guest(100)], has: 'failed pool' }, OWN],
  ['or was made anew', 'g100', { own: [guest(100)], has: 'empty pool' }, OWN],
  ['unless the lost cluster is named', 'g100', { own: [guest(100)], silent: [], options: { lost: 'PROD' } }, /^100 of prod$/],
  ['of two clusters with that node, the silent one is meant', 'virt1', { visible: THREE }, /of prod$/],
  ['two silent ones need a name', 'virt1', { visible: THREE, silent: THREE.slice(0, 2) }, /lab and prod do not answer/],
  ['which then decides', 'virt1', { visible: THREE, silent: THREE.slice(0, 2), options: { lost: 'prod' } }, /of prod$/],
  ['a cluster that is lost itself names its spares', 'g100', { silent: ['spare'], own: 'no answer' }, /read by prod$/],
  ['unless it answers again', 'g100', { silent: ['spare'] }, OWN],
  ['or monitoring has not missed it', 'g100', { silent: [], own: 'no answer' }, OWN],
  ['or it has no spare', 'g100', { silent: ['spare'], own: 'no answer', sharesBackups: false }, OWN],
])('in `recover`, %s', async (_, terms, site, expected) => {
  expect(await read(terms, site)).toMatch(expected);
});
