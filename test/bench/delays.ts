import { ManualClock } from '../../adapters/simulator/index.ts';
import { openWorld, type World } from '../support/fakes/bot-world.ts';
import type { Alarm } from './alerts.ts';

/**
 * How soon a failing replication and a failed pool are posted without SSH or webhooks, and what that costs in requests.
 * A read-only bot polls the demo's four nodes every ten seconds of a simulated clock.
 */

const POLL = 10;
/** These seconds delay the first poll and each fault, so that it falls differently between the reads. */
const OFFSETS = [0, 50, 70];
/** One runs every five minutes, and the other on Proxmox's default schedule. */
const [FREQUENT_JOB, DEFAULT_JOB] = ['103-0', '104-0'];
const TIMEOUT = "command 'zfs snapshot rpool/data/subvol-104-disk-0@__replicate__' failed: got timeout";

class Site {
  readonly world: World;
  readonly #clock: ManualClock;

  constructor(world: World, clock: ManualClock) {
    this.world = world;
    this.#clock = clock;
  }

  /** Returns the seconds until `isOver`, or Infinity after `limit`. */
  async passes(limit: number, isOver = () => false): Promise<number> {
    for (let seconds = 0; seconds < limit; seconds += POLL) {
      if (isOver()) return seconds;
      await this.#clock.advance(POLL * 1000);
      this.world.clock.passes(POLL * 1000);
      await this.world.polls();
      await this.world.bot.incidents.tick();
      await this.world.settled();
    }
    return Infinity;
  }

  isPosted(words: string): boolean {
    const { slack } = this.world;
    return slack.world.messages.some((message) => slack.visibleText(message).includes(words));
  }

  /** The fault may have begun just after the poll before. */
  async secondsToPost(words: string, limit: number): Promise<number> {
    return POLL + (await this.passes(limit, () => this.isPosted(words)));
  }

  async failReplication(id: string, fail: string, times: number): Promise<void> {
    const { simulator } = this.world;
    simulator.onTask({ type: 'replication', id, times }, { fail });
    const { replication } = simulator.world.node(simulator.world.guest(Number.parseInt(id, 10))!.node);
    const seconds = await this.passes(1200, () => (replication.get(id)?.failCount ?? 0) > 0);
    if (seconds === Infinity) throw new Error(`job ${id} has not failed`);
  }
}

async function onSite<T>(offset: number, story: (site: Site) => Promise<T>): Promise<T> {
  const clock = new ManualClock(Date.now());
  const readOnly = { token: 'bascule@pve!watch', cluster: { readonly: true } };
  const world = await openWorld({ watch: true, automations: [], ...readOnly, simulator: { speed: 1, clock } });
  try {
    world.clock.stands();
    await clock.advance(offset * 1000);
    world.clock.passes(clock.now() - world.clock.now());
    const site = new Site(world, clock);
    await site.passes(180 + offset);
    return await story(site);
  } finally {
    await world.close();
  }
}

async function range(story: (site: Site) => Promise<number>): Promise<string> {
  const seconds: number[] = [];
  for (const offset of OFFSETS) seconds.push(await onSite(offset, story));
  return `${Math.min(...seconds)} to ${Math.max(...seconds)} s`;
}

const replicationFails = (id: string, error: string) => async (site: Site) => {
  await site.failReplication(id, error, Infinity);
  return site.secondsToPost('Replication FAILED', 1200);
};

async function timeoutHeals(site: Site): Promise<string> {
  await site.failReplication(DEFAULT_JOB, TIMEOUT, 1);
  return (await site.secondsToPost('Replication FAILED', 600)) === Infinity ? 'not posted' : 'posted';
}

const poolBecomes = (health: string) => (site: Site) => {
  site.world.simulator.world.node('ovh2').pools = new Map([['local-zfs', health]]);
  return site.secondsToPost(`ZFS pool ${health}`, 1200);
};

async function requestsAMinute(site: Site): Promise<string> {
  const { requests } = site.world.simulator;
  const before = requests.length;
  await site.passes(30 * 60);
  return ((requests.length - before) / 30).toFixed(1);
}

export async function benchDelays(): Promise<readonly Alarm[]> {
  const lasting = replicationFails(FREQUENT_JOB, 'No common base snapshot on volume(s) local-zfs:subvol-103-disk-0');
  const timeouts = replicationFails(DEFAULT_JOB, TIMEOUT);
  return [
    { what: 'a replication that no retry can fix, to its card', measured: await range(lasting), aim: '≤ 90 s' },
    { what: 'a timeout that comes again, to its card', measured: await range(timeouts), aim: '≤ 420 s' },
    { what: 'a timeout that the retry heals', measured: await onSite(0, timeoutHeals), aim: 'not posted' },
    { what: 'a degraded pool, to its card', measured: await range(poolBecomes('DEGRADED')), aim: '≤ 150 s' },
    { what: 'a suspended pool, to its card', measured: await range(poolBecomes('SUSPENDED')), aim: '≤ 150 s' },
    { what: 'requests a minute, four nodes', measured: await onSite(0, requestsAMinute), aim: '≤ 35' },
  ];
}
