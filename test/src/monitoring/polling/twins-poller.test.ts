import { expect, test } from 'vitest';
import type { DetectedNews, Observation } from '../../../../src/core/alerts/news.ts';
import { memoryOf } from '../../../../src/monitoring/all-detectors/detector-list.ts';
import { blankDetectorMemory } from '../../../../src/monitoring/all-detectors/index.ts';
import { twinsDetector } from '../../../../src/monitoring/conditions/twins/index.ts';
import { clusterHistoryIn } from '../../../../src/monitoring/last-seen.ts';
import { TwinsPoller } from '../../../../src/monitoring/polling/twins-poller.ts';
import { TwinIndex } from '../../../../src/monitoring/shared-backups/twin-index.ts';

interface SiteGuest {
  mac: string;
  startedAt?: number;
}

/** Every cluster has the same numbers, and each guest a MAC address of its own. Only the detector of twins runs. */
function openSite(clusterCount: number, guestCount: number) {
  const names = Array.from({ length: clusterCount }, (_, index) => `c${index}`);
  const site = { at: 10_000, reads: [] as string[], news: [] as DetectedNews[], lookUps: 0, status: 200 };
  const config = { clusters: Object.fromEntries(names.map((name) => [name, { watch: { enabled: true } }])) };
  const memories = new Map(names.map((name) => [name, blankDetectorMemory(name)]));
  const historyOf = (name: string) => {
    site.lookUps += 1;
    return clusterHistoryIn(memories.get(name));
  };
  const store = { keptRecords: async () => [] };
  const parts = { config, store, clock: { now: () => site.at * 1000 }, twins: { index: new TwinIndex(), historyOf } };
  const clusters = names.map((cluster, place) => {
    const memory = memories.get(cluster)!;
    memory.parts[twinsDetector.name] = structuredClone(twinsDetector.initialMemory);
    const macOf = (index: number) =>
      `bc:24:11:00:${[place, index].map((byte) => byte.toString(16).padStart(2, '0')).join(':')}`;
    const guests: SiteGuest[] = Array.from({ length: guestCount }, (_, index) => ({ mac: macOf(index), startedAt: 0 }));
    const answer = (endpoint: string, data: unknown) => ({
      cluster,
      at: site.at,
      via: 'n',
      endpoint,
      status: 200,
      data,
    });
    const see = async (observation: Observation) => {
      const world = { cluster, guests: memory.world.guests, limits: { zone: 'UTC' } } as never;
      site.news.push(...twinsDetector.readAnswer(memoryOf(memory.parts, twinsDetector), observation, world));
    };
    const observe = async (endpoint: string) => {
      site.reads.push(`${cluster} ${endpoint}`);
      const { mac } = guests[Number(/\d{3}/.exec(endpoint)) - 100]!;
      return { ...answer(endpoint, { net0: `name=eth0,bridge=vmbr0,hwaddr=${mac}` }), status: site.status };
    };
    const newPoller = () => new TwinsPoller({ name: cluster, observe } as never, parts as never, see);
    let poller = newPoller();
    async function poll() {
      const rows = guests.map(({ startedAt }, index) => ({
        ...{ vmid: 100 + index, type: 'lxc', node: 'n', name: `g${index}` },
        ...(startedAt === undefined ? { status: 'stopped' } : { status: 'running', uptime: site.at - startedAt }),
      }));
      Object.assign(memory.world.guests, Object.fromEntries(rows.map((row) => [row.vmid, row])));
      memory.world.listedAt = site.at;
      await see(answer('/cluster/resources', rows));
      await poller.readConfigs(memory);
      await poller.beginOrEndHistory(memory);
      await poller.compare(memory);
    }
    const restart = () => {
      parts.twins.index = new TwinIndex();
      poller = newPoller();
    };
    return { guests, poll, restart, memory };
  });
  async function round(count = 1) {
    Object.assign(site, { reads: [], news: [], lookUps: 0 });
    for (let left = count; left > 0; left--) {
      site.at += 30;
      for (const { poll } of clusters) await poll();
    }
    return site;
  }
  return { site, clusters, config, memories, round };
}

async function withRunningTwins() {
  const world = openSite(3, 2);
  await world.round(2);
  world.clusters[1]!.guests[0] = { mac: world.clusters[0]!.guests[0]!.mac, startedAt: world.site.at + 1 };
  const { reads, news } = await world.round(2);
  expect(reads).toEqual(['c1 /nodes/n/lxc/100/config']);
  expect(news).toMatchObject([{ phase: 'opens', severity: 'critical', guests: [{ vmid: 100 }] }]);
  return world;
}

test('a site with one cluster asks nothing, and keeps nothing', async () => {
  const { round, clusters } = openSite(1, 3);
  expect((await round(3)).reads).toEqual([]);
  expect(clusterHistoryIn(clusters[0]?.memory)).toBeUndefined();
});

test('each namesake is read once, and more guests cost no look into another cluster', async () => {
  const [small, large] = [openSite(5, 2), openSite(5, 20)];
  await small.round(2);
  expect((await large.round(2)).reads).toHaveLength(100);
  expect(await large.round(3)).toMatchObject({ reads: [], news: [], lookUps: (await small.round(3)).lookUps });
});

test('a guest without a namesake is not read, and a node that does not answer is asked once', async () => {
  const { round, clusters, site } = openSite(2, 3);
  clusters[1]!.guests.splice(2);
  site.status = 595;
  expect((await round(2)).reads).toEqual(['c0 /nodes/n/lxc/100/config', 'c1 /nodes/n/lxc/100/config']);
  site.status = 200;
  expect((await round(3)).reads).toHaveLength(4);
});

test('the alert is resolved when one twin has stopped', async () => {
  const { round, clusters } = await withRunningTwins();
  delete clusters[0]!.guests[0]!.startedAt;
  expect((await round()).news).toMatchObject([{ phase: 'ends', unseen: undefined }]);
});

test('it stays open while the other cluster’s memory is not loaded', async () => {
  const { round, memories } = await withRunningTwins();
  memories.delete('c0');
  expect((await round(2)).news).toEqual([]);
});

test.each([[['c0']], [['c0', 'c2']]])('it ends without proof when %s are no longer monitored', async (names) => {
  const { round, clusters, config } = await withRunningTwins();
  for (const name of names) delete config.clusters[name];
  const [reporter] = clusters.splice(0, 3, clusters[1]!).slice(1);
  reporter?.restart();
  expect((await round()).news).toMatchObject([{ phase: 'ends', unseen: true }]);
});
