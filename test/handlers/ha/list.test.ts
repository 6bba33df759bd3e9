import { describe, expect, test } from 'vitest';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { list, withHa } from './listed-guests.ts';
import { started } from './managed-guests.ts';

describe('ha list', () => {
  test('says which guests HA would restart and where, and on which nodes each may run', async () => {
    const card = await list(withHa());
    expect(card).toMatchObject({ title: 'HA protects 1 guest: cluster off', tone: 'good', lines: [] });
    expect(card.table?.rows).toEqual([
      ['103 robotoff', 'starts on ovh3', 'started', 'ovh1', 'ovh1, then ovh3, nowhere else'],
    ]);
    expect(card.facts).toContainEqual({ label: 'Ready', value: 'ovh2, ovh3, ovh4' });
  });

  test('HA that has never had a master protects nothing', async () => {
    const card = await list({ ...withHa(), manager: { nodes: [], arming: 'armed' } });
    expect(card).toMatchObject({ title: 'HA: 1 of 1 guest NOT protected: cluster off', tone: 'warning' });
    expect(card.table?.rows[0]?.[1]).toBe('stays down: HA has not begun');
  });

  test('a guest whose disks are only on its node is not protected, and stands first', async () => {
    const world = withHa(({ services }) => services.push(started('ct:117', 'ovh2')));
    const card = await list(world);
    expect(card.table?.rows.map(([guest]) => guest)).toEqual(['117 wiki', '103 robotoff']);
    expect(card.table?.rows[0]?.[1]).toBe('would not start: ovh1 has no replica');
    expect(card.lines).toEqual(['Next: /pve replication add vmid:117 target:ovh1']);
  });

  test('a disabled replication is named, and so is what enabling it deletes', async () => {
    const world = withHa((it) => {
      it.jobs = it.jobs.map((each) => ({ ...each, disabled: true }));
    });
    const card = await list(world);
    expect(card.table?.rows[0]?.[1]).toBe('starts with old data, or not at all: replication 103-0 to ovh3 is disabled');
    expect(card.lines).toEqual([
      'Next: copy any lost changes that only ovh3 may still have, since this deletes them: /pve replication enable job:103-0',
    ]);
  });

  test('an error comes first, with the way out of it', async () => {
    const world = withHa((it) => {
      it.services = [{ ...started('ct:103', 'ovh1'), state: 'error', crmState: 'error' }];
    });
    const card = await list(world);
    expect(card.table?.rows[0]?.[2]).toBe('error: HA gave up on it');
    expect(card.lines?.[0]).toContain('ha set vmid:103 state:disabled, which stops it if it runs');
  });

  test('a guest that HA has left on a node without its disks is led to recover, not to another start there', async () => {
    const world = withHa((it) => {
      it.services = [{ ...started('ct:110', 'ovh1'), state: 'error', crmState: 'error' }];
      it.disksOn = { 110: ['ovh3'] };
    });
    expect((await list(world)).lines).toEqual([
      'Next: ovh1 lacks the disks of 110, so start it where they are: /pve ct recover vmid:110',
    ]);
  });

  test('HA that is off, without quorum or silent on a node says so before all else', async () => {
    const world = withHa((it) => {
      it.membership = { quorate: false };
      const old = 'old timestamp - dead?';
      it.manager = { master: { node: 'ovh1', state: old }, nodes: [{ node: 'ovh4', state: old }], arming: 'freeze' };
    });
    const card = await list(world);
    expect(card.tone).toBe('warning');
    expect(card.lines).toEqual([
      'The cluster has no quorum, so HA cannot start any guest.',
      'HA is switched off for the whole cluster: nothing is restarted when a node fails.',
      'The HA master ovh1 does not answer. Another node takes over within 2 min.',
      'HA on ovh4 does not answer.',
      'Next: to arm HA again, run on a node: ha-manager crm-command arm-ha',
    ]);
  });

  test('without a guest it says what that means', async () => {
    const card = await list(fourNodes());
    expect(card.title).toBe('No guest under HA was found: cluster off');
    expect(card.lines).toEqual(['If a node fails, its guests stay down until somebody starts them elsewhere.']);
  });
});
