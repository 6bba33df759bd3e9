import { expect, test } from 'vitest';
import type { GuestSpec } from '../../../adapters/simulator/cluster/types.ts';
import { SITE_WORLDS, type WorldSpec } from '../../../adapters/simulator/index.ts';
import { enrolled } from '../../support/fakes/authenticator.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { finishRun, letTimePass, openSmallSite, type Platform } from '../../support/fakes/small-site.ts';
import { IS_FULL_RUN } from '../../support/setup/extent.ts';

/** pve2 dies with fifteen guests, and comes back. People only press buttons and fill their forms. */

const ON_PVE2 = Array.from({ length: 15 }, (_, index) => 101 + index);
const CONTAINERS = [104, 109, 114];
/** On three nodes, HA manages these and prefers pve2 for them. */
const WITH_HA = [101, 102, 103, 104];
const NAMES = 'mail files erp dns wiki git ci chat proxy crm db ldap shop stats vpn'.split(' ');

function guestOf(vmid: number): GuestSpec {
  const kind = CONTAINERS.includes(vmid) ? 'lxc' : 'qemu';
  const name = NAMES[ON_PVE2.indexOf(vmid)]!;
  return { vmid, name, kind, node: 'pve2', storage: 'local-zfs', disk: 8, onboot: true, config: { memory: 1024 } };
}

function clusterOf(nodes: 2 | 3): WorldSpec {
  const pair = SITE_WORLDS['two-nodes']();
  const spareOf = (vmid: number) => (nodes === 3 && vmid % 2 === 0 ? 'pve3' : 'pve1');
  const replication = ON_PVE2.map((vmid) => ({ id: `${vmid}-0`, target: spareOf(vmid), schedule: '*/5' }));
  const cluster = { ...pair, guests: ON_PVE2.map(guestOf), replication };
  if (nodes === 2) return cluster;
  const sidOf = (vmid: number) => `${CONTAINERS.includes(vmid) ? 'ct' : 'vm'}:${vmid}`;
  const bridges = [{ iface: 'vmbr0', cidr: '192.168.1.13/24', gateway: '192.168.1.1' }];
  return {
    ...cluster,
    nodes: [...pair.nodes, { ...pair.nodes[0]!, name: 'pve3', ip: '192.168.1.13', bridges }],
    ha: WITH_HA.map((vmid) => ({ sid: sidOf(vmid), state: 'started' })),
    haRules: WITH_HA.map((vmid) => ({
      name: `home-${vmid}`,
      resources: sidOf(vmid),
      nodes: `pve2:2,${spareOf(vmid)}:1`,
      strict: true,
    })),
  };
}

const placesOf = ({ simulator }: World) =>
  [...simulator.world.state.guests.values()].map(({ vmid, node, running }) => ({ vmid, node, running }));

interface Night {
  readonly nodes: 2 | 3;
  readonly platform: Platform;
  readonly by: 'a colleague' | 'the override';
  readonly isSampled?: true;
}

const NIGHTS: readonly Night[] = [
  { nodes: 2, platform: 'Slack', by: 'a colleague' },
  { nodes: 2, platform: 'Discord', by: 'a colleague' },
  { nodes: 3, platform: 'Slack', by: 'a colleague', isSampled: true },
  { nodes: 3, platform: 'Discord', by: 'a colleague' },
  { nodes: 2, platform: 'Discord', by: 'the override', isSampled: true },
];

test.each(NIGHTS.filter(({ isSampled }) => isSampled || IS_FULL_RUN))(
  'on $nodes nodes and $platform, fifteen guests run elsewhere and then at home after two approvals by $by',
  { timeout: 400_000 },
  async ({ nodes, platform, by }) => {
    const cluster = clusterOf(nodes);
    // At this speed, HA waits as long as the real one before it fences a node.
    const { world, alice, oscar } = await openSmallSite('two-nodes', platform, { world: cluster, speed: 1 });
    const { simulator } = world;
    const phone = await enrolled(world.config, 'alice', world.clock);
    let approvals = 0;
    const getsApproval = async () => {
      approvals++;
      if (by === 'a colleague') await oscar.clicks('Approve');
      else {
        if (approvals === 2) await alice.clicks('Details', 'pve2 to normal after');
        await alice.fills('Emergency override…', { reason: 'Oscar is asleep', code: phone.code() });
      }
      await finishRun(world);
      await letTimePass(world, 2);
    };
    const atHome = placesOf(world);
    await letTimePass(world, 10, 5);
    await simulator.unplug('pve2');

    if (nodes === 2) {
      await letTimePass(world, 2);
      await alice.reads(
        'NO quorum',
        'and 7 more were on pve2. Their oldest replica was',
        'pve2 is really off',
        'on pve1: pvecm expected 1',
      );
      simulator.world.expect(1);
      await letTimePass(world, 3);
      await alice.fills('Start guests of pve2 elsewhere…', { seen: 'I pulled the plug of pve2' });
    } else {
      await letTimePass(world, 5, 0.25);
      await alice.clicks('Keep lost changes');
      await alice.runsIt();
      await finishRun(world);
      // HA has fenced the node, which is proof enough.
      await alice.clicks('Start guests of pve2 elsewhere');
    }
    await alice.seesRequest(`start ${nodes === 2 ? 15 : 11} guests`);
    await getsApproval();
    const onSpares = cluster.replication!.map(({ target }, n) => ({ vmid: ON_PVE2[n], node: target, running: true }));
    expect(placesOf(world)).toEqual(onSpares);
    const inThread = (await world.store.incidents({ states: ['open'] })).filter(({ heldFor }) => heldFor === 'outage');
    expect(inThread.map(({ kind }) => kind)).toEqual(nodes === 2 ? ['votes-unexpected'] : []);

    await alice.reads('pve2 may be started');
    await simulator.plug('pve2');
    await letTimePass(world, 6, 2);
    expect(placesOf(world)).toEqual(onSpares);
    await alice.clicks('Return pve2 to normal', 'Left to do');
    expect(await alice.seesRequest('Deletes the lost changes of')).not.toContain('HA may move');
    await getsApproval();
    await alice.reads('pve2 is back to normal');
    await alice.reads('Resolved: ', 'after the outage of pve2');

    expect(placesOf(world)).toEqual(atHome);
    expect([...simulator.world.state.jobs.values()].filter(({ disable }) => disable)).toEqual([]);
    expect([...simulator.world.state.ha.resources.values()].filter(({ failback }) => failback === 0)).toEqual([]);
    const requests = await world.store.requests({ limit: 50 });
    expect(requests.map(({ state }) => state)).toEqual(Array(nodes === 2 ? 2 : 3).fill('done'));
    const decisions = requests.flatMap(({ votes }) => votes).filter(({ kind }) => kind !== 'confirm');
    expect(decisions.map(({ kind }) => kind)).toEqual(Array(2).fill(by === 'a colleague' ? 'approve' : 'break-glass'));
  },
);
