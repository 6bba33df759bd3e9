import { describe, expect, test } from 'vitest';
import {
  endPoolAlertsUnseen,
  updateDamageAlert,
} from '../../../../../../src/monitoring/systems/zfs-pools/posting/news.ts';
import { alertStateOf, NOW } from '../../../alert-state.ts';

describe('a ZFS pool', () => {
  const POOL = 'ovh1/tank';
  const memoryWith = (damaged: number | undefined, health: string, told?: object) => ({
    ...{ labels: {}, roles: {}, unwell: { [POOL]: { health, scan: '', disks: [], told } } },
    damaged: damaged === undefined ? {} : { [POOL]: damaged },
  });

  // A count of 0 in the memory stands for errors that only a mail has reported.
  test.each<[number | undefined, string, number | 'mailed' | undefined, string | undefined]>([
    [4, 'ONLINE', 0, 'resolved'],
    [0, 'DEGRADED', 0, 'resolved'],
    [4, 'ONLINE', undefined, undefined],
    [4, 'ONLINE', 7, undefined],
    [4, 'ONLINE', 8, 'goes-on'],
    [4, 'SUSPENDED', 0, undefined],
    [0, 'SUSPENDED', 9, 'no longer seen'],
    [0, 'ONLINE', 'mailed', undefined],
    [0, 'ONLINE', 1, 'goes-on'],
    [undefined, 'ONLINE', 0, undefined],
    [undefined, 'ONLINE', 'mailed', 'opens'],
  ])('that had %s data errors, is %s and counts %s', (before, health, errors, outcome) => {
    const memory = memoryWith(before, health);
    const [news] = updateDamageAlert(memory as never, POOL, errors, NOW);
    expect(news?.phase === 'ends' ? alertStateOf(news) : news?.phase).toBe(outcome);
    if (before !== undefined) expect(POOL in memory.damaged).toBe(news?.phase !== 'ends');
    if (!news) return;
    const counted = typeof errors === 'number' && { dataErrors: errors };
    const facts = news.phase === 'ends' ? { pool: 'tank' } : { pool: 'tank', isDamaged: true, ...counted };
    expect([news.incident, news.node, news.facts]).toEqual(['zfs/ovh1/tank/data', 'ovh1', facts]);
    if (news.phase === 'ends') expect([news.kind, news.severity]).toEqual(['zfs-ok', 'info']);
    else expect(news.text).toContain('tank');
  });

  test.each([
    [4, {}, ['zfs/ovh1/tank', 'zfs/ovh1/tank/data']],
    [undefined, undefined, []],
  ])('that is gone ends what was posted about it, without proof: %#', (damaged, told, incidents) => {
    const news = endPoolAlertsUnseen(memoryWith(damaged, 'DEGRADED', told) as never, POOL, 'which is gone');
    expect(news.map((one) => [one.incident, alertStateOf(one)])).toEqual(
      incidents.map((key) => [key, 'no longer seen']),
    );
  });
});
