import { expect, test } from 'vitest';
import { findSpares, lostClusterOf } from '../../../../src/core/recovery/lost-cluster.ts';

const nfs = (path: string, takesBackups = true) => ({
  id: 'nas',
  type: 'nfs',
  takesBackups,
  settings: { server: 'nas', export: path },
});

// biome-ignore format: this is a table
test.each<[string, Record<string, object[]>, string, string[]]>([
  ['has one of its backup storages', { spare: [nfs('/c'), nfs('/b')] }, '', ['spare']],
  ['has it, while the home is silent', { spare: [nfs('/a')] }, 'home', ['spare']],
  ['has it, but is silent itself', { spare: [nfs('/a')] }, 'spare', []],
  ['has another export', { spare: [nfs('/c')] }, '', []],
  ['has that export only for other things', { spare: [nfs('/a', false)] }, '', []],
  ['was never seen', {}, '', []],
])('whether a cluster is a spare that %s', (_, others, silent, spares) => {
  const storages: Record<string, object[]> = { home: [nfs('/a'), nfs('/b')], ...others };
  const memory = { remoteStorages: (name: string) => storages[name] as never, isSilent: (name: string) => name === silent };
  expect(findSpares('home', ['home', 'spare'], memory)).toEqual(spares);
});

test('a plan is for a lost cluster only if one of its restores names that', () => {
  const lostIn = { cluster: 'home', nodes: ['virt1'] };
  const steps = [{ kind: 'guest-restored' }, { kind: 'guest-restored', lostIn }].map((probe) => ({ probe }) as never);
  expect([lostClusterOf({ steps }), lostClusterOf({ steps: steps.slice(0, 1) })]).toEqual([lostIn, undefined]);
});
