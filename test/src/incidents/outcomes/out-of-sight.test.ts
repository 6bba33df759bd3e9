import { expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import type { Outcome } from '../../../../src/core/alerts/outcome.ts';
import { doubtWhatIsOutOfSight } from '../../../../src/incidents/outcomes/out-of-sight.ts';
import { backup, replica, runs } from './sample-outcomes.ts';

const job: Outcome = {
  question: 'backup-server-job',
  state: 'good',
  subject: 'sync',
  backupServer: { server: 'vault', datastore: 'main' },
};
const OUTCOMES = { runs: runs(101), replica: replica(101), backup: { ...backup(101), node: 'pve1' }, job };
const parts = {
  config: { pbs: { vault: { url: 'https://vault.example.org:8007' } } },
  remoteStorages: () => [{ id: 'pbs', type: 'pbs', settings: { server: 'vault.example.org', datastore: 'main' } }],
};
const offline = (incident: string, facts: News['facts'], more = {}) => ({
  kind: 'storage-offline',
  incident: `storage/${incident}`,
  facts,
  ...more,
});

// biome-ignore format: one case on each line
test.each<[string, { readonly incident: string }, string[]]>([
  ['quorum is lost', { incident: 'quorum' }, ['runs', 'replica']],
  ['the Backup Server does not answer', offline('pbs:vault', { server: 'vault' }), ['backup', 'job']],
  ['it only refuses the bot', offline('pbs:vault', { server: 'vault' }, { advice: { id: 'renew-token' } }), ['job']],
  ['another server does not answer', offline('pbs:far', { server: 'far' }), []],
  ['its datastore cannot be opened', offline('pbs:vault/main', { server: 'vault', storage: 'main' }), ['backup', 'job']],
  ['another datastore cannot be opened', offline('pbs:vault/old', { server: 'vault', storage: 'old' }), []],
  ['no node reaches the storage', offline('pbs', { storage: 'pbs', everywhere: true }), ['backup']],
  ['only one node misses it', offline('pbs', { storage: 'pbs', everywhere: false }), []],
  ['a local storage of that name is away on another node', offline('pve2/pbs', { storage: 'pbs', everywhere: true }, { node: 'pve2' }), []],
])('while %s, these are no longer known to be good', (_, news, doubted) => {
  const alert = { key: news.incident, news: [{ phase: 'opens', ...news }] };
  const withDoubt = doubtWhatIsOutOfSight(parts as never, 'off', [alert as never]);
  const unknown = Object.entries(OUTCOMES).filter(([, outcome]) => withDoubt(outcome).state === 'unknown');
  expect(unknown.map(([name]) => name)).toEqual(doubted);
});
