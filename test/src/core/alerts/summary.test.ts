import { describe, expect, test } from 'vitest';
import { commands } from '../../../../handlers/index.ts';
import type { Exception } from '../../../../src/core/alerts/exception-record.ts';
import type { AlertReader, Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { QUORUM, THE_CLUSTER } from '../../../../src/core/alerts/subjects.ts';
import { withOpenAlerts } from '../../../../src/core/alerts/summary.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { visibleIncident } from '../../../../src/incidents/visible-incident.ts';
import { noAlerts, summaryOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { withWording } from '../../../support/fakes/wording.ts';

type Trouble = Pick<News, 'kind' | 'severity' | 'incident'> & Partial<News>;

function alertOf(trouble: Trouble, more: Partial<Incident> = {}): Incident {
  const { kind, severity, incident: key } = trouble;
  const news = [withWording({ cluster: 'off', phase: 'opens', text: `Trouble ${key}`, ...trouble })];
  const counts = { openedAt: 0, changedAt: 0, reminders: 0, flaps: 0 };
  return { id: key, cluster: 'off', key, kind, severity, state: 'open', news, ...counts, ...more };
}

const readerOf = (stored: readonly Incident[], exceptions: readonly Exception[] = []): AlertReader => ({
  ...noAlerts,
  list: async ({ states }) => stored.filter(({ state }) => states?.includes(state) ?? true),
  card: async ({ news }) => ({ title: news[0]!.text, tone: 'plain' }),
  exceptions: async () => exceptions,
});

const textOf = ({ title, lines = [] }: Card) => [title, ...lines.map(cardTextAsString)].join('\n');

const guest = { vmid: 103, name: 'nutrition' };
const ofGuest = (kind: News['kind'], severity: News['severity']): Trouble => ({
  kind,
  severity,
  incident: `guest/103/${kind}`,
  guest,
  node: 'ovh1',
});
const LOCKED = ofGuest('guest-locked', 'warning');

describe('every summary beside ordinary troubles', () => {
  const SUMMARIES = {
    status: ['cluster status'],
    list: ['list'],
    'ct list': ['ct list'],
    'vm list': ['vm list'],
    'list of its node': ['list', { node: 'ovh1' }],
    'list of another node': ['list', { node: 'ovh4' }],
    show: ['ct show', { vmid: '103' }],
    'show of a VM': ['vm show', { vmid: '200' }],
    'node list': ['node list'],
    'node show': ['node show', { node: 'ovh1' }],
    'node show of another': ['node show', { node: 'ovh4' }],
    top: ['top'],
    quorum: ['quorum'],
    'ha list': ['ha list'],
    'replication list': ['replication list'],
    'replication missing': ['replication missing'],
    'backup list': ['backup list'],
    'backup jobs': ['backup jobs'],
    'backup calendar': ['backup calendar'],
    'backup server': ['backup server'],
    'storage space': ['storage space'],
    'system list': ['system list'],
    'system show': ['system show', { system: 'storage' }],
    'rules check': ['rules check'],
    'recovery plan': ['recovery plan'],
  } as const;
  type Summary = keyof typeof SUMMARIES;

  /** These answer another question than “is this all right?”. The last two show the alerts themselves. */
  // biome-ignore format: a list of names
  const NO_SUMMARIES = ['approval list', 'approval show', 'audit show', 'can', 'console', 'disk list', 'file show', 'file versions', 'help', 'node log', 'person list', 'proxy list', 'readonly show', 'run show', 'service log', 'snapshot list', 'ssh keys', 'ssh who', 'task list', 'task show', 'update check', 'update list', 'whoami', 'alert list', 'alert show'];

  test('a new command that reads says what it answers for and gets a column here, or is listed as no summary', () => {
    const reading = commands.filter((command) => 'answer' in command);
    const namesOf = (isSummary: boolean) =>
      new Set(reading.filter(({ answersFor }) => !!answersFor === isSummary).map(({ name }) => name));
    expect(namesOf(true)).toEqual(new Set(Object.values(SUMMARIES).map(([name]) => name)));
    expect(namesOf(false)).toEqual(new Set(NO_SUMMARIES));
  });

  const LISTS: Summary[] = ['list', 'ct list', 'list of its node', 'show'];
  const BACKUPS: Summary[] = ['backup list', 'backup jobs', 'backup calendar', 'recovery plan'];
  const STORAGES: Summary[] = ['storage space', 'system list'];
  const NODES: Summary[] = ['node list', 'top', 'node show'];
  const ofSystem = (kind: News['kind'], severity: News['severity'], system: string): Trouble => ({
    kind,
    severity,
    incident: `${system}/ovh1`,
    node: 'ovh1',
    facts: { system },
  });

  // `status` names them all.
  // biome-ignore format: one case on each line
  const TROUBLES: [string, Trouble, Summary[]][] = [
    ['a guest that is down', ofGuest('guest-down', 'warning'), LISTS],
    ['a locked guest', LOCKED, LISTS],
    ['a guest that runs in two clusters', ofGuest('guest-twin-runs', 'critical'), LISTS],
    ['a guest on which HA gave up', ofGuest('service-error', 'critical'), [...LISTS, 'ha list']],
    ['a guest that HA may not start', ofGuest('ha-may-not-start', 'warning'), ['show', 'ha list', 'replication missing', 'recovery plan']],
    ['a failing replication', ofGuest('replication-failed', 'error'), ['show', 'replication list', 'recovery plan']],
    ['a failed backup', ofGuest('backup-failed', 'error'), ['show', ...BACKUPS]],
    ['a guest without a backup job', { kind: 'backup-not-covered', severity: 'warning', incident: 'backup-coverage', guests: [guest] }, ['show', ...BACKUPS]],
    ['a full storage', { kind: 'storage-full', severity: 'error', incident: 'storage/ovh1/local-zfs', node: 'ovh1', facts: { storage: 'local-zfs' } }, ['show', 'node show', ...STORAGES]],
    ['a Backup Server that does not answer', { kind: 'storage-offline', severity: 'error', incident: 'storage/pbs:vault', facts: { server: 'vault' } }, ['backup server', ...BACKUPS, ...STORAGES]],
    ['a failed garbage collection', { kind: 'datastore-gc-failed', severity: 'warning', incident: 'pbs/vault/main/gc/' }, ['backup server', ...BACKUPS]],
    ['backups that go to the root disk', { kind: 'storage-on-root-disk', severity: 'warning', incident: 'backup-on-root/ovh1/usb', node: 'ovh1' }, [...BACKUPS, ...STORAGES, 'node show']],
    ['a degraded pool', ofSystem('zfs-degraded', 'error', 'storage'), ['node show', 'system list', 'system show']],
    ['a certificate near its end', ofSystem('certificate-expiring', 'warning', 'nodes'), [...NODES, 'system list']],
    ['a Corosync link that is down', { kind: 'link-down', severity: 'warning', incident: 'link/1', nodes: ['ovh1', 'ovh2'] }, ['quorum', 'node show']],
    ['a failover', { kind: 'ha-failover', severity: 'critical', incident: 'node/ovh1', guest, from: 'ovh1' }, [...LISTS, ...NODES, 'ha list']],
  ];

  const ask = (summary: Summary, alerts: AlertReader, sees?: (vmid: number) => boolean) => {
    const [name, given = {}] = SUMMARIES[summary];
    return summaryOf(name, given, fourNodes(), { alerts, sees });
  };
  const ALL = Object.keys(SUMMARIES) as Summary[];
  const askAll = async (alerts: AlertReader) =>
    new Map(await Promise.all(ALL.map(async (one) => [one, await ask(one, alerts)] as const)));
  let calm: ReturnType<typeof askAll> | undefined;
  const before = () => (calm ??= askAll(noAlerts));

  test.each(TROUBLES)(
    '%s is named by the summaries of its subject, and none of them is green',
    async (_, trouble, naming) => {
      const cards = await askAll(readerOf([alertOf(trouble)]));
      const named = ALL.filter((one) => textOf(cards.get(one)!).includes(`Trouble ${trouble.incident}`));
      expect(new Set(named)).toEqual(new Set(['status', ...naming]));
      for (const [one, { title, tone }] of cards) {
        const own = (await before()).get(one)!;
        const losesTick = own.tone === 'good' && trouble.severity !== 'warning' && !one.startsWith('show');
        const expected = named.includes(one) ? 'warning' : losesTick ? 'plain' : own.tone;
        expect([one, tone]).toEqual([one, expected]);
        const isAboutQuorum = one !== 'status' || trouble.kind === 'link-down';
        if (named.includes(one) && isAboutQuorum) expect(title).not.toMatch(/(?<!NOT )\bOK\b/);
      }
    },
  );

  test('each summary is as before once the alerts have ended', async () => {
    const ended = TROUBLES.map(([, trouble]) => alertOf(trouble, { state: 'resolved' }));
    expect(await askAll(readerOf(ended))).toEqual(await before());
  });

  test('the troubles of a hidden guest show nowhere, not even in a count or a colour', async () => {
    const sight = { isLimited: true, hidden: new Map([[103, 'nutrition']]), hides: (vmid: number) => vmid === 103 };
    const ofHidden = TROUBLES.map(([, trouble]) => trouble).filter(({ guest, guests }) => guest ?? guests);
    const alerts = readerOf(ofHidden.flatMap((trouble) => visibleIncident(alertOf(trouble), sight) ?? []));
    const sees = (vmid: number) => vmid !== 103;
    for (const one of ALL.filter((name) => name !== 'show'))
      expect(await ask(one, alerts, sees)).toEqual(await ask(one, noAlerts, sees));
  });
});

describe('what an open alert costs', () => {
  const NOW = 1_000_000;
  const GREEN: Card = { title: 'All is well: cluster off', tone: 'good', lines: ['Checked.'] };
  const beside = (alerts: AlertReader, card = GREEN, subject = THE_CLUSTER) =>
    withOpenAlerts(card, subject, 'off', { alerts, clock: { now: () => NOW }, root: '/pve ', clusters: ['off'] });
  const snoozed = (until: number) => ({ snoozed: { by: 'oscar', at: 0, until, reason: '' } });
  const tag = { source: 'tag', vmid: 103, reason: '' } as const;
  const forAnHour = { source: 'silence', vmid: 103, reason: '', since: NOW, until: NOW + 3_600_000 } as const;

  // biome-ignore format: one case on each line
  test.each<[string, Card['tone'], Incident, Exception?]>([
    ['a warning', 'warning', alertOf(LOCKED)],
    ['a critical alert, whose red is not copied', 'warning', alertOf(ofGuest('service-error', 'critical'))],
    ['an acknowledged warning', 'warning', alertOf(LOCKED, { acknowledged: { by: 'oscar', at: 0 } })],
    ['a snoozed warning', 'plain', alertOf(LOCKED, snoozed(NOW + 1))],
    ['a warning whose snooze is over', 'warning', alertOf(LOCKED, snoozed(NOW))],
    ['a snoozed error', 'warning', alertOf(ofGuest('backup-failed', 'error'), snoozed(NOW + 1))],
    ['a warning under a timed silence', 'plain', alertOf(LOCKED), forAnHour],
    ['a past event', 'plain', alertOf(ofGuest('guest-restarted', 'warning'))],
    ['a past event that has left guests down', 'warning', alertOf({ ...ofGuest('guest-restarted', 'warning'), facts: { stillDown: true } })],
    ['kept old disks', 'plain', alertOf(ofGuest('old-disks-kept', 'warning'))],
    ['a notice', 'good', alertOf(ofGuest('node-maintenance', 'notice'))],
  ])('%s is named, and the card is then %s', async (_, tone, alert, exception) => {
    const card = await beside(readerOf([alert], exception && [exception]));
    expect([card.tone, textOf(card)]).toEqual([tone, expect.stringContaining(`Trouble ${alert.key}`)]);
  });

  test('an expected problem costs nothing', async () => {
    expect(await beside(readerOf([alertOf(LOCKED)], [tag]))).toEqual(GREEN);
  });

  test('a red card stays red, and one that waits for a check gets no tick from a notice', async () => {
    expect((await beside(readerOf([alertOf(LOCKED)]), { ...GREEN, tone: 'bad' })).tone).toBe('bad');
    const notice = alertOf(ofGuest('node-maintenance', 'notice'));
    expect((await beside(readerOf([notice]), { ...GREEN, tone: 'plain' })).tone).toBe('plain');
  });

  test('a red card keeps its own first lines', async () => {
    const { lines } = await beside(readerOf([alertOf(LOCKED)]), { ...GREEN, tone: 'bad' });
    expect(lines?.map(cardTextAsString)).toEqual(['Checked.', `Trouble ${LOCKED.incident}`]);
  });

  test('the worst come first, and the rest is counted', async () => {
    const warnings = [1, 2, 3, 4, 5, 6].map((n) =>
      alertOf({ kind: 'link-down', severity: 'warning', incident: `link/${n}` }),
    );
    const error = alertOf({ kind: 'storage-full', severity: 'error', incident: 'storage/nas' });
    expect(textOf(await beside(readerOf([...warnings, error]))).split('\n')).toEqual([
      'All is well, with 7 open problems: cluster off',
      'Trouble storage/nas',
      ...[1, 2, 3, 4].map((n) => `Trouble link/${n}`),
      'and 2 more alerts',
      'Checked.',
    ]);
  });

  test('an alert that only counts its guests is followed by their names', async () => {
    const guests = [guest, { vmid: 104, name: 'db' }];
    const jobless = alertOf({ kind: 'backup-not-covered', severity: 'warning', incident: 'backup-coverage', guests });
    expect(textOf(await beside(readerOf([jobless])))).toContain('Trouble backup-coverage: 103 nutrition, 104 db');
  });

  test('an alert that another cluster has raised about a twin counts here too', async () => {
    const alerts = { ...readerOf([]), ofTwins: async () => [alertOf(ofGuest('guest-twin-runs', 'critical'))] };
    expect((await beside(alerts)).tone).toBe('warning');
    expect((await beside(alerts, GREEN, QUORUM)).tone).toBe('plain');
  });
});
