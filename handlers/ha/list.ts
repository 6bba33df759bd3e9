import type { Fact } from '../../src/core/card.ts';
import type { GuestDetail, HaHome, HaManager, HaService } from '../../src/core/cluster.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import { atNextStart } from '../../src/core/guests.ts';
import { allInSlices, inSlices } from '../../src/core/slices.ts';
import { count } from '../../src/core/text/format.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import { type Failover, failover, type Holdings, homeText, readHoldings, WITH_OLD_DATA } from '../parts/failover.ts';
import { withFiles } from '../parts/fit/files.ts';
import { attempt } from '../parts/guests.ts';
import { haSid } from '../parts/risks.ts';

export const haList = defineCommand({
  name: 'ha list',
  summary: 'Guests under HA: their state, where they may run, and whether they would start there',
  examples: ['ha list'],
  options: {},
  action: 'ha.list',
  aliases: ['ha', 'ha status'],
  risk: 'read',
  async answer(_options, context) {
    const { reader, root } = context;
    const [services, homes, manager, membership] = await Promise.all([
      reader.haServices(),
      reader.haHomes(),
      reader.haManager(),
      reader.membership(),
    ]);
    const trouble = troubleOf(manager, membership.quorate);
    if (services.length === 0) {
      return {
        title: `No guest under HA that you may see: cluster ${reader.name}`,
        tone: trouble.length > 0 ? 'warning' : 'plain',
        lines: [...trouble, 'If a node fails, its guests stay down until somebody starts them elsewhere.'],
        footer: `${root}ha add vmid:… puts a guest under HA`,
      };
    }
    const rows = await rowsOf(services, homes, context);
    const bad = rows.filter(({ rank }) => rank < FINE);
    const worst = bad[0];
    return {
      title:
        bad.length > 0
          ? `HA: ${bad.length} of ${count(rows.length, 'guest')} NOT protected: cluster ${reader.name}`
          : `HA protects ${count(rows.length, 'guest')}: cluster ${reader.name}`,
      tone: bad.length > 0 || trouble.length > 0 ? 'warning' : 'good',
      lines: [...trouble, ...(worst?.next ? [`Next: ${worst.next}`] : [])],
      table: {
        columns: ['Guest', 'If its node fails', 'State', 'Node', 'May run on'],
        rows: rows.map(({ cells }) => cells),
      },
      facts: partsOf(manager),
    };
  },
});

/** What keeps HA from helping anybody. */
function troubleOf({ master, nodes, disarmed }: HaManager, quorate: boolean): readonly string[] {
  const silent = nodes.filter(({ state }) => state.startsWith('old timestamp')).map(({ node }) => node);
  return [
    ...(quorate ? [] : ['The cluster has NO quorum: HA starts nothing until it has.']),
    ...(disarmed ? ['HA is switched OFF for the whole cluster: nothing is restarted when a node fails.'] : []),
    ...(master?.state.startsWith('old timestamp')
      ? [`Its master ${master.node} does not answer. Another node takes over within 2 min.`]
      : []),
    ...(silent.length > 0 ? [`HA on ${silent.join(' and ')} does not answer.`] : []),
  ];
}

function partsOf({ master, nodes }: HaManager): readonly Fact[] {
  if (master === undefined) return [{ label: 'HA', value: 'has not begun yet' }];
  const states = Map.groupBy(nodes, ({ state }) => wordOf(state));
  return [
    { label: 'Decides', value: master.node },
    ...[...states].map(([label, same]) => ({ label, value: same.map(({ node }) => node).join(', ') })),
  ];
}

/** `idle` watches nothing, since no guest under HA is there. */
function wordOf(state: string): string {
  if (state.startsWith('old timestamp')) return 'No answer';
  if (state === 'idle' || state === 'wait_for_agent_lock') return 'Ready';
  if (state === 'active') return 'Has guests';
  return state.startsWith('maintenance') ? 'In maintenance' : state;
}

interface Row {
  readonly rank: number;
  readonly cells: readonly string[];
  /** What helps the worst of them. */
  readonly next?: string;
}

/** Ranks below are for guests that HA does not bring back. */
const FINE = 10;

