import { expect, test } from 'vitest';
import { nodesToUpdateNow } from '../../../src/cli/upgrade.ts';
import { configSchema } from '../../../src/config/schema.ts';

const shell = { key: 'key', nodes: { pve1: { host: '192.0.2.1', hostKeys: [`SHA256:${'A'.repeat(43)}`] } } };
const clusters = { home: { urls: ['https://192.0.2.1:8006'], token: 'bascule@pve!operate=secret', shell } };
const POSTGRES = { url: 'postgres://bascule@127.0.0.1/bascule' };

test.each([
  ['with SQLite, the nodes are updated at once', { file: 'bascule.sqlite' }, {}, ['pve1']],
  ['with PostgreSQL, the nodes wait for older bots', POSTGRES, {}, []],
  ['with PostgreSQL, the last bot updates the nodes', POSTGRES, { last: true }, ['pve1']],
])('%s', (_what, store, options, nodes) => {
  const due = nodesToUpdateNow(configSchema.parse({ clusters, store }), { config: 'bascule.yaml', ...options });
  expect(due.flatMap(({ logins }) => [...logins.keys()])).toEqual(nodes);
});
