import { expect, test, vi } from 'vitest';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { runWithPveum } from '../init/token-programs.ts';
import { openSite } from './examined-site.ts';

test('rights that a deleted token has left are named, until a replication runs without the warning', async () => {
  const { folder, examined } = await openSite();
  const own = await openSimulator({ speed: 0 });
  const off = { urls: own.urls, token: own.token('bascule@pve!operate'), fingerprints: [own.fingerprint] };
  async function afterReplication() {
    const runs = () => [...own.world.nodes.values()].flatMap(({ replication }) => [...replication.values()]);
    for (const node of own.world.nodes.values()) node.replication.clear();
    own.replicationRound();
    await vi.waitFor(() => expect(runs().some(({ log }) => log.length > 0)).toBe(true), 10_000);
    return (await examined({ clusters: { off } })).lines.filter((line) => line.includes('old rights'));
  }
  own.withdrawToken('bascule@pve!watch');
  expect(await afterReplication()).toEqual([
    expect.stringMatching(/^WARN .*deleted tokens: bascule@pve!watch → .*pveum user modify root@pam$/),
  ]);
  runWithPveum('pveum user modify root@pam', own, folder);
  expect(await afterReplication()).toEqual([]);
});