async function rowsOf(
  services: readonly HaService[],
  homes: readonly HaHome[],
  { reader, root }: ReadContext,
): Promise<readonly Row[]> {
  const guests = Map.groupBy(await reader.guests(), haSid);
  const managed = services.flatMap(({ sid }) => guests.get(sid) ?? []);
  const homeNodes = services.map(({ node }) => node).filter((name) => name !== '');
  const [holdings, read] = await Promise.all([
    readHoldings(reader, homeNodes),
    allInSlices(managed, async (guest) => [guest, await attempt(() => reader.guestDetail(guest))] as const),
  ]);
  const details = new Map(read);
  const readable = read.flatMap(([, detail]) => ('value' in detail ? [atNextStart(detail.value)] : []));
  const equipped = await withFiles(holdings, readable, reader);
  const rowOf = (service: HaService): Row => {
    const guest = guests.get(service.sid)?.[0];
    if (!guest) return { rank: 0, cells: [service.sid, 'its guest is gone', '', service.node, ''] };
    const home = homes.find(({ sid }) => sid === service.sid) ?? { nodes: [], strict: false };
    const detail = details.get(guest)!;
    const seen = 'value' in detail ? outlook(detail.value, failover(detail.value, home, equipped), root) : UNKNOWN;
    const state = stateOf(service, holdings);
    return {
      rank: Math.min(state.rank, seen.rank),
      cells: [`${guest.vmid} ${guest.name}`, seen.says, state.says, service.node, homeText(home)],
      ...((state.next ?? seen.next) ? { next: state.next ?? seen.next! } : {}),
    };
  };
  // Each guest is held against every node, which takes a millisecond among hundreds of them.
  const rows = await inSlices(services, (some) => some.map(rowOf), 10);
  return rows.toSorted((a, b) => a.rank - b.rank || naturalOrder(a.cells[0]!, b.cells[0]!));
}

interface Said {
  readonly rank: number;
  readonly says: string;
  readonly next?: string;
}

const UNKNOWN: Said = { rank: FINE - 1, says: 'unknown: its node does not answer' };

function stateOf({ sid, node, crmState, state = 'queued', requested }: HaService, { nodes }: Holdings): Said {
  if (crmState === 'error' || state === 'error') {
    const next = `find out why ${sid} does not start, then {root}ha set vmid:${sid.slice(3)} state:disabled, and after that state:started`;
    return { rank: 1, says: 'ERROR: HA gave up on it', next };
  }
  if (crmState === 'fence' || crmState === 'recovery') return { rank: 2, says: 'its node failed, HA moves it' };
  if (requested === 'ignored') return { rank: 3, says: 'HA ignores it' };
  if (nodes.some(({ name, online }) => name === node && !online))
    return { rank: 2, says: 'unknown (node unreachable)' };
  const wanted = requested === undefined || requested === 'enabled' ? 'started' : requested;
  return { rank: FINE + (state === wanted ? 1 : 0), says: state === wanted ? state : `${state}, should be ${wanted}` };
}

/** What becomes of a guest when its node fails now. */
function outlook(guest: GuestDetail, { to, astray, later, doubts }: Failover, root: string): Said {
  const { vmid } = guest;
  const lacking = astray[0]?.lacks;
  if (to.length === 0) return { rank: 4, says: 'waits: no other node may take it now' };
  if (lacking && astray.length === to.length) {
    const next =
      lacking.kind === 'disk'
        ? lacking.paused
          ? `${root}replication enable job:${lacking.paused}`
          : `${root}replication add vmid:${vmid} target:${to[0] ?? 'NODE'}`
        : `make ${vmid} able to run elsewhere: ${lacking.why}`;
    return { rank: 5, says: `${lacking.paused ? WITH_OLD_DATA : 'does NOT start'}: ${lacking.why}`, next };
  }
  const bad = new Set(astray.map(({ node }) => node));
  const good = to.filter((node) => !bad.has(node));
  if (lacking) {
    const next = `${root}ha set vmid:${vmid} nodes:${[guest.node, ...good].join(',')} strict:yes`;
    return { rank: 6, says: `may ${lacking.paused ? 'start with OLD data' : 'NOT start'}: ${lacking.why}`, next };
  }
  const more = later.length > 0 ? `; not on ${later.map(({ node }) => node).join(', ')}` : '';
  const unsure = doubts.length > 0 ? ', if that has what it takes from its node' : '';
  return { rank: FINE + 2, says: `starts on ${to.join(' or ')}${unsure}${more}` };
}
