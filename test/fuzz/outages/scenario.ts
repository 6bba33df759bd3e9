import { basculeRights, type WorldSpec } from '../../../adapters/simulator/index.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { SeededRandom } from '../requests/seeded-random.ts';

/** A seed chooses the cluster, its outage and the person on call. */

const OUTAGES = ['power cut', 'cut cable', 'quick return', 'two nodes', 'second outage', 'bot dies'] as const;
const SETUPS = [
  { pve: '9.2', ha: 'unequal priorities' },
  { pve: '8.4', ha: 'equal priorities' },
  { pve: '9.2', ha: 'equal priorities' },
  { pve: '8.4', ha: 'unequal priorities' },
  { pve: '9.2', ha: 'negative rule' },
  { pve: '9.2', ha: 'balancer' },
  { pve: '9.2', ha: 'disarmed' },
] as const;
/**
 * - `prompt` and `late` follow the cards, at once or after some minutes.
 * - `old-fashioned` first disables the jobs in Proxmox, and then follows the cards.
 * - `hasty` brings the node back without reading, and then follows the cards.
 * - `absent` brings the node back, and never reads.
 *
 * The last two sometimes disable the jobs in Proxmox as well, which is not always enough.
 */
const HABITS = ['prompt', 'late', 'absent', 'old-fashioned', 'hasty'] as const;

/** HA manages the first two guests. The last two run beside the replicas, so that the nodes begin in balance. */
export const GUESTS = { notes: 101, shop: 102, plain: 103, neighbour: 104, ballast: 105 } as const;

export type Scenario = ReturnType<typeof scenarioOf>;

/** The lengths of the three lists share no factor. So 7 seeds in a row have every entry, and 210 every combination. */
export function scenarioOf(seed: number) {
  const random = new SeededRandom(seed);
  const entryOf = <T>(list: readonly T[]) => list[seed % list.length]!;
  const nodes = ['pve1', 'pve2', 'pve3', 'pve4'].slice(0, random.pick([3, 3, 4]));
  // The first node is HA's master, and the one that the bot asks first.
  const home = random.pick(nodes);
  const spare = random.pick(nodes.filter((node) => node !== home));
  return {
    seed,
    outage: entryOf(OUTAGES),
    ...entryOf(SETUPS),
    habit: entryOf(HABITS),
    nodes,
    /** This node fails. */
    home,
    /** This node has the replicas. */
    spare,
    others: nodes.filter((node) => node !== home && node !== spare),
    schedule: random.pick(['*/1', '*/2', '*/5', '*/15']),
    /** The rule names only the preferred node, so HA may choose one without the disks. */
    isRuleLoose: random.chance(0.25) && entryOf(SETUPS).ha === 'unequal priorities',
    hasWebhooks: random.chance(0.5),
    taskSeconds: random.pick([2, 5, 25]),
    pollOffset: random.below(10),
    /** Only the first guest has unequal priorities, so that the two need different steps to keep their changes. */
    areRulesMixed: random.chance(0.5),
  };
}

export function describeScenario({ seed, outage, pve, ha, habit }: Scenario): string {
  return `seed ${seed}: ${outage} on ${pve}, ${ha}, ${habit} person`;
}

export function clusterOf(scenario: Scenario): WorldSpec {
  const { nodes, home, spare, schedule, pve } = scenario;
  const managed = [GUESTS.notes, GUESTS.shop];
  return {
    cluster: 'off',
    nodes: nodes.map((name) => ({ name, cores: 8, memory: 32 * GIB })),
    storages: [{ id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 900 * GIB }],
    guests: Object.entries(GUESTS).map(([name, vmid]) => ({
      vmid,
      name,
      kind: vmid === GUESTS.shop ? 'qemu' : 'lxc',
      node: vmid >= GUESTS.neighbour ? spare : home,
      onboot: true,
      config: { memory: 4096 },
    })),
    replication: [...managed, GUESTS.plain].map((vmid) => ({ id: `${vmid}-0`, target: spare, schedule })),
    ha: SIDS.map((sid) => ({ sid, state: 'started' })),
    haRules: SIDS.map((sid) => ({ name: sid.replace(':', '-'), resources: sid, ...placementOf(sid, scenario) })),
    ...basculeRights(pve),
  };
}

const SIDS = [`ct:${GUESTS.notes}`, `vm:${GUESTS.shop}`];

function placementOf(sid: string, { ha, home, spare, others, isRuleLoose, areRulesMixed }: Scenario) {
  if (ha === 'negative rule') return { nodes: others.join(), strict: true, affinity: 'negative' } as const;
  const prefersHome = ha === 'unequal priorities' && (isRuleLoose || !areRulesMixed || sid === SIDS[0]);
  if (!prefersHome) return { nodes: `${home}:1,${spare}:1`, strict: true };
  return isRuleLoose ? { nodes: `${home}:2` } : { nodes: `${home}:2,${spare}:1`, strict: true };
}
