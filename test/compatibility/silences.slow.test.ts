import { expect, test } from 'vitest';
import { GIB } from '../../src/core/basics/byte-units.ts';
import { toMs } from '../../src/core/basics/time-units.ts';
import { textOf } from '../fuzz/outages/channel.ts';
import {
  COLD_STANDBY,
  FULL_STORAGE,
  momentOf,
  SCRATCH_GUEST,
  SERVER_SLEEPS_BY_DAY,
} from '../fuzz/outages/habits/habits.ts';
import type { Site } from '../fuzz/outages/habits/sites.ts';
import { withTeam } from '../fuzz/outages/habits/team.ts';
import { scenarioOf } from '../fuzz/outages/hangs/scenario.ts';

/** Silences by their keys, in the form in which the releases stored them. One for all clusters has several records. */
const STORED = {
  sa2b3c4: { vmid: 810, kind: 'backup-not-covered', reason: 'scratch' },
  sd5e6f7: { storage: 'media', reason: 'old films' },
  sg8h9j2: { node: 'pve3', reason: 'lent out' },
  'sk3m4n5/off/attic': { storage: 'attic', until: '20270113T200000Z', reason: 'new disks' },
  'sk3m4n5/off/pbs:keep': { storage: 'pbs:keep', until: '20270113T200000Z', reason: 'new disks' },
};

/** Nobody presses a button here, so every alert is a complaint. */
const SITE: Site = {
  name: 'an upgraded site',
  nodes: 3,
  habits: [SCRATCH_GUEST, FULL_STORAGE, COLD_STANDBY, SERVER_SLEEPS_BY_DAY].map(({ alert, ...habit }) => habit),
};

test('the silences that a release has stored keep their subjects and ends, and do not hide a worse state', () =>
  withTeam(SITE, scenarioOf(0), async (team) => {
    const { running, simulator, now } = team.world;
    const heardUntil = async (...hours: number[]) => {
      for (const hour of hours) await team.livesUntil(momentOf(0, hour));
      return team.complaints.splice(0).join('\n');
    };
    for (const [key, silence] of Object.entries(STORED)) {
      const value = { id: key.slice(0, 7), cluster: 'off', by: 'oscar', ...silence };
      await running.store.writeRecord({ shelf: 'silences', key, value, run: 'vg0pqktm', at: toMs(now()) }, []);
    }

    expect(await heardUntil(19.95)).toBe('');
    const list = textOf((await team.user.types('alert list')).card);
    for (const { reason } of Object.values(STORED)) expect(list).toContain(reason);

    const afterTheEnd = await heardUntil(20.02, 20.05);
    expect(afterTheEnd).toMatch(/attic|keep/);
    expect(afterTheEnd).not.toMatch(/sandbox|media|pve3/);

    simulator.fillStorage('pve1', 'media', GIB);
    simulator.world.state.backupJobs.delete('cold');
    const afterTheFaults = await heardUntil(20.2, 20.5, 21.5, 22.5);
    expect(afterTheFaults).toContain('media');
    expect(afterTheFaults).toContain('wiki');
  }));
