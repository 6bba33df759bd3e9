import { afterAll, beforeAll, expect, test } from 'vitest';
import { connectClusters } from '../../../../../src/app.ts';
import { connectSsh } from '../../../../../src/cli/connect-ssh.ts';
import { configSchema } from '../../../../../src/config/schema.ts';
import type { News, Observation, StoredMonitoring } from '../../../../../src/core/alerts/news.ts';
import { DAY, HOUR, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { systemClock } from '../../../../../src/core/clock.ts';
import { fail } from '../../../../../src/core/failure.ts';
import { makeLog } from '../../../../../src/core/log.ts';
import type { NodeQuestions } from '../../../../../src/core/systems/systems.ts';
import { ClusterPoller } from '../../../../../src/monitoring/polling/cluster-poller.ts';
import { openWorld, sshOf, type World } from '../../../../support/fakes/bot-world.ts';
import { gistOf } from '../../detector-driver.ts';

/** The real pollers ask, and the simulator answers each question once. After that its answer is repeated, or spoilt. */

const log = makeLog('error');
let world: World;
let api: ReturnType<typeof connectClusters>[number];
let ssh: ReturnType<typeof connectSsh>[number];
beforeAll(async () => {
  world = await openWorld({ ssh: true, automations: [] });
  world.simulator.haRound();
  api = connectClusters(world.config, systemClock, log)[0]!;
  ssh = connectSsh(world.config, systemClock, log)[0]!;
});
afterAll(async () => {
  await Promise.all([api.close(), ssh.close()]);
  await world.close();
});

const firstAnswers = new Map<string, Promise<unknown>>();
function askOnce<T>(question: string, ask: () => Promise<T>): Promise<T> {
  if (!firstAnswers.has(question)) firstAnswers.set(question, ask());
  return firstAnswers.get(question) as Promise<T>;
}

const LIST = '/nodes/ovh1/storage/backups/content?content=backup';
const SILENT = { status: 0, data: undefined, error: 'no answer in time' };
const REFUSED = { status: 403, data: undefined, error: 'Permission check failed' };
const KUBERNETES: Record<string, unknown> = {
  health: { failing: [] },
  nodes: [],
  pods: { total: 0, perNode: [], notable: [] },
  snapshots: {},
};
/** The repeated answers grow old, so other alerts come too. These are the ones about silence. */
const ABOUT_SILENCE = /^(unanswered|blind|storage\/(pbs:|stalls)|kubernetes\/unread|ceph\/monitors)/;

type Spoil = (question: string, data: unknown) => Partial<Observation> | false;

function monitor({ ignore = [] as string[], watch = {} } = {}) {
  const { urls, token } = world.config.clusters['off']!;
  const config = configSchema.parse({
    clusters: { off: { urls, token, shell: sshOf(world.simulator), watch, systems: { ignore } } },
    pbs: { vault: { cluster: 'off', url: 'https://127.0.0.1:1', token: 'a@pbs!watch:c' } },
  });
  Object.assign(config.clusters['off']!.systems, { kubernetes: {} });
  let at = Math.floor(Date.now() / 1000);
  let stored: StoredMonitoring | undefined;
  const reply = (question: string, answer: Partial<Observation>) => {
    site.asked.push(question);
    return { status: 200, ...answer, at, ...site.spoil(question, answer.data) };
  };
  async function observe(endpoint: string) {
    const answer = await askOnce(endpoint, () => api.observe(endpoint));
    const isHa = endpoint === '/cluster/ha/status/current';
    const data = isHa ? (answer.data as object[]).map((row) => ({ ...row, timestamp: at })) : answer.data;
    // The token of this world may not ask guest agents.
    const ofAgent = endpoint.endsWith('get-fsinfo') && { status: 200, data: { result: [] } };
    const spoilt = reply(endpoint, { ...answer, data, ...ofAgent });
    await site.delay(endpoint);
    return spoilt;
  }
  async function systemFacts(node: string, questions: NodeQuestions) {
    const answers: Record<string, unknown> = {};
    for (const [name, fields] of Object.entries(questions)) {
      const question = `ssh:${node}/${name}`;
      const { status, data } = reply(question, {});
      const real = await askOnce(question, () => ssh.reader.systemFacts(node, { [name]: fields }));
      if (status === 200) answers[name] = data ? { state: 'ok', facts: data } : real[name];
      else answers[name] = { state: status === 403 ? 'refused' : 'hangs', why: 'it hangs' };
    }
    return answers;
  }
  const quorumFacts = async (node: string) =>
    reply(`ssh:${node}/quorum`, {}).status === 200
      ? askOnce(`ssh:${node}/quorum`, () => ssh.reader.quorumFacts(node))
      : fail('unavailable', { what: 'not read', why: 'it hangs', next: 'try again' });
  const askServer = (question: string, endpoint: string) => reply(question, { via: 'pbs:vault', endpoint, data: [] });
  const vault = {
    name: 'vault',
    observe: async () => [
      askServer('pbs:tasks', '/nodes/localhost/tasks'),
      askServer('pbs:usage', '/status/datastore-usage'),
    ],
    read: async (endpoint: string) => askServer('pbs:hosts', endpoint),
  };
  const kubernetes = { read: async (topic: string) => reply(`kubernetes:${topic}`, { data: KUBERNETES[topic] }) };
  const parts = {
    config,
    log,
    clock: { now: () => at * 1000 },
    pbs: new Map([['vault', vault]]),
    nodes: new Map([['off', { has: () => true, systemFacts, quorumFacts }]]),
    kubernetes: new Map([['off', kubernetes]]),
    store: {
      loadMonitoring: async () => stored && JSON.parse(JSON.stringify({ ...stored, untaken: [] })),
      keptRecords: async () => [],
      incidents: async () => [],
      async saveMonitoring(_: string, saved: StoredMonitoring) {
        stored = saved;
      },
      markNewsTaken: async () => undefined,
      setting: async () => undefined,
      requests: async () => [],
    },
    onNews: async (_: string, news: News[]) => void site.news.push(...news),
  };
  const observeAllNodes = async (endpoint: string) => (endpoint.endsWith('/qdevice') ? [await observe(endpoint)] : []);
  const start = () =>
    new ClusterPoller(
      'off',
      { observe, observeAllNodes, balancedAddresses: async () => new Map() } as never,
      parts as never,
    );
  const site = {
    poller: start(),
    asked: [] as string[],
    news: [] as News[],
    spoil: (() => false) as Spoil,
    delay: (_endpoint: string): unknown => undefined,
    /** Returns the news about silence that these polls bring. */
    async polls(times: number, every: number, patienceMs?: number): Promise<News[]> {
      const known = site.news.length;
      for (let poll = 0; poll < times; poll += 1) {
        at += every;
        await site.poller.poll(patienceMs);
        if (!patienceMs) await site.poller.systems.settled();
      }
      return site.news.slice(known).filter(({ incident }) => ABOUT_SILENCE.test(incident));
    },
    async restarts() {
      await site.poller.end();
      site.poller = start();
    },
  };
  return site;
}

const withoutOvh2: Spoil = (question, data) =>
  question === '/cluster/status' && {
    data: (data as { name: string }[]).map((row) => (row.name === 'ovh2' ? { ...row, online: 0 } : row)),
  };
const phasesOf = (news: readonly News[]) =>
  news.filter(({ phase }) => phase !== 'goes-on').map(({ phase, unseen }) => (unseen ? 'unseen' : phase));

test('each check that keeps failing is posted once as NOT MONITORED, and resolved by its answer', async () => {
  const site = monitor();
  // Some questions are asked only after another was answered, and one must go unanswered for minutes in a row.
  const day = async (question = '') => {
    const more = /smart|current|^$/.test(question) ? 3 : 0;
    return [...(await site.polls(1, DAY + HOUR)), ...(await site.polls(more, MINUTE))];
  };
  await day();
  site.asked.length = 0;
  expect(await day()).toEqual([]);
  const byShape = new Map(site.asked.map((question) => [question.replace(/ovh\d|\d{3}|=\/dev.*/g, ''), question]));
  expect(byShape.size).toBeGreaterThan(45);

  const others: Record<string, string[]> = {};
  for (const [shape, question] of byShape) {
    site.spoil = (asked) => asked === question && SILENT;
    const posted: News[] = [];
    for (let days = 0; days < 3; days += 1) posted.push(...(await day(question)));
    site.spoil = () => false;
    const phases = [...phasesOf(posted), 'answers', ...phasesOf(await day(question))];
    if (phases.join() !== 'opens,answers,ends') others[shape] = phases;
  }
  expect(others).toEqual({
    // This one only spares a sleeping drive. Without its answer the drive is read once a week.
    'ssh:/asleep': ['answers'],
    // A guest's last known config stands. If none was ever read, its backup and replica count as unknown.
    '/nodes//lxc//config': ['answers'],
    '/nodes//qemu//config': ['answers'],
  });
  expect(site.poller.counts.broken).toBe(0);
});

test('a list of backups that never came is asked ever more seldom, and posted once over a restart', async () => {
  const site = monitor();
  site.spoil = (question) => question === LIST && SILENT;
  const posted = await site.polls(18, 5 * MINUTE);
  expect(site.asked.filter((question) => question === LIST)).toHaveLength(5);
  expect(gistOf(posted)).toEqual(['not-monitored error opens']);
  expect(posted[0]!.text).toMatch(/^NOT MONITORED: age of backups on backups, for 1 h 15 min\n.*\nReason: no answer/);
  await site.restarts();
  expect(await site.polls(2, DAY)).toEqual([]);
  site.spoil = () => false;
  expect(phasesOf(await site.polls(1, HOUR))).toEqual(['ends']);
});

test.each([LIST, '/cluster/resources', '/nodes/ovh3/replication'])(
  'while %s takes its time, it is not asked again, and a lost node is posted',
  async (slow) => {
    const site = monitor();
    await site.polls(2, 10);
    const answered = Promise.withResolvers<void>();
    site.delay = (endpoint) => endpoint === slow && answered.promise;
    site.asked.length = 0;
    await site.polls(2, HOUR, 20);
    site.spoil = withoutOvh2;
    await site.polls(3, 10, 20);
    expect(site.news).toContainEqual(expect.objectContaining({ incident: 'node/ovh2', phase: 'opens' }));
    expect(site.asked.filter((question) => question === slow)).toHaveLength(1);
    await site.poller.end();
    answered.resolve();
  },
);

test('the answer that a poll did not wait for counts when it comes', async () => {
  const site = monitor();
  site.spoil = (question) => question === LIST && SILENT;
  await site.polls(4, HOUR);
  const answered = Promise.withResolvers<void>();
  site.spoil = () => false;
  site.delay = (endpoint) => endpoint === LIST && answered.promise;
  expect(await site.polls(1, HOUR, 20)).toEqual([]);
  await site.poller.systems.settled();
  answered.resolve();
  expect(phasesOf(await site.polls(1, 10))).toEqual(['ends']);
});

test.each<[string, Spoil]>([
  ['SSH hangs on every node', (question) => question.startsWith('ssh:') && SILENT],
  ['the API of a member is down', (question) => question.startsWith('/nodes/ovh1/') && { ...SILENT, status: 595 }],
  ['a right is lost', (question) => question.endsWith('/replication') && REFUSED],
  ['an answer cannot be read', (question) => question === 'ssh:ovh1/clock' && { data: { odd: 1 } }],
  ['a list is null', (question) => question === '/nodes/ovh1/replication' && { data: null }],
  ['the backup server is off', (question) => question.startsWith('pbs:') && SILENT],
  ['Kubernetes is off', (question) => question.startsWith('kubernetes:') && SILENT],
  ['the cluster is off', (question) => /^(\/|ssh:)/.test(question) && SILENT],
])('it is one alert when %s', async (_, spoil) => {
  const site = monitor();
  await site.polls(2, MINUTE);
  site.spoil = spoil;
  const posted = [...(await site.polls(4, 10 * MINUTE)), ...(await site.polls(4, 3 * HOUR))];
  site.spoil = () => false;
  expect(phasesOf([...posted, ...(await site.polls(2, HOUR))])).toEqual(['opens', 'ends']);
});

test.each<[string, Spoil]>([
  ['a lost node', (question, data) => withoutOvh2(question, data) || (question.includes('ovh2') && SILENT)],
  ['a right or verb that was never given', (question) => /^ssh:|^\/nodes\//.test(question) && REFUSED],
  ['what the config ignores', (question) => /ovh4\/(clock|replication)/.test(question) && SILENT],
])('%s needs no alert about silence', async (_, spoil) => {
  const site = monitor({ ignore: ['unanswered/ovh4'] });
  site.spoil = spoil;
  expect(await site.polls(6, HOUR)).toEqual([]);
});

test.each(['/cluster/status', '/cluster/tasks'])(
  'the time in which the bot was off does not count for %s',
  async (silent) => {
    const site = monitor();
    site.spoil = (question) => question === silent && SILENT;
    await site.polls(4, 10);
    await site.restarts();
    expect([...(await site.polls(1, DAY)), ...(await site.polls(4, 10))]).toEqual([]);
  },
);

test('the alert about a question that is no longer asked ends without proof', async () => {
  const site = monitor();
  site.spoil = (question) => question === '/nodes/ovh1/replication' && SILENT;
  expect(phasesOf(await site.polls(3, 10 * MINUTE))).toEqual(['opens']);
  const { spoil } = site;
  site.spoil = (question, data) => (question === '/cluster/replication' ? { data: [] } : spoil(question, data));
  expect(phasesOf(await site.polls(6, HOUR))).toEqual(['unseen']);
});

test.each([{ blindCritical: '8min' }, { blind: '8min' }])(
  'with %o silence is critical after eight minutes',
  async (watch) => {
    const site = monitor({ watch });
    await site.polls(1, MINUTE);
    site.spoil = (question) => question.startsWith('/') && SILENT;
    expect((await site.polls(7, MINUTE)).map(({ severity }) => severity)).not.toContain('critical');
    expect(await site.polls(1, MINUTE)).toMatchObject([{ severity: 'critical' }]);
  },
);
