import { describe, expect, onTestFinished, test } from 'vitest';
import { type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

describe('a bot with two clusters', () => {
  test('answers for both where none is named, one in full at a click, and one that is off holds up nobody', async () => {
    const other = await startSimulator({ taskMs: 20 });
    let lab: Simulator | undefined = other;
    onTestFinished(() => lab?.close());
    const token = other.token('bascule@pve!operate');
    const entry = { urls: other.urls.slice(0, 1), token, fingerprints: [other.fingerprint], zone: 'UTC' };
    const world = await openTestWorld({ others: { lab: entry } });
    const { vera, simulator } = world;
    await simulator.unplug('ovh2');
    await vera.says('quorum');
    await vera.reads(
      'Problems on 1 of 2 clusters: off',
      'Cluster off: Quorum OK, can lose NO more nodes',
      'Cluster lab: Quorum OK',
    );
    await vera.clicks('Cluster lab');
    await vera.reads('Quorum OK, can lose 1 more node: cluster lab', '4 of 4 votes');
    for (const question of ['cluster status', 'backup list', 'replication missing']) {
      await vera.says(question);
      await vera.reads('of 2 clusters', `One cluster in full: /pve ${question} cluster:`);
    }
    await vera.says('alert list');
    await vera.reads('No open alerts, but 2 clusters NOT confirmed OK', 'Cluster off: ', 'Cluster lab: ');
    await vera.says('backup list 103');
    await vera.reads('which cluster?');
    await other.close();
    lab = undefined;
    await vera.says('quorum');
    const card = await vera.reads('Problems on 2 of 2 clusters: lab, off', 'Cluster lab: No answer.');
    expect(card).toContain('Cluster off: Quorum OK');

    // Monitoring has never seen lab, so it may have any name.
    await vera.says('show 103');
    await vera.reads('CT 103', 'cluster off', 'Cluster lab does not answer, and it may have that name too');
    await world.oscar.says('shutdown 103');
    await world.oscar.reads('shutdown was not run: which cluster?', 'Cluster lab does not answer');
  });
});
