import type { Heard } from '../../support/fakes/fleet-world.ts';
import { type Severities, severitiesOf } from './severities.ts';
import { loadFrom, onSite, type Site, type SiteName } from './sites.ts';

/** Records who is told of an outage, and how urgently: without a silence, and under one that an older release has stored. */

/** A new message or reply in the channel, a mention of the group on call, and a page. An edit tells nobody. */
export const WAYS_TO_TELL = ['channel', 'mention', 'pager'] as const;

export type OutageRow = {
  readonly id: string;
  /** They are noted without a silence, and are missing in the recordings of 0.6.0. */
  readonly alerts?: Severities;
} & Readonly<Record<(typeof WAYS_TO_TELL)[number], boolean>>;

interface Scene extends Site {
  readonly root: string;
  readonly crash: (vmid: number) => void;
}

interface Outage {
  readonly site: SiteName;
  readonly name: string;
  /** What somebody has silenced. Without it, the outage is played only without a silence. */
  readonly silenced?: { readonly node: string } | { readonly vmid: number } | { readonly storage: string };
  /** The trouble that was there when they did. What is told of it does not count. */
  readonly before?: (scene: Scene) => unknown;
  readonly happens: (scene: Scene) => unknown;
  /** The minutes after it at which the bot looks. The last lies well after any release has told of it. */
  readonly looks?: readonly number[];
  /** The time of day at which the bot starts. The backup job to `pbs` runs at 22:00. */
  readonly at?: string;
}

const SOON = [1, 2, 3, 5, 8, 12];
/** A node that was shut down in order has 15 minutes to come back. */
const AFTER_GRACE = [1, 2, 5, 10, 16, 20, 25];

const cutPower =
  (...nodes: string[]) =>
  ({ simulator }: Scene) =>
    Promise.all(nodes.map((node) => simulator.unplug(node)));

const dropLine = ({ world }: Scene) => world.fleet.switchLines(false);

const setPool = (node: string, health: string) => (scene: Scene) => {
  scene.simulator.world.node(node).pools = new Map([['local-zfs', health]]);
};

const failTasks = (type: string, fail: string) => (scene: Scene) =>
  scene.simulator.faults.onTask({ type, times: 1000 }, { fail });

/** The bot sees the guests stop, as it does in life, before the node goes dark. */
const shutDown = (node: string) => async (scene: Scene) => {
  const { simulator, world } = scene;
  const { stopNodeGuests } = await loadFrom<typeof import('../../../adapters/simulator/cluster/shutdown.ts')>(
    scene.root,
    'adapters/simulator/cluster/shutdown.ts',
  );
  const stopped = stopNodeGuests(simulator, node, 'restart');
  await world.passes(1.5, 0.5);
  await stopped;
  await simulator.unplug(node);
};

// biome-ignore format: one outage on each line
const OUTAGES: readonly Outage[] = [
  { site: 'one host', name: 'power cut', silenced: { node: 's1a' }, happens: cutPower('s1a') },
  { site: 'one host', name: 'no return from a reboot', silenced: { node: 's1a' }, happens: shutDown('s1a'), looks: AFTER_GRACE },
  { site: 'one host', name: 'container crashes', silenced: { vmid: 101 }, happens: ({ crash }) => crash(101) },
  { site: 'one host', name: 'VM crashes', silenced: { node: 's1a' }, happens: ({ crash }) => crash(113) },
  { site: 'one host', name: 'storage fills up', silenced: { storage: 'local-zfs' }, happens: ({ simulator }) => simulator.fillStorage('s1a', 'local-zfs', 0) },
  { site: 'one host', name: 'pool degrades', silenced: { node: 's1a' }, happens: setPool('s1a', 'DEGRADED') },
  { site: 'one host', name: 'degraded pool stops', silenced: { node: 's1a' }, before: setPool('s1a', 'DEGRADED'), happens: setPool('s1a', 'SUSPENDED') },
  { site: 'one host', name: 'backup fails', silenced: { storage: 'pbs' }, happens: failTasks('vzdump', 'job errors'), at: '21:50' },
  { site: 'two nodes', name: 'power cut', silenced: { node: 'z1b' }, happens: cutPower('z1a', 'z1b') },
  { site: 'two nodes', name: 'no return from a reboot', silenced: { node: 'z1b' }, happens: shutDown('z1b'), looks: AFTER_GRACE },
  { site: 'two nodes', name: 'node dies with guests', silenced: { node: 'z1b' }, happens: cutPower('z1b') },
  { site: 'two nodes', name: 'the other node dies', silenced: { node: 'z1b' }, happens: cutPower('z1a') },
  { site: 'two nodes', name: 'replication fails', silenced: { node: 'z1b' }, happens: failTasks('replication', 'out of space'), looks: [10, 15, 20, 30, 40, 50] },
  { site: 'two nodes', name: 'NAS goes away', silenced: { storage: 'nas' }, happens: ({ simulator }) => simulator.switchStorage('nas', false), looks: [3, 6, 10, 15, 20, 25] },
  { site: 'two nodes', name: 'Backup Server fills up', silenced: { storage: 'pbs' }, happens: ({ world }) => world.fleet.fillBackupServer(1), looks: [3, 6, 9, 12, 18] },
  { site: 'four nodes', name: 'line drops', silenced: { node: 'z7d' }, happens: dropLine },
  { site: 'four nodes', name: 'node dies with guests', silenced: { node: 'z7d' }, happens: cutPower('z7d') },
  { site: 'four nodes', name: 'HA fails over', silenced: { node: 'z7c' }, happens: cutPower('z7c') },
  { site: 'four nodes', name: 'two nodes die, and quorum is lost', silenced: { node: 'z7d' }, happens: cutPower('z7c', 'z7d') },
  { site: 'four nodes', name: 'container crashes on another node', silenced: { node: 'z7a' }, happens: ({ crash }) => crash(107103) },
  { site: 'watching', name: 'power cut', happens: cutPower('z1a', 'z1b') },
  { site: 'watching', name: 'node dies with guests', happens: cutPower('z1b') },
  { site: 'watching', name: 'VM crashes', happens: ({ crash }) => crash(101113) },
  { site: 'watching', name: 'pool degrades', happens: setPool('z1a', 'DEGRADED') },
  { site: 'watching', name: 'backup fails', happens: failTasks('vzdump', 'job errors'), at: '21:50' },
];

