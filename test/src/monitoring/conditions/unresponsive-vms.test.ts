import { expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import {
  blankDetectorMemory,
  DEFAULT_MONITORING_LIMITS,
  detectNews,
  detectTimedNews,
  systemQuestionsToAsk,
} from '../../../../src/monitoring/detectors/index.ts';
import { SystemPoller } from '../../../../src/monitoring/polling/system-poller.ts';

const SILENT = { status: 500, error: 'QEMU guest agent is not running' };
const ANSWERS = { status: 200, data: { result: [] } };

/** One node with VMs that all behave alike. Over SSH, the token may not ask their agents. */
function openSite(count = 1, route = 'API') {
  const memory = blankDetectorMemory('off');
  const limits = { ...DEFAULT_MONITORING_LIMITS, withAgent: route === 'SSH' ? ['pve1'] : [] };
  const site = {
    at: 1_795_000_000,
    agent: ANSWERS as object,
    row: {},
    online: 1,
    count,
    option: '1',
    tasks: [] as object[],
    asked: 0,
    endpoints: new Set<string>(),
    mostAtOnce: 0,
    limits,
    reasons: [] as unknown[],
    passes,
  };
  const news: News[] = [];
  const answer = (endpoint: string, more: object) => ({
    cluster: 'off',
    at: site.at,
    via: 'pve1',
    endpoint,
    status: 200,
    ...more,
  });
  const see = (seen: ReturnType<typeof answer>) => news.push(...detectNews(memory, seen, limits).news);
  const passTime = () => news.push(...detectTimedNews(memory, site.at, limits).news);
  let atOnce = 0;
  async function observe(endpoint: string) {
    if (endpoint.endsWith('/config')) return answer(endpoint, { data: { agent: site.option } });
    if (route === 'SSH') return answer(endpoint, { status: 403 });
    site.asked += 1;
    site.endpoints.add(endpoint);
    site.mostAtOnce = Math.max(site.mostAtOnce, ++atOnce);
    if (count > 1 && site.agent === SILENT) await new Promise((done) => setTimeout(done, 5));
    atOnce -= 1;
    return answer(endpoint, site.agent);
  }
  async function systemFacts(_node: string, { filesystems }: { filesystems: { vmids: number[] } }) {
    site.asked += filesystems.vmids.length;
    const vms = filesystems.vmids.map((vmid) => ({ vmid, state: site.agent === ANSWERS ? 'ok' : 'silent' }));
    return { filesystems: { state: 'ok', facts: { vms } } };
  }
  const systemQuestions = () =>
    systemQuestionsToAsk(memory, site.at, limits).filter(({ endpoint }) => /qemu|filesystems/.test(endpoint));
  const parts = { clock: { now: () => site.at * 1000 }, nodes: new Map([['off', { has: () => true, systemFacts }]]) };
  const poller = new SystemPoller(
    'off',
    { observe } as never,
    parts as never,
    { see, passTime, systemQuestions, publishNews: () => undefined } as never,
  );

  async function passes(minutes: number): Promise<string[]> {
    for (let minute = 0; minute < minutes; minute += 1) {
      site.at += 60;
      const vms = Array.from({ length: site.count }, (_, n) => ({
        type: 'qemu',
        vmid: 200 + n,
        name: 'erp',
        node: 'pve1',
        status: 'running',
        ...site.row,
      }));
      see(answer('/cluster/status', { data: [{ type: 'node', name: 'pve1', nodeid: 1, online: site.online }] }));
      see(answer('/cluster/resources', { data: [{ type: 'node', node: 'pve1', status: 'online' }, ...vms] }));
      see(answer('/cluster/tasks', { data: site.tasks }));
      passTime();
      poller.begin(true);
      await poller.settled();
    }
    const ofAgents = news.splice(0).filter(({ incident }) => /unresponsive|unanswered\/guest/.test(incident));
    site.reasons = ofAgents.map(({ facts }) => facts?.reason);
    return ofAgents.map(({ text }) => text.split('\n')[0]!);
  }
  return site;
}

async function silentSite(count?: number, route?: string) {
  const site = openSite(count, route);
  await site.passes(15);
  site.agent = SILENT;
  return site;
}

test.each(['API', 'SSH'])('fifty dead agents are told in time by %s, and then asked one a minute', async (route) => {
  const site = await silentSite(50, route);
  expect(await site.passes(15)).toHaveLength(50);
  expect(site.reasons[0]).toContain('Guest agent silent since');
  site.asked = 0;
  await site.passes(5);
  expect(site.asked).toBe(5);
  expect(site.mostAtOnce).toBeLessThanOrEqual(1);
});

test('a long silence is one alert, with none about disk space', async () => {
  const site = await silentSite();
  expect(await site.passes(400)).toEqual(['VM NOT RESPONDING: 200 erp on pve1']);
});

test.each([
  ['a reboot from inside', {}, 0],
  ['a backup', { row: { lock: 'backup' } }, 9],
  ['a migration', { row: { lock: 'migrate' } }, 9],
  ['a pause', { row: { status: 'paused' } }, 20],
  ['an absent node', { online: 0 }, 20],
  ['a node that cannot be asked', { agent: { status: 595, error: 'No route to host' } }, 20],
])('%s raises nothing', async (_, change, minutes) => {
  const site = await silentSite();
  expect(await site.passes(5)).toEqual([]);
  expect(await Object.assign(site, change).passes(minutes)).toEqual([]);
  expect(await Object.assign(site, { row: {}, online: 1, agent: ANSWERS }).passes(10)).toEqual([]);
});

test('an agent that never answered raises nothing, also under a reused vmid', async () => {
  const site = await silentSite();
  const upid = `UPID:pve1:00000001:00000001:${site.at.toString(16).toUpperCase()}:qmdestroy:200:root@pam:`;
  site.tasks = [{ upid, node: 'pve1', type: 'qmdestroy', starttime: site.at, endtime: site.at, status: 'OK' }];
  expect(await site.passes(30)).toEqual([]);
});

test.each([
  ['ignore-space', {}],
  ['', { ignore: ['space'] }],
])('with the tag “%s” and the settings %j, a hang is told without reading file systems', async (tags, settings) => {
  const site = Object.assign(openSite(), { row: { tags } });
  Object.assign(site.limits, { systems: { ...site.limits.systems, ...settings } });
  await site.passes(6);
  site.agent = SILENT;
  expect(await site.passes(15)).toEqual([expect.stringContaining('NOT RESPONDING')]);
  expect([...site.endpoints]).toEqual(['/nodes/pve1/qemu/200/agent/info']);
});

test('an agent is no longer asked over SSH once the space of its VM is ignored', async () => {
  const [tags, settings] = ['fragile', { byTag: { fragile: { ignore: ['space'] } } }];
  const site = await silentSite(1, 'SSH');
  await site.passes(15);
  Object.assign(site.limits, { systems: { ...site.limits.systems, ...settings } });
  Object.assign(site, { row: { tags }, asked: 0 });
  expect(await site.passes(20)).toEqual([expect.stringContaining('no longer checked')]);
  expect(site.asked).toBe(0);
});

test('a VM that hangs at its next boot is told', async () => {
  const site = await silentSite();
  await Object.assign(site, { row: { status: 'stopped' } }).passes(90);
  expect(await Object.assign(site, { row: {} }).passes(8)).toHaveLength(1);
});

test.each([
  ['responds again', 'API', { agent: ANSWERS }],
  ['is stopped now', 'API', { row: { status: 'stopped' } }],
  ['was removed', 'API', { count: 0 }],
  ['no longer checked', 'API', { agent: { status: 500, error: 'No QEMU guest agent configured' } }],
  ['no longer checked', 'SSH', { option: 'enabled=0' }],
])('the alert ends with “%s” by %s', async (words, route, change) => {
  const site = await silentSite(1, route);
  await site.passes(15);
  expect(await Object.assign(site, change).passes(20)).toEqual([expect.stringContaining(words)]);
});
