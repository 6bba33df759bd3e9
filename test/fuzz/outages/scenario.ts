import { basculeRights, DEFAULT_PVE, type WorldSpec } from '../../../adapters/simulator/index.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { SeededRandom } from '../requests/seeded-random.ts';

/** A seed chooses the cluster, its outage and the person on call. */

const OUTAGES = ['power cut', 'cut cable', 'quick return', 'two nodes', 'second outage', 'bot dies'] as const;
const SETUPS = [
  { pve: DEFAULT_PVE, ha: 'unequal priorities' },
  { pve: '8.4', ha: 'equal priorities' },
  { pve: DEFAULT_PVE, ha: 'equal priorities' },
  { pve: '8.4', ha: 'unequal priorities' },
  { pve: DEFAULT_PVE, ha: 'negative rule' },
  { pve: DEFAULT_PVE, ha: 'balancer' },
  { pve: DEFAULT_PVE, ha: 'disarmed' },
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

/** With these VMs, the failed node has three guests that HA does not manage. */
export const FURTHER_VMS = { mail: 106, files: 107 } as const;

/** What happens in the middle of a request, just before the bot writes down that one of its steps begins or has ended. */
export interface Upset {
  readonly event: 'the node returns' | 'the bot crashes' | 'both';
  readonly during: 'recover' | 'node return';
  /** It chooses the step: 0 is the first, and just below 1 the last. */
  readonly progress: number;
  readonly before: 'intent' | 'done';
}

const UPSETS = [
  { event: 'the node returns', during: 'recover' },
  { event: 'the bot crashes', during: 'recover' },
  { event: 'the bot crashes', during: 'node return' },
  { event: 'both', during: 'recover' },
  { event: 'the node returns', during: 'recover' },
] as const;

/** What leaves the replicas different from the configurations when the power goes. */
export interface BadMoment {
  /** The disk of this guest is being sent. */
  readonly sending: number;
  /** These snapshots were taken since the last replication. */
  readonly snapshots: readonly { readonly vmid: number; readonly hasRam: boolean }[];
}

/** A power cut during a send that nobody answers. */
export interface Night extends Pick<BadMoment, 'sending'> {
  /** The node is up again this many seconds after HA has taken the guest. */
  readonly bootsAfter: number;
}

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
    guests: GUESTS as Readonly<Record<string, number>>,
    managed: [GUESTS.notes, GUESTS.shop] as readonly number[],
    upset: undefined as Upset | undefined,
    badMoment: undefined as BadMoment | undefined,
    night: undefined as Night | undefined,
  };
}

/** A power cut whose two requests take several guests, and one of which is upset. Odd seeds have two nodes and no HA. */
export function upsetScenarioOf(seed: number): Scenario {
  const usual = scenarioOf(seed);
  const random = new SeededRandom(seed * 31 + 7);
  const progress = random.below(1000) / 1000;
  return {
    ...usual,
    outage: 'power cut',
    habit: 'prompt',
    isRuleLoose: false,
    guests: { ...GUESTS, ...FURTHER_VMS },
    upset: { ...UPSETS[seed % UPSETS.length]!, progress, before: random.pick(['intent', 'done'] as const) },
    ...(usual.ha === 'disarmed' && SETUPS[0]),
    ...(seed % 2 === 1 && { nodes: [usual.home, usual.spare].sort(), others: [], managed: [], ha: SETUPS[2].ha }),
  } as Scenario;
}

/** The same sites lose power during a send and just after snapshots. One VM has an ISO image, and one a cloud-init drive. */
export function badMomentScenarioOf(seed: number): Scenario {
  const usual = upsetScenarioOf(seed);
  const random = new SeededRandom(seed * 37 + 11);
  const sending = random.pick(usual.managed.length > 0 ? usual.managed : guestsAtHome(usual));
  const snapshots = [
    { vmid: random.pick([GUESTS.notes, GUESTS.plain]), hasRam: false },
    { vmid: random.pick([GUESTS.shop, ...Object.values(FURTHER_VMS)]), hasRam: seed % 3 > 0 },
  ];
  return { ...usual, upset: undefined, schedule: '*/30', badMoment: { sending, snapshots } };
}

export function nightScenarioOf(seed: number): Scenario {
  const usual = scenarioOf(seed);
  const random = new SeededRandom(seed * 41 + 13);
  const night = { sending: random.pick(usual.managed), bootsAfter: random.pick([30, 60, 300, 1200]) };
  const setup = usual.ha === 'disarmed' && SETUPS[0];
  return {
    ...usual,
    ...setup,
    outage: 'power cut',
    habit: 'absent',
    isRuleLoose: false,
    schedule: '*/2',
    night,
  } as Scenario;
}

export function describeScenario({ night, badMoment, seed, outage, pve, ha, habit, nodes, upset }: Scenario): string {
  if (night) return `seed ${seed}: a node on ${pve} that boots ${night.bootsAfter} s after the failover`;
  if (badMoment) return `seed ${seed}: a cut send of ${badMoment.sending}, on ${nodes.length} nodes with ${pve}`;
  if (upset) return `seed ${seed}: ${upset.event} during ${upset.during}, on ${nodes.length} nodes with ${pve}`;
  return `seed ${seed}: ${outage} on ${pve}, ${ha}, ${habit} person`;
}

export const guestsAtHome = ({ guests }: Scenario): number[] =>
  Object.values(guests).filter((vmid) => vmid !== GUESTS.neighbour && vmid !== GUESTS.ballast);

export function clusterOf(scenario: Scenario): WorldSpec {
  const { nodes, home, spare, schedule, pve, guests, managed } = scenario;
  const atHome = guestsAtHome(scenario);
  const sids = managed.length > 0 ? SIDS : [];
  return {
    cluster: 'off',
    nodes: nodes.map((name) => ({ name, cores: 8, memory: 32 * GIB })),
    storages: [
      { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 900 * GIB },
      ...(scenario.badMoment ? [{ id: 'local', type: 'dir' as const, content: ['iso'], total: 90 * GIB }] : []),
    ],
    guests: Object.entries(guests).map(([name, vmid]) => ({
      vmid,
      name,
      kind: vmid === GUESTS.shop || name in FURTHER_VMS ? 'qemu' : 'lxc',
      node: atHome.includes(vmid) ? home : spare,
      onboot: true,
      config: { memory: 4096 },
    })),
    replication: atHome.map((vmid) => ({ id: `${vmid}-0`, target: spare, schedule })),
    ha: sids.map((sid) => ({ sid, state: 'started' })),
    haRules: sids.map((sid) => ({ name: sid.replace(':', '-'), resources: sid, ...placementOf(sid, scenario) })),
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