/** In the form in which the releases store them. The end is hours after the last look. */
const SILENCES = {
  'no silence': undefined,
  'endless silence': {},
  'silence with an end': { until: '20270113T040000Z' },
};

export async function record(root: string): Promise<OutageRow[]> {
  const rows: OutageRow[] = [];
  for (const outage of OUTAGES)
    for (const [silence, end] of Object.entries(SILENCES)) {
      if (end && !outage.silenced) continue;
      const { messages, replies, pages, alerts } = await play(root, outage, end && { ...outage.silenced, ...end });
      const posts = [...messages, ...replies];
      rows.push({
        id: `${outage.site}: ${outage.name}, ${silence}`,
        channel: posts.length > 0,
        mention: posts.some(({ calls }) => calls),
        pager: pages.some(({ state }) => state === 'alerting'),
        ...(!end && { alerts }),
      });
    }
  return rows;
}

/** Each story has a site of its own, so that whatever is told can only be about its outage. */
async function play(
  root: string,
  outage: Outage,
  silence: object | undefined,
): Promise<Heard & { alerts: Severities }> {
  const { haltGuest } = await loadFrom<typeof import('../../../adapters/simulator/cluster/world.ts')>(
    root,
    'adapters/simulator/cluster/world.ts',
  );
  const { at = '09:00', looks = SOON } = outage;
  return onSite(root, outage.site, { at: `2027-01-12T${at}`, automations: [] }, async (site) => {
    const { cluster, world, simulator } = site;
    const scene = { ...site, root, crash: (vmid: number) => haltGuest(simulator.world.guest(vmid)!) };
    const listen = (story: () => Promise<unknown>) =>
      world.hears(async () => {
        await story();
        // A look stops waiting for the chat after some seconds, which a busy machine may need.
        await world.bot.outbox.settled();
      });
    const look = async (minutes: readonly number[]) => {
      for (const [index, minute] of minutes.entries()) await world.passes(minute - (minutes[index - 1] ?? 0), minute);
    };

    if (outage.before) {
      await outage.before(scene);
      await listen(() => look(SOON));
    }
    if (silence) {
      const value = { id: 'sa2b3c4', cluster, ...silence, reason: 'known', by: 'alice' };
      await world.store.writeRecord({ shelf: 'silences', key: value.id, value, run: 'vg0pqktm', at: world.now() }, []);
    }
    const calm = await listen(() => look([3, 6]));
    if (!outage.before && Object.values(calm).flat().length > 0)
      throw new Error(
        `${outage.site} is not quiet before "${outage.name}": ${calm.messages.map(({ title }) => title)}`,
      );

    const heard = await listen(async () => {
      await outage.happens(scene);
      await look(looks);
    });
    return { ...heard, alerts: severitiesOf(await world.store.incidents({})) };
  });
}
