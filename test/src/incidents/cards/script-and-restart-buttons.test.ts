import { expect, test } from 'vitest';
import { configSchema } from '../../../../src/config/schema.ts';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { offersFromConfig } from '../../../../src/incidents/cards/script-and-restart-buttons.ts';

const cluster = { urls: ['https://192.0.2.1:8006'], token: 'x' };
const units = [{ guests: [101], restart: ['php-fpm', 'nginx.service', 'redis'], log: ['nginx'] }];
const script = { summary: 'Do it', file: 'a.sh', clusters: ['off'] };
const config = configSchema.parse({
  clusters: { off: { ...cluster, house: { units } }, other: cluster },
  scripts: {
    tidy: { ...script, guests: [102], alerts: ['disk-full', 'storage-full'] },
    thaw: { ...script, guests: 'all', alerts: ['backup', 'storage-full'] },
    trim: { ...script, nodes: ['ovh1', 'ovh2'], alerts: ['storage-full'] },
  },
});

const labels = (about: Pick<News, 'kind'> & Partial<News>, on = 'off') => {
  const news: News = { severity: 'error', cluster: on, incident: 'x', phase: 'opens', ...worded('Trouble'), ...about };
  return offersFromConfig([news], on, config).map(({ label }) => label);
};

test('a script is offered only for its kinds of alerts, its guests and its cluster', () => {
  expect(labels({ kind: 'disk-full', guest: { vmid: 102 } })).toEqual(['Run tidy in 102']);
  expect(labels({ kind: 'disk-full', guest: { vmid: 103 } })).toEqual([]);
  expect(labels({ kind: 'guest-down', guest: { vmid: 102 } })).toEqual([]);
  expect(labels({ kind: 'disk-full', guest: { vmid: 102 } }, 'other')).toEqual([]);
});

test('after a backup it is offered for the guests that failed', () => {
  const guests = [
    { vmid: 102, result: 'ok' },
    { vmid: 103, result: 'failed' },
  ];
  expect(labels({ kind: 'backup-partial', guests })).toEqual(['Run thaw in 103']);
});

test('an alert without a guest offers the scripts of its node, and those with a single guest', () => {
  expect(labels({ kind: 'storage-full', node: 'ovh2' })).toEqual(['Run tidy in 102', 'Run trim on ovh2']);
});

test('a restart is offered for the unit that is at fault, for two if that is unknown, and not where none helps', () => {
  const down = { kind: 'site-down', guest: { vmid: 101 } } as const;
  const log = 'Log of nginx in 101';
  expect(labels({ ...down, facts: { restart: 'nginx' } })).toEqual(['Restart nginx.service in 101', log]);
  expect(labels({ ...down, facts: { restart: true } })).toEqual([
    'Restart php-fpm in 101',
    'Restart nginx.service in 101',
    log,
  ]);
  expect(labels(down)).toEqual([]);
});
