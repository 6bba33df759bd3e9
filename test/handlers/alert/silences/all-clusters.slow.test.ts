import { describe, expect, test } from 'vitest';
import { APPROVAL_NEEDED, RUN_IT } from '../../../../src/core/text/common-words.ts';
import { useThreeClusters } from '../../../src/chat/three-clusters.ts';
import type { Somebody } from '../../../support/fakes/somebody.ts';

const { answer, opened } = useThreeClusters();

describe('a silence for all clusters', () => {
  async function confirms(who: Somebody, title: string, result: string): Promise<string> {
    await who.clicks(RUN_IT, title);
    return who.reads(result);
  }

  test('covers a night without the Backup Server, is listed once and ends as one', async () => {
    const { world, alice } = opened();
    const plan = await answer('alice', 'alert silence storage:pbs cluster:all for:6h reason:"new disks"');
    expect(plan).toContain('silence backup server central on 3 clusters, for 6 h');
    const result = await confirms(alice, 'silence backup server', 'Silenced: backup server central on 3 clusters');
    const { messages, pages } = await world.hears(async () => {
      await world.fleet.switchBackupServer(false);
      await world.passes(20, 5);
      await world.until('22:40', 20);
    });
    expect([...messages, ...pages].map(({ title }) => title)).toEqual([]);
    const list = await answer('alice', 'alert list cluster:all');
    expect(list).toContain('Backup server does NOT ANSWER');
    expect(list.match(/Silenced until.*/g)).toEqual([expect.stringContaining('on z1, s1, s6: backup server central')]);

    const [, end = ''] = /\/pve (alert unsilence .*)/.exec(result) ?? [];
    await answer('alice', end);
    await confirms(alice, 'end the silence', 'Silence ended: backup server central on 3 clusters');
    const after = await world.hears(() => world.passes(1));
    const [, id = ''] =
      /(\w+) · Backup server does NOT ANSWER/.exec(after.messages.map(({ text }) => text).join()) ?? [];
    expect(await answer('alice', `alert show id:${id}`)).toMatch(
      /^https:\S+: (connection refused|the connection was cut)$/m,
    );
    await world.fleet.switchBackupServer(true);
  });

  test('leaves out a cluster in which the person may not silence, and needs the approval that another wants', async () => {
    const { alice, oscar } = opened();
    const plan = await answer('oscar', 'alert silence kind:backup-too-old cluster:all for:1h');
    expect(plan).toContain(`${APPROVAL_NEEDED}: silence backup-too-old on 2 clusters`);
    expect(plan).toMatch(/Not silenced.*s6/);
    await alice.clicks('Approve', 'silence backup-too-old');
    await confirms(oscar, 'silence backup-too-old', 'Silenced: backup-too-old on 2 clusters');
    expect(await answer('alice', 'alert list')).toContain('on z1, s1: backup-too-old');
  });
});
